package filestore

import (
	"errors"
	"io"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/node/config"
	"starling/node/data/catalogue/s3/s3test"
	"starling/node/data/tree"
	"starling/node/problem"
)

func readAll(t testing.TB, s Store, path string) string {
	t.Helper()
	file, _, err := s.Open(t.Context(), path)
	require.NoError(t, err)
	defer file.Close()
	text, err := io.ReadAll(file)
	require.NoError(t, err)
	return string(text)
}

func TestABucketIsAStore(t *testing.T) {
	b, s := newBucket(t)
	for _, name := range []string{"a b+c&d=é%.txt", "dir/deep/x", "dir/y", "empty"} {
		text := strings.TrimPrefix(name, "empty")
		info, err := b.Write(t.Context(), name, strings.NewReader(text), int64(len(text)))
		require.NoError(t, err)
		assert.EqualValues(t, len(text), info.Bytes)
		assert.Equal(t, text, readAll(t, b, name))
	}
	s.Objects["beside"] = "another's"
	assert.Equal(t, []string{"below/a b+c&d=é%.txt", "below/dir/deep/x", "below/dir/y", "below/empty", "beside"}, s.Keys())

	info, err := b.Stat(t.Context(), "dir")
	require.NoError(t, err)
	assert.True(t, info.Directory)
	for _, missing := range []string{"no", "no/", "di", "dir/deep/x/"} {
		_, err = b.Stat(t.Context(), missing)
		assert.Equal(t, problem.CodeNotFound, codeOf(t, err), missing)
	}
	for _, wrong := range []string{"../beside", "dir/../x", "/x"} {
		_, _, err = b.Open(t.Context(), wrong)
		assert.Equal(t, problem.CodeInvalid, codeOf(t, err), wrong)
	}

	require.NoError(t, b.MakeDirectory(t.Context(), "new"))
	list, err := b.List(t.Context(), "new/", "", 10)
	require.NoError(t, err)
	assert.Empty(t, list)
	assert.Equal(t, problem.CodeInvalid, codeOf(t, b.Remove(t.Context(), "")), "the whole bucket")
	require.NoError(t, b.Remove(t.Context(), "dir/"))
	require.NoError(t, b.Remove(t.Context(), "empty"))
	assert.Equal(t, problem.CodeNotFound, codeOf(t, b.Remove(t.Context(), "empty")))
	assert.Equal(t, []string{"below/a b+c&d=é%.txt", "below/new/", "beside"}, s.Keys())
}

func TestNoFileOfABucketHidesAnother(t *testing.T) {
	b, _ := newBucket(t)
	checkNoFileHidesAnother(t, b)
}

func checkNoFileHidesAnother(t *testing.T, b Store) {
	write := func(at string) error {
		_, err := b.Write(t.Context(), at, strings.NewReader("a"), 1)
		return err
	}
	for _, at := range []string{"dir/x", "dir/x", "dir/xy/z", "di"} {
		require.NoError(t, write(at), at)
	}
	for _, at := range []string{"dir/x/below", "dir/x/far/below", "dir", "dir/xy"} {
		assert.Equal(t, problem.CodeConflict, codeOf(t, write(at)), at)
	}
	for _, at := range []string{"dir/x", "dir/x/below/"} {
		assert.Equal(t, problem.CodeConflict, codeOf(t, b.MakeDirectory(t.Context(), at)), at)
	}
	list, err := b.List(t.Context(), "dir/", "", 10)
	require.NoError(t, err)
	assert.Len(t, list, 2)
}

func TestAKeyThatMayOnlyWriteWrites(t *testing.T) {
	b, s := newBucket(t)
	s.Fails = func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodPut {
			s3test.Refuse(w, http.StatusForbidden, "AccessDenied")
		}
		return r.Method != http.MethodPut
	}
	_, err := b.Write(t.Context(), "dir/a", strings.NewReader("a"), 1)
	assert.NoError(t, err)
}

// A directory is listed in the order of names, whatever the pages of the service and the
// reader's are.
func TestABucketListsInTheOrderOfNames(t *testing.T) {
	b, s := newBucket(t)
	rapid.Check(t, func(r *rapid.T) {
		names := rapid.SliceOfNDistinct(rapid.StringMatching(`a[-.a0]{0,3}`), 0, 12, rapid.ID).Draw(r, "names")
		s.Objects = map[string]string{"below/": ""}
		for _, name := range names {
			if rapid.Bool().Draw(r, "directory") {
				name += "/x"
			}
			s.Objects["below/"+name] = "x"
		}
		var listed []string
		after, limit := "", rapid.IntRange(1, 5).Draw(r, "limit")
		for {
			page, err := b.List(t.Context(), "", after, limit)
			require.NoError(r, err)
			if len(page) == 0 {
				break
			}
			for _, info := range page {
				listed, after = append(listed, info.Name), info.Name
			}
		}
		slices.Sort(names)
		assert.Equal(r, append([]string{}, names...), append([]string{}, listed...))
	})
}

func TestALargeFileGoesInPartsAndAppearsWhole(t *testing.T) {
	b, s := newBucket(t)
	text := strings.Repeat("0123456789abcdef", 17<<16) // 17 MiB
	_, err := b.Write(t.Context(), "large", strings.NewReader(text), int64(len(text)))
	require.NoError(t, err)
	assert.True(t, text == s.Objects["below/large"])

	broken := errors.New("broken")
	_, err = b.Write(t.Context(), "large", io.MultiReader(strings.NewReader(text[:len(text)-1]), iotest.ErrReader(broken)), int64(len(text)))
	require.ErrorIs(t, err, broken)
	_, err = b.Write(t.Context(), "small", strings.NewReader("abc"), 4)
	assert.Equal(t, problem.CodeInvalid, codeOf(t, err))
	_, err = b.Write(t.Context(), "small", strings.NewReader("abcde"), 4)
	assert.Equal(t, problem.CodeInvalid, codeOf(t, err))
	assert.Equal(t, []string{"below/large"}, s.Keys())
	assert.True(t, text == s.Objects["below/large"])
	assert.Empty(t, s.Parts, "nothing is left of what was given up")
}

func TestWhatAServiceRefusesIsSaidAndPassesOrNot(t *testing.T) {
	b, s := newBucket(t)
	for code, want := range map[string]struct {
		status int
		code   problem.Code
	}{
		"AccessDenied": {403, problem.CodeForbidden}, "SlowDown": {503, problem.CodeUnavailable}, "InternalError": {500, problem.CodeUnavailable},
		"NoSuchBucket": {404, problem.CodeForbidden},
	} {
		s.Fails = func(w http.ResponseWriter, _ *http.Request) bool { s3test.Refuse(w, want.status, code); return true }
		_, err := b.Write(t.Context(), "a", strings.NewReader("a"), 1)
		assert.Equal(t, want.code, codeOf(t, err), "%s: %v", code, err)
		assert.ErrorContains(t, err, code)
		_, err = b.List(t.Context(), "", "", 1)
		assert.Equal(t, want.code, codeOf(t, err), "%s: %v", code, err)
	}
	s.Fails = nil
	require.NoError(t, func() error { _, err := b.Write(t.Context(), "a", strings.NewReader("a"), 1); return err }())

	wrong, _ := newBucket(t, func(c *config.Store) { c.S3.AccessKey = "another" })
	_, err := wrong.Write(t.Context(), "a", strings.NewReader("a"), 1)
	assert.ErrorContains(t, err, "SignatureDoesNotMatch")
	reader, _ := newBucket(t, func(c *config.Store) { c.ReadOnly = true })
	_, err = reader.Write(t.Context(), "a", strings.NewReader("a"), 1)
	assert.Equal(t, problem.CodeForbidden, codeOf(t, err))
	s.Close()
	_, err = b.List(t.Context(), "", "", 1)
	assert.Equal(t, problem.CodeUnavailable, codeOf(t, err))
}

// A connection that breaks in the middle of a file costs nothing; a file that is replaced
// meanwhile is never read as a mixture.
func TestAFileIsReadOnWhereItsConnectionBroke(t *testing.T) {
	b, s := newBucket(t)
	text := strings.Repeat("0123456789", 10_000)
	s.Objects["below/a"] = text
	breaks := 5
	s.Fails = func(w http.ResponseWriter, r *http.Request) bool {
		if breaks--; r.Method != http.MethodGet || breaks < 0 {
			return false
		}
		var from int
		for _, digit := range strings.TrimPrefix(strings.Split(r.Header.Get("Range"), "-")[0], "bytes=") {
			from = from*10 + int(digit-'0')
		}
		w.Header().Set("ETag", s3test.ETag(text))
		w.Header().Set("Last-Modified", "Tue, 01 Dec 2026 12:00:00 GMT")
		w.Header().Set("Content-Length", "100000")
		w.WriteHeader(http.StatusPartialContent)
		_, _ = io.WriteString(w, text[from:min(from+7000, len(text))])
		panic(http.ErrAbortHandler)
	}
	assert.True(t, text == readAll(t, b, "a"))

	s.Fails = nil
	file, _, err := b.Open(t.Context(), "a")
	require.NoError(t, err)
	defer file.Close()
	_, err = file.Seek(-3, io.SeekEnd)
	require.NoError(t, err)
	end, err := io.ReadAll(file)
	require.NoError(t, err)
	assert.Equal(t, "789", string(end))
	s.Objects["below/a"] = strings.ToUpper("another")
	_, err = file.Seek(0, io.SeekStart)
	require.NoError(t, err)
	_, err = io.ReadAll(file)
	assert.Equal(t, problem.CodeConflict, codeOf(t, err))
}

func TestAPatternDoesNotSkipAKeyWithoutAPath(t *testing.T) {
	b, s := newBucket(t)
	s.Objects = map[string]string{"below/d/one.fits": "1", "below/d//log": "2"}
	found, err := Match(t.Context(), b, "d/", "*.fits")
	require.NoError(t, err)
	assert.Equal(t, []string{"one.fits"}, found)
	s.Objects["below/d//two.fits"] = "3"
	for dir, pattern := range map[string]string{"d/": "*.fits", "": "**/*.fits"} {
		_, err = Match(t.Context(), b, dir, pattern)
		assert.ErrorContains(t, err, "d//two.fits", pattern)
	}
}

func TestANameWithBracketsMatchesItselfIfItExists(t *testing.T) {
	b, s := newBucket(t)
	s.Objects = map[string]string{"below/d/c1.fits": "1", "below/d/c[1].fits": "2"}
	for pattern, want := range map[string]string{"c[1].fits": "c[1].fits", `c\[1].fits`: "c[1].fits", "c[12].fits": "c1.fits"} {
		found, err := Match(t.Context(), b, "d/", pattern)
		require.NoError(t, err)
		assert.Equal(t, []string{want}, found, pattern)
	}
}

func TestKeysWithoutAPathAreNotLeftOutSilently(t *testing.T) {
	b, s := newBucket(t)
	unchanged := func(e tree.Entry) tree.Entry { return e }
	for _, key := range []string{"d//two", "d/./two", "d/..", "d/one/hidden"} {
		s.Objects = map[string]string{"below/d/one": "1", "below/" + key: "2"}
		_, err := pack(t.Context(), b, "d/", unchanged)
		assert.ErrorContains(t, err, key)
		entries, err := Summed(t.Context(), b, "d/", math.MaxInt64)
		require.NoError(t, err)
		require.Len(t, entries, 2, key)
		assert.Equal(t, tree.File, entries[0].Kind)
		assert.Equal(t, tree.Omitted, entries[1].Kind)
	}
	s.Objects = map[string]string{"below/d/": "", "below/d//": "", "below/d/one": "1"}
	_, err := pack(t.Context(), b, "d/", unchanged)
	assert.NoError(t, err, "markers of directories hold no data")
}

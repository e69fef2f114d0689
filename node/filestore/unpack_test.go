package filestore

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/node/data/tree"
	"starling/node/data/tree/treetest"
	"starling/node/problem"
)

func tempTree(t *testing.T) *Tree {
	s := &Tree{Dir: t.TempDir()}
	t.Cleanup(func() { assert.NoError(t, tree.RemoveAll(s.Dir)) })
	return s
}

// What is packed from one store and unpacked into another is the same tree.
func TestATreeSurvivesFromStoreToStore(t *testing.T) {
	for seed := range uint64(3) {
		from, to := tempTree(t), tempTree(t)
		treetest.Fill(t, filepath.Join(from.Dir, "run"), seed, 60)
		for range 2 { // the second time into read-only directories
			content, err := Read(ctx, from, "")
			require.NoError(t, err)
			require.NoError(t, to.Unpack(ctx, Batch{Dir: "run"}, content))
			require.NoError(t, content.Close())
			assert.Equal(t, treetest.Read(t, from.Dir+"/run"), treetest.Read(t, to.Dir+"/run"))
		}
		require.NoError(t, to.Remove(ctx, "run/"))
	}
}

type textFile struct{ *strings.Reader }

func (textFile) Close() error { return nil }

// archiveOf has one file.
func archiveOf(t *testing.T, path, text string) io.Reader {
	a, err := tree.NewArchive([]tree.Entry{{Path: path, Kind: tree.File, Mode: 0o644, Modified: time.Unix(1, 0), Size: int64(len(text))}},
		func(tree.Entry) (io.ReadSeekCloser, error) { return textFile{strings.NewReader(text)}, nil })
	require.NoError(t, err)
	return a
}

func TestABatchStaysInItsStore(t *testing.T) {
	s, outside := tempTree(t), t.TempDir()
	put(t, s, "real/a", "a")
	for name, to := range map[string]string{"out": outside, "in": "real", "parts": scratch} {
		require.NoError(t, os.Symlink(to, filepath.Join(s.Dir, name)))
	}
	for _, text := range []string{"small", strings.Repeat("x", tree.MaxPacked+1)} {
		for _, tt := range [][2]string{{"out", "out/x"}, {"", "out/x"}, {"", ".starling/x"}, {"parts", "parts/x"}, {"real", "other"}} {
			err := s.Unpack(ctx, Batch{Dir: tt[0]}, archiveOf(t, tt[1], text))
			assert.NotEqual(t, problem.CodeUnavailable, codeOf(t, err), tt)
		}
	}
	assert.Empty(t, treetest.Read(t, outside))
	require.NoError(t, s.Unpack(ctx, Batch{Dir: "in"}, archiveOf(t, "in/b", "b")))
	assert.Equal(t, "b", get(t, s, "real/b"))
}

func TestABucketTakesTheFilesAndDirectoriesOfABatch(t *testing.T) {
	from := tempTree(t)
	large := strings.Repeat("x", tree.MaxPacked+1)
	put(t, from, "small", "small")
	put(t, from, "large", large)
	require.NoError(t, from.MakeDirectory(ctx, "empty/"))
	content, err := Read(ctx, from, "")
	require.NoError(t, err)
	defer content.Close()
	b, service := newBucket(t)
	require.NoError(t, b.Unpack(ctx, Batch{}, content))
	assert.ElementsMatch(t, []string{"below/empty/", "below/large", "below/small"}, service.Keys())
	assert.True(t, get(t, b, "small") == "small" && get(t, b, "large") == large)
	assert.Equal(t, problem.CodeInvalid, codeOf(t, b.Unpack(ctx, Batch{}, archiveOf(t, "\xff", ""))))
}

func TestAFileWithTheSameSizeAndTimeIsAnotherVersion(t *testing.T) {
	s, versions := tempTree(t), map[string]bool{}
	for _, text := range []string{"one", "two"} {
		require.NoError(t, s.Unpack(ctx, Batch{}, archiveOf(t, "a", text)))
		for _, at := range []string{"a", ""} {
			content, err := Read(ctx, s, at)
			require.NoError(t, err)
			versions[content.Version] = true
			require.NoError(t, content.Close())
		}
	}
	assert.Len(t, versions, 4)
}

func TestALargeFileResumesWhereItBroke(t *testing.T) {
	s, text := tempTree(t), strings.Repeat("large", 1<<20)
	r := Resume{Transfer: "one", SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(text)))}
	broken := errors.New("the line broke")
	breaks := func() {
		r.Offset = 0
		half := io.MultiReader(io.LimitReader(archiveOf(t, "a", text), 3<<20), iotest.ErrReader(broken))
		require.ErrorIs(t, s.Unpack(ctx, Batch{Resume: r}, half), broken)
		assert.NoFileExists(t, filepath.Join(s.Dir, "a"))
		r.Offset = s.Received(r)
		require.Greater(t, r.Offset, int64(2<<20))
	}
	breaks()
	err := s.Unpack(ctx, Batch{Resume: r}, archiveOf(t, "a", strings.ToUpper(text[r.Offset:])))
	assert.Equal(t, problem.CodeUnavailable, codeOf(t, err), "the parts don't match")
	assert.Zero(t, s.Received(r))
	breaks()
	require.NoError(t, s.Unpack(ctx, Batch{Resume: r}, archiveOf(t, "a", text[r.Offset:])))
	assert.True(t, text == get(t, s, "a"))
}

func TestPartsOfBrokenWritesGiveWayAndGo(t *testing.T) {
	svc := newService(t)
	s := home(t, svc, alice).(*Tree)
	part := filepath.Join(s.Dir, scratch, "part")
	require.NoError(t, os.Mkdir(filepath.Dir(part), 0o700))
	require.NoError(t, os.WriteFile(part, bytes.Repeat([]byte("x"), int(svc.node.UserFileLimits.PerUser)), 0o600))
	_, err := s.Write(ctx, "a", strings.NewReader("a"), 1)
	require.ErrorContains(t, err, "unfinished uploads take 20 bytes")
	svc.homes.partsGiveWay = -time.Minute
	put(t, s, "a", "a")
	assert.NoFileExists(t, part)

	require.NoError(t, os.WriteFile(part, nil, 0o600))
	require.NoError(t, svc.Sweep(ctx, time.Now(), nil))
	assert.FileExists(t, part, "somebody may be writing it")
	require.NoError(t, svc.Sweep(ctx, time.Now().Add(2*keepParts), nil))
	assert.NoFileExists(t, part)
}

func TestABatchCountsAgainstTheQuota(t *testing.T) {
	svc := newService(t)
	s, limits := home(t, svc, alice), svc.node.UserFileLimits
	text := strings.Repeat("x", int(limits.Largest))
	for i := range int(limits.PerUser / limits.Largest) {
		for range 2 { // what is replaced is counted out
			require.NoError(t, s.Unpack(ctx, Batch{}, archiveOf(t, fmt.Sprint(i), text)))
		}
	}
	assert.Equal(t, problem.CodeTooLarge, codeOf(t, s.Unpack(ctx, Batch{}, archiveOf(t, "more", text))))
}

// dig makes directories in one another, with a file in the last.
func dig(t *testing.T, dir string, depth int) {
	fd, err := unix.Open(dir, unix.O_DIRECTORY, 0)
	require.NoError(t, err)
	for range depth {
		require.NoError(t, unix.Mkdirat(fd, "deep", 0o700))
		below, err := unix.Openat(fd, "deep", unix.O_DIRECTORY, 0)
		require.NoError(t, errors.Join(err, unix.Close(fd)))
		fd = below
	}
	require.NoError(t, errors.Join(unix.Symlinkat("nothing", fd, "last"), unix.Close(fd)))
}

func TestADeepHomeIsCountedRemovedAndSwept(t *testing.T) {
	svc := newService(t)
	svc.homes.limits.PerUser = 1 << 30
	s := home(t, svc, alice).(*Tree)
	dig(t, s.Dir, 3000)
	put(t, s, "a", "a")
	_, err := Read(ctx, s, "deep/")
	assert.Equal(t, problem.CodeTooLarge, codeOf(t, err))
	require.NoError(t, s.Remove(ctx, "deep/"))
	dig(t, s.Dir, 3000)
	assert.Empty(t, sweepOut(t, svc.homes, sweeping{Home: nameOf("alice"), Now: time.Now().Add(day)}))
	assert.NoDirExists(t, filepath.Join(s.Dir, "deep"))
}

func TestAnArchiveNamesWhatItCannotHold(t *testing.T) {
	s := tempTree(t)
	require.NoError(t, unix.Mkfifo(filepath.Join(s.Dir, "pipe"), 0o600))
	_, err := Read(ctx, s, "")
	assert.ErrorContains(t, err, `"pipe"`)
}

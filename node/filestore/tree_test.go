package filestore

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/node/problem"
)

var ctx = context.Background()

func put(t *testing.T, s Store, at, text string) {
	t.Helper()
	_, err := s.Write(ctx, at, strings.NewReader(text), int64(len(text)))
	require.NoError(t, err)
}

func get(t *testing.T, s Store, at string) string {
	t.Helper()
	file, info, err := s.Open(ctx, at)
	require.NoError(t, err)
	defer file.Close()
	text, err := io.ReadAll(file)
	require.NoError(t, err)
	assert.EqualValues(t, len(text), info.Bytes)
	return string(text)
}

func codeOf(t *testing.T, err error) problem.Code {
	t.Helper()
	var p *problem.Problem
	require.ErrorAs(t, err, &p)
	return p.Code
}

func namesOf(list []Info) (names []string) {
	for _, info := range list {
		names = append(names, info.Name)
	}
	return names
}

func TestAFileIsWholeOrAsItWas(t *testing.T) {
	s := &Tree{Dir: t.TempDir()}
	put(t, s, "a/b/c.txt", "first")
	put(t, s, "a/b/c.txt", "second")
	assert.Equal(t, "second", get(t, s, "a/b/c.txt"))

	broken := errors.New("the client is gone")
	for _, size := range []int64{-1, 100} {
		_, err := s.Write(ctx, "a/b/c.txt", io.MultiReader(strings.NewReader("thi"), iotest.ErrReader(broken)), size)
		require.ErrorIs(t, err, broken)
	}
	for _, size := range []int64{2, 6} {
		_, err := s.Write(ctx, "a/b/c.txt", strings.NewReader("third"), size)
		assert.Equal(t, problem.CodeInvalid, codeOf(t, err))
	}
	assert.Equal(t, "second", get(t, s, "a/b/c.txt"))
	left, err := os.ReadDir(filepath.Join(s.Dir, scratch))
	require.NoError(t, err)
	assert.Empty(t, left)
}

func TestNamesMayHaveAnyBytes(t *testing.T) {
	s := &Tree{Dir: t.TempDir()}
	names := []string{" ", "a\nb", "\xff\xfe", "50%", "é", "a?b#c", "-rf", strings.Repeat("x", 255)}
	for _, name := range names {
		put(t, s, "d/"+name, name)
		assert.Equal(t, name, get(t, s, "d/"+name))
	}
	list, err := s.List(ctx, "d/", "", 100)
	require.NoError(t, err)
	assert.ElementsMatch(t, names, namesOf(list))
	for _, name := range []string{"..", "../x", "a/../../x", "/etc/passwd", "a//b", "a/./b", "\x00", strings.Repeat("x", 256), strings.Repeat("x/", 2000)} {
		_, err := s.Write(ctx, name, strings.NewReader(""), 0)
		assert.Equal(t, problem.CodeInvalid, codeOf(t, err), "%q", name)
	}
}

func TestNoLinkLeadsOutOfAStore(t *testing.T) {
	outside := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(outside, "secret"), []byte("secret"), 0o600))
	s := &Tree{Dir: t.TempDir()}
	put(t, s, "in/file", "inside")
	link := func(to, name string) { require.NoError(t, os.Symlink(to, filepath.Join(s.Dir, name))) }
	link(outside, "out")
	link(filepath.Join(outside, "secret"), "secret")
	link("../../../../../../etc", "up")
	link("in/file", "good")
	require.NoError(t, unix.Mkfifo(filepath.Join(s.Dir, "pipe"), 0o600))

	assert.Equal(t, "inside", get(t, s, "good"))
	for _, at := range []string{"out/secret", "secret", "up/passwd", "pipe"} {
		_, _, err := s.Open(ctx, at)
		require.Error(t, err, at)
		assert.NotContains(t, err.Error(), outside)
		_, err = s.Stat(ctx, at)
		require.Error(t, err, at)
	}
	_, err := s.Write(ctx, "out/new", strings.NewReader("x"), 1)
	require.Error(t, err)
	require.Error(t, s.Remove(ctx, "out/secret"))
	require.NoError(t, s.Remove(ctx, "out"), "the link itself")
	require.NoError(t, s.Remove(ctx, "secret"))
	assert.FileExists(t, filepath.Join(outside, "secret"))
	list, err := s.List(ctx, "", "", 10)
	require.NoError(t, err)
	assert.Equal(t, []string{"good", "in", "up"}, namesOf(list))
	assert.Equal(t, Info{Name: "up", Link: "../../../../../../etc", Modified: list[2].Modified}, list[2])
}

func TestDirectoriesAndFilesAreToldApart(t *testing.T) {
	s := &Tree{Dir: t.TempDir()}
	put(t, s, "d/f", "x")
	for at, code := range map[string]problem.Code{"d/f/g": problem.CodeConflict, "d": problem.CodeConflict, "d/": problem.CodeInvalid} {
		_, err := s.Write(ctx, at, strings.NewReader(""), 0)
		assert.Equal(t, code, codeOf(t, err), at)
	}
	_, _, err := s.Open(ctx, "d")
	assert.Equal(t, problem.CodeConflict, codeOf(t, err))
	_, err = s.Stat(ctx, "d/f/")
	assert.Equal(t, problem.CodeConflict, codeOf(t, err))
	_, err = s.List(ctx, "e/", "", 1)
	assert.Equal(t, problem.CodeNotFound, codeOf(t, err))
	assert.Equal(t, problem.CodeConflict, codeOf(t, s.Remove(ctx, "d")))
	assert.Equal(t, problem.CodeNotFound, codeOf(t, s.Remove(ctx, "e")))
	assert.Equal(t, problem.CodeInvalid, codeOf(t, s.Remove(ctx, "")))
	require.NoError(t, s.MakeDirectory(ctx, "empty/"))
	require.NoError(t, s.Remove(ctx, "d/"))
	list, err := s.List(ctx, "", "", 10)
	require.NoError(t, err)
	assert.Equal(t, []string{"empty"}, namesOf(list))
}

func TestListsGoOnBehindAName(t *testing.T) {
	s := &Tree{Dir: t.TempDir()}
	for _, name := range []string{"c", "a", "d", "b"} {
		put(t, s, name, "")
	}
	first, err := s.List(ctx, "", "", 2)
	require.NoError(t, err)
	rest, err := s.List(ctx, "", "b", 10)
	require.NoError(t, err)
	assert.Equal(t, []string{"a", "b", "c", "d"}, append(namesOf(first), namesOf(rest)...))
}

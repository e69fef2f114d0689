package tree

import (
	"archive/tar"
	"bytes"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type entry struct {
	name, content, link string
	mode                int64
}

func archiveOf(t *testing.T, entries ...entry) *bytes.Reader {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, e := range entries {
		h := &tar.Header{Name: e.name, Mode: e.mode, Size: int64(len(e.content)), Typeflag: tar.TypeReg, ModTime: time.Unix(1e9, 0)}
		switch {
		case e.link != "":
			h.Typeflag, h.Linkname = tar.TypeSymlink, e.link
		case strings.HasSuffix(e.name, "/"):
			h.Typeflag = tar.TypeDir
		}
		require.NoError(t, w.WriteHeader(h))
		_, err := w.Write([]byte(e.content))
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return bytes.NewReader(b.Bytes())
}

func TestADirectoryIsUnpackedAsItWas(t *testing.T) {
	dir := t.TempDir()
	size, err := Extract(t.Context(), archiveOf(t, entry{name: "empty/"}, entry{name: "run.sh", content: "#!/bin/sh\n", mode: 0o755},
		entry{name: "a/b c", content: "x", mode: 0o600}, entry{name: "a/up", link: "../run.sh"}), dir, 100)
	require.NoError(t, err)
	assert.EqualValues(t, 11, size)
	info, err := os.Stat(filepath.Join(dir, "a/up"))
	require.NoError(t, err)
	assert.Equal(t, fs.FileMode(0o755), info.Mode())
	assert.Equal(t, time.Unix(1e9, 0), info.ModTime(), "make compares times")
	assert.DirExists(t, filepath.Join(dir, "empty"))
}

// An executor that is started anew while data come has them come again, in the same place.
func TestADirectoryIsUnpackedAgain(t *testing.T) {
	dir := t.TempDir()
	for _, content := range []string{"half", "whole"} {
		_, err := Extract(t.Context(), archiveOf(t, entry{name: "a/"}, entry{name: "a/x", content: content}, entry{name: "l", link: "a/x"}), dir, 100)
		require.NoError(t, err)
	}
	text, err := os.ReadFile(filepath.Join(dir, "l"))
	require.NoError(t, err)
	assert.Equal(t, "whole", string(text))
}

// Headers may say anything: that a file is larger than numbers are, with nothing but holes
// in it, or that it lies a million directories deep.
func TestWhatAnArchiveSaysIsBounded(t *testing.T) {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	require.NoError(t, w.WriteHeader(&tar.Header{Name: "a", Size: 1}))
	_, err := w.Write([]byte("x"))
	require.NoError(t, err)
	require.NoError(t, w.WriteHeader(&tar.Header{Name: "b", Size: math.MaxInt64, Format: tar.FormatPAX}))
	_, err = Extract(t.Context(), &b, t.TempDir(), 100)
	assert.ErrorContains(t, err, "more than the 100 bytes")

	_, err = Extract(t.Context(), archiveOf(t, entry{name: strings.Repeat("d/", 3000) + "x", content: "x"}), t.TempDir(), 100)
	assert.ErrorContains(t, err, "more than 4096 bytes")
}

func TestAnArchiveDoesNotGetOutOfItsDirectory(t *testing.T) {
	for name, entries := range map[string][]entry{
		"upwards":        {{name: "../x", content: "x"}},
		"absolute":       {{name: "/tmp/x", content: "x"}},
		"through a link": {{name: "d/a", link: "../.."}, {name: "d/a/x", content: "x"}},
		"too large":      {{name: "a", content: strings.Repeat("x", 101)}},
		"its own name":   {{name: "..", content: "x"}},
		"behind a link":  {{name: "d/"}, {name: "a/b/l", link: "../../d"}, {name: "a/b/l/m", link: "../../.."}},
	} {
		dir := filepath.Join(t.TempDir(), "in")
		require.NoError(t, os.Mkdir(dir, 0o700))
		_, err := Extract(t.Context(), archiveOf(t, entries...), dir, 100)
		assert.Error(t, err, name)
		left, err := os.ReadDir(filepath.Dir(dir))
		require.NoError(t, err)
		assert.Len(t, left, 1, name)
	}
}

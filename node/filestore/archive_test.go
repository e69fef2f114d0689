package filestore

import (
	"archive/tar"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestADirectoryIsReadAsAnArchive(t *testing.T) {
	s := &Tree{Dir: t.TempDir()}
	long := strings.Repeat("long/", 60) + "name"
	files := map[string]string{"a": "", "b/é\xff": strings.Repeat("b", 512), "b/run.sh": "#!/bin/sh", long: "x"}
	for name, text := range files {
		put(t, s, "run 7/"+name, text)
	}
	put(t, s, "beside", "this one")
	link := func(to, name string) { require.NoError(t, os.Symlink(to, filepath.Join(s.Dir, "run 7", name))) }
	link("b/run.sh", "inner")
	link("../beside", "outer")
	link("..", "loop")
	link("/etc/passwd", "out")
	require.NoError(t, os.Chmod(filepath.Join(s.Dir, "run 7/b/run.sh"), 0o750))
	files["outer"] = "this one"

	c, err := Read(ctx, s, "run 7/")
	require.NoError(t, err)
	whole, err := io.ReadAll(c)
	require.NoError(t, err)
	assert.EqualValues(t, c.Bytes, len(whole))
	begin := func() {
		_, err := c.Seek(0, io.SeekStart)
		require.NoError(t, err)
	}
	begin()
	assert.True(t, iotest.TestReader(c, whole) == nil, "it can be read from anywhere") // the error would print it

	found, links := map[string]string{}, map[string]string{}
	begin()
	for in := tar.NewReader(c); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		switch h.Typeflag {
		case tar.TypeReg:
			text, err := io.ReadAll(in)
			require.NoError(t, err)
			found[h.Name] = string(text)
			assert.Equal(t, h.Name == "b/run.sh", h.Mode&0o111 != 0, h.Name)
		case tar.TypeSymlink:
			links[h.Name] = h.Linkname
		}
	}
	assert.Equal(t, files, found)
	assert.Equal(t, map[string]string{"inner": "b/run.sh", "loop": "..", "out": "/etc/passwd"}, links)

	again, err := Read(ctx, s, "run 7/")
	require.NoError(t, err)
	assert.Equal(t, c.Version, again.Version)
	put(t, s, "run 7/b/run.sh", "new")
	changed, err := Read(ctx, s, "run 7/")
	require.NoError(t, err)
	assert.NotEqual(t, c.Version, changed.Version)
	begin()
	_, err = io.Copy(io.Discard, c)
	require.ErrorContains(t, err, "was changed while it was read")
}

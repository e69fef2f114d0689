package filestore

import (
	"archive/tar"
	"bytes"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// archiveWith makes a tar archive of "file", "directory/" and "link->target".
func archiveWith(t *testing.T, names ...string) io.Reader {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, name := range names {
		h := &tar.Header{Name: name, Mode: 0o755}
		if link, target, is := strings.Cut(name, "->"); is {
			h.Name, h.Linkname, h.Typeflag = link, target, tar.TypeSymlink
		}
		require.NoError(t, w.WriteHeader(h))
	}
	require.NoError(t, w.Close())
	return &archive
}

func TestAHomesQuotaCountsEntries(t *testing.T) {
	unpack := func(suffix string) func(Store, string) error {
		return func(s Store, name string) error { return s.Unpack(ctx, Batch{}, archiveWith(t, name+suffix)) }
	}
	for kind, create := range map[string]func(s Store, name string) error{
		"archived files": unpack(""), "archived directories": unpack("/"), "links": unpack("->x"),
		"directories":   func(s Store, name string) error { return s.MakeDirectory(ctx, name) },
		"empty batches": func(s Store, name string) error { return s.Unpack(ctx, Batch{Dir: name}, archiveWith(t)) },
		"files": func(s Store, name string) error {
			_, err := s.Write(ctx, name, strings.NewReader(""), 0)
			return err
		},
	} {
		const full = "more than 100 files, directories and links"
		svc := newService(t)
		s := home(t, svc, alice)
		require.ErrorContains(t, create(s, strings.Repeat("d/", 100)+"x"), full, kind)
		require.NoError(t, s.MakeDirectory(ctx, strings.Repeat("d/", 98)))
		require.NoError(t, create(s, "a/b"), kind)
		require.NoError(t, create(s, "a/b"), "%s: replacing takes no room", kind)
		require.ErrorContains(t, create(s, "c"), full, kind)
		clear(svc.homes.used)
		require.ErrorContains(t, create(s, "c"), full, "%s, after a restart", kind)
		clear(svc.homes.used)
		require.NoError(t, s.Remove(ctx, "a/"))
		require.NoError(t, create(s, "c/d"), kind)
		require.ErrorContains(t, create(s, "e"), full, kind)
	}
}

func TestUploadsThatBeginTogetherAreAllCounted(t *testing.T) {
	svc := newService(t)
	s := home(t, svc, alice)
	require.NoError(t, s.MakeDirectory(ctx, strings.Repeat("d/", 90))) // so that a count takes time
	spec := homeSpec{Name: slices.Collect(maps.Keys(svc.homes.used))[0], Quota: 20}
	for range 50 {
		clear(svc.homes.used)
		var uploads sync.WaitGroup
		for range 20 {
			uploads.Go(func() { assert.NoError(t, svc.homes.take(spec, 1, 1)) })
		}
		uploads.Wait()
		require.ErrorContains(t, svc.homes.take(spec, 1, 1), "it has 20 bytes already")
	}
}

package transfer_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/transfer"
	"starling/node/data/tree"
)

var errAway = errors.New("away")

// remoteFile is a file of which only the bytes before a limit can be had.
type remoteFile struct {
	content []byte
	limit   int64
	asked   []int64 // the offsets of requests
}

func (f *remoteFile) open(_ context.Context, offset int64) (io.ReadCloser, error) {
	f.asked = append(f.asked, offset)
	if offset >= f.limit {
		return nil, errAway
	}
	if f.limit < int64(len(f.content)) {
		return io.NopCloser(io.MultiReader(bytes.NewReader(f.content[offset:f.limit]), iotest.ErrReader(io.ErrUnexpectedEOF))), nil
	}
	return io.NopCloser(bytes.NewReader(f.content[offset:])), nil
}

func (f *remoteFile) fetch(t *testing.T, dir string, e tree.Entry) error {
	into, err := tree.NewWriter(dir)
	require.NoError(t, err)
	defer into.Close()
	d := transfer.Download{
		Retry: transfer.Retry{Tries: 2, Temporary: func(error) bool { return true }}, Idle: time.Minute, Into: into, Window: transfer.NewWindow(),
		File: func(tree.Entry) transfer.Opener { return f.open }, Pack: func() transfer.Opener { return nil }, Progress: transfer.NoProgress{},
	}
	defer d.Close()
	f.asked = nil
	return d.FetchAll(t.Context(), maps.All(map[tree.Entry]string{e: e.Path}), func(_ tree.Entry, _ string, err error) error { return err })
}

func cube() (*remoteFile, tree.Entry) {
	content := bytes.Repeat([]byte("cube"), 1<<20)
	return &remoteFile{content: content, limit: 1 << 30},
		tree.Entry{Path: "cube", Kind: tree.File, Mode: 0o640, Size: int64(len(content)), SHA256: fmt.Sprintf("%x", sha256.Sum256(content))}
}

func namesIn(t *testing.T, dir string) (names []string) {
	found, err := os.ReadDir(dir)
	require.NoError(t, err)
	for _, f := range found {
		names = append(names, f.Name())
	}
	return names
}

func TestARepeatedDownloadGoesOnWhereTheLastGaveUp(t *testing.T) {
	remote, e := cube()
	dir := t.TempDir()
	remote.limit = 3_000_000
	require.ErrorIs(t, remote.fetch(t, dir, e), errAway)
	assert.NoFileExists(t, filepath.Join(dir, "cube"))

	remote.limit = e.Size
	require.NoError(t, remote.fetch(t, dir, e))
	assert.Equal(t, []int64{3_000_000}, remote.asked)
	assert.Equal(t, []string{"cube"}, namesIn(t, dir))

	require.NoError(t, remote.fetch(t, dir, e))
	assert.Empty(t, remote.asked, "it is here already")
}

func TestADamagedBeginningIsFetchedAgain(t *testing.T) {
	remote, e := cube()
	dir := t.TempDir()
	remote.limit = 100
	require.Error(t, remote.fetch(t, dir, e))
	require.NoError(t, os.WriteFile(filepath.Join(dir, namesIn(t, dir)[0]), []byte("damage"), 0o600))

	remote.limit = e.Size
	require.NoError(t, remote.fetch(t, dir, e))
	got, err := os.ReadFile(filepath.Join(dir, "cube"))
	require.NoError(t, err)
	assert.True(t, bytes.Equal(remote.content, got))
}

func TestAFileWithAWrongChecksumReplacesNothing(t *testing.T) {
	remote, e := cube()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "cube"), []byte("mine"), 0o600))
	remote.content[7]++

	assert.ErrorContains(t, remote.fetch(t, dir, e), "the file was corrupted in transfer")

	got, err := os.ReadFile(filepath.Join(dir, "cube"))
	require.NoError(t, err)
	assert.Equal(t, "mine", string(got))
	assert.Equal(t, []string{"cube"}, namesIn(t, dir))
}

func TestALogThatHasGrownArrivesAsFarAsItWasListed(t *testing.T) {
	remote, e := cube()
	remote.content = append(remote.content, "iteration"...)
	dir := t.TempDir()

	require.NoError(t, remote.fetch(t, dir, e))

	got, err := os.ReadFile(filepath.Join(dir, "cube"))
	require.NoError(t, err)
	assert.True(t, bytes.Equal(remote.content[:e.Size], got))
}

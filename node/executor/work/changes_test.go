package work

import (
	"archive/tar"
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/transfer"
)

// withDirectory is a despatch that stages the empty files a and b into a writable volume.
func withDirectory(t *testing.T, v despatch.Volume, stores ...string) (*Area, *despatch.Despatch) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		archive := tar.NewWriter(w)
		defer archive.Close()
		for _, name := range []string{"a", "b"} {
			assert.NoError(t, archive.WriteHeader(&tar.Header{Name: name, Mode: 0o644}))
		}
	}))
	t.Cleanup(server.Close)
	stager := transfer.New(transfer.Options{AllowPrivate: true, Directories: transfer.Directories{Stores: stores}})
	t.Cleanup(stager.Close)
	d := staging(server.URL+"/archive.tar", nil)
	v.Path, v.Mode = "/in", despatch.ReadWrite
	d.Sequence[0].Stage.Unpack, d.Sequence[1].Run.Volumes = true, []despatch.Volume{v}
	return newArea(t, func(o *Options) { o.Stager = stager }), d
}

func TestWhatTheReleaseRemovesIsNoDeletionAfterARestart(t *testing.T) {
	area, d := withDirectory(t, despatch.Volume{})
	d.Tracked = "/in"
	first := perform(t, area, d, func(a *Attempt) { require.NoError(t, os.Remove(filepath.Join(a.Dir.Work(), "in/a"))) })
	again, err := area.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	second, err := again.Perform(t.Context(), func(context.Context, string, *despatch.Run) (*despatch.Completion, error) { return nil, nil })
	require.NoError(t, err)
	assert.Equal(t, first.Manifest.Changes, second.Manifest.Changes)
	list, err := os.ReadFile(again.Dir.Join(changesFile))
	require.NoError(t, err)
	assert.Regexp(t, `^o .* a was=\w{64}\n$`, string(list))
}

func TestAWritableInputIsClonedFromTheSitesDisk(t *testing.T) {
	store := t.TempDir()
	original := filepath.Join(store, "obs.ms", "flags")
	require.NoError(t, os.Mkdir(filepath.Dir(original), 0o755))
	require.NoError(t, os.WriteFile(original, []byte("raw"), 0o444))
	area, d := withDirectory(t, despatch.Volume{Copy: true}, store)
	d.Sequence[0].Stage.Path, d.Sequence[0].Stage.InPlace = "/in/obs.ms", &despatch.InPlace{Root: store, Path: "obs.ms"}
	done := perform(t, area, d, func(a *Attempt) {
		require.Zero(t, a.State.BytesStaged)
		require.NoError(t, os.WriteFile(filepath.Join(a.Dir.Work(), "in/obs.ms/flags"), []byte("flagged"), 0))
	})
	assert.Contains(t, names(done), "in/obs.ms/flags")
	content, err := os.ReadFile(original)
	require.NoError(t, err)
	assert.Equal(t, "raw", string(content))
}

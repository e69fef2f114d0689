package work

import (
	"archive/tar"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/tree"
)

// serveLayer returns the location of a layer with a list of changes, and with the file "fit" unless that is empty.
func serveLayer(t *testing.T, attempt string, list []byte, fit string) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		archive := tar.NewWriter(w)
		defer archive.Close()
		for _, m := range []struct{ part, name, content string }{{despatch.LayerLists, "first", string(list)}, {despatch.LayerFiles, "fit", fit}} {
			if m.content != "" { // the reader hangs up when it has enough
				_ = archive.WriteHeader(&tar.Header{Name: m.part + "/" + attempt + "/" + m.name, Mode: 0o644, Size: int64(len(m.content))})
				_, _ = io.WriteString(archive, m.content)
			}
		}
	}))
	t.Cleanup(server.Close)
	return server.URL + "/layer.tar"
}

// Promise 8 too: the executor has the file from the first job, but only the node may give it to another user.
func TestPromise14AJobInheritsEveryFileAsItWasOrDoesNotStart(t *testing.T) {
	for name, c := range map[string]struct{ user, served, failure string }{
		"whole":               {"bob", "good", ""},
		"damaged":             {"bob", "evil", "its checksum differs"},
		"missing":             {"bob", "", "no longer kept"},
		"missing but her own": {"alice", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			area, d := withDirectory(t, despatch.Volume{})
			d.Tracked, d.Identification.User.ID = "/in", "alice"
			var first Dir
			perform(t, area, d, func(a *Attempt) {
				first = a.Dir
				require.NoError(t, os.WriteFile(filepath.Join(a.Dir.Work(), "in/fit"), []byte("good"), 0o644))
			})
			list, err := os.ReadFile(first.Join(changesFile))
			require.NoError(t, err)

			next := staging(serveLayer(t, d.Session.UUID+".1", list, c.served), nil)
			next.HistoryRef, next.Session.UUID, next.Tracked, next.Identification.User.ID = "b", "next", "/in", c.user
			next.Sequence[0].Stage.Layer, next.Sequence[1] = true, d.Sequence[1]
			var found []byte
			done := perform(t, area, next, func(a *Attempt) { found, _ = os.ReadFile(filepath.Join(a.Dir.Work(), "in/fit")) })
			if c.failure == "" {
				assert.Equal(t, "good", string(found), "%+v", done.Failure)
			} else if assert.NotNil(t, done.Failure, "it has started with %q", found) {
				assert.Contains(t, done.Failure.Message, c.failure)
			}
		})
	}
}

func TestPromise14AJobThatHasLostResultsPassesNoDirectoryOn(t *testing.T) {
	area, d := withDirectory(t, despatch.Volume{})
	d.Tracked = "/in"
	done := perform(t, area, d, func(a *Attempt) {
		root, err := os.OpenRoot(a.Dir.Work())
		require.NoError(t, err)
		defer root.Close()
		require.NoError(t, root.MkdirAll("in"+strings.Repeat("/"+strings.Repeat("d", 200), tree.MaxPath/200+1), 0o755))
	})
	require.NotNil(t, done.Failure)
	assert.Contains(t, done.Failure.Message, "can't be kept")
	assert.Zero(t, done.Manifest.Changes)
}

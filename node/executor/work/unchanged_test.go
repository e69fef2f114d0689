package work

import (
	"archive/tar"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/transfer"
)

// Colleagues read the results of a shared job.
func TestPromise8UploadsAreNoResultsOfAProgramThatNeverStarted(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/missing" {
			http.NotFound(w, r)
			return
		}
		archive := tar.NewWriter(w)
		defer archive.Close()
		assert.NoError(t, archive.WriteHeader(&tar.Header{Name: "private", Mode: 0o644}))
		if r.URL.Path == "/bad.tar" {
			assert.NoError(t, archive.WriteHeader(&tar.Header{Name: "../outside", Mode: 0o644}))
		}
	}))
	defer server.Close()
	stager := transfer.New(transfer.Options{AllowPrivate: true})
	defer stager.Close()
	for _, archive := range []string{"/good.tar", "/bad.tar"} {
		d := staging(server.URL+archive, nil)
		d.Sequence[0].Stage.Unpack = true
		d.Sequence[1].Run.Volumes = []despatch.Volume{{Path: "/in", Mode: despatch.ReadWrite}}
		missing := staging(server.URL+"/missing", nil).Sequence[0]
		missing.ID = "stage-missing"
		d.Sequence = slices.Insert(d.Sequence, 1, missing)

		area := newArea(t, func(o *Options) { o.Stager = stager })
		done := perform(t, area, d, func(*Attempt) { t.Error("the program has started") })
		assert.Equal(t, despatch.Failed, done.Outcome, archive)
		assert.NotContains(t, names(done), "in/private", archive)
		left, err := filepath.Glob(filepath.Join(area.Root, "*/work/in/private"))
		require.NoError(t, err)
		assert.Empty(t, left, "a job that reads these results in place would find it")
	}
}

package node

import (
	"net/url"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

func TestAnExecutorWithAnotherSharedDirectoryIsRefused(t *testing.T) {
	ours := despatch.Shared{Directory: "/lustre/starling", Marker: "secret"}
	register := func(w *world, theirs despatch.Shared) error {
		_, _, err := w.Dispatch.Register(t.Context(), robot, despatch.Registration{Name: "lab", Kinds: testKinds, Shared: &theirs})
		return err
	}
	assert.ErrorContains(t, register(newWorld(t), despatch.Shared{}), "this node has no shared.directory")
	w := newWorld(t, func(o *site.Options) { o.Shared = ours })
	assert.ErrorContains(t, register(w, despatch.Shared{Directory: "/mnt/starling", Marker: ours.Marker}), "the same path")
	assert.ErrorContains(t, register(w, despatch.Shared{Directory: ours.Directory, Marker: "another"}), "Is its file system mounted")
	require.NoError(t, register(w, ours))
	w.Broker.site.Engine.Decide(func(tx *engine.Tx) {
		for _, e := range w.Broker.booking.Executors(tx) {
			if e.Registration.Name == "lab" {
				assert.Equal(t, &despatch.Shared{Directory: ours.Directory}, e.Registration.Shared, "others can read a registration")
			}
		}
	})
}

func TestPromise8ASeparateExecutorIsBelievedOnlyAboutAttemptsInTheSharedDirectory(t *testing.T) {
	w := newWorld(t, func(o *site.Options) { o.Shared = despatch.Shared{Directory: "/shared"} })
	for path, believed := range map[string]bool{
		"/shared/jobs/x/1.1/stdout": true, "/shared/home/bob/secret": false, "/shared/marker": false,
		"/shared/jobs/../../data/work/1.1/stdout": false, filepath.Join(w.dir, "work/1.1/stdout"): false,
	} {
		location := (&url.URL{Scheme: "file", Path: path}).String()
		assert.Equal(t, believed, w.Broker.site.Believed(store.AttemptRef{Shared: true}, location) != "", path)
	}
}

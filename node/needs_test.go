package node

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/consensus/consensustest"
	"starling/node/broker/sessions"
	"starling/node/site"
)

// testdata/format5 was written by release 6c0464e4. It has alice's array first, whose second run failed, and the
// completed rerun of that run. Four jobs wait: queued reads home:input, deferred works in her whole home, unlisted will
// have a run for each file of home:late/, and each has one for home:sets/a.ms.
func TestPromise13TheJobsOfFormat5GetTheirReferences(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withUserFiles(t), func(o *site.Options) { o.Home = consensustest.Dir(t) })
		w.stop()
		w.dir = consensustest.Dir(t)
		unpack(t, filepath.Join("testdata", "format5"), w.dir)
		w.start()
		named := func(name string) []*ivoa.Session {
			page, err := w.Sessions.Sessions(t.Context(), alice, sessions.SessionFilter{Name: name}, "", 100)
			require.NoError(t, err)
			require.NotEmpty(t, page.Sessions, name)
			return page.Sessions
		}
		for range 2 {
			for path, job := range map[string]string{"input": "queued", "late/x": "unlisted", "sets/a.ms": "each"} {
				refusal := w.Stores.CheckUnneeded(t.Context(), alice, homeAt("test", path))
				assert.ErrorContains(t, refusal, named(job)[0].UUID(), path)
				assert.NoError(t, w.Stores.CheckUnneeded(t.Context(), bob, homeAt("test", path)), path)
			}
			assert.NoError(t, w.Stores.CheckUnneeded(t.Context(), alice, homeAt("test", "sets/notes")))
			deferred, err := w.site.SessionOf(id(t, named("deferred")[0]))
			require.NoError(t, err)
			require.Len(t, deferred.Places, 1)
			assert.True(t, deferred.Places[0].Mounted)

			tries := named("first")
			reruns, err := w.booking.Space.Reruns(t.Context(), id(t, tries[1]))
			require.NoError(t, err)
			require.Len(t, reruns, 1)
			assert.Equal(t, id(t, tries[0]), reruns[0].ID)
			w.crash()
		}
	})
}

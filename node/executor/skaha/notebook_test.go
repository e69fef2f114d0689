package skaha

import (
	"encoding/json/v2"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/executor/batch"
	"starling/node/executor/executortest"
	"starling/node/executor/skaha/skahatest"
)

func notebookOf(t *testing.T, members map[string]any) []byte {
	t.Helper()
	members["kind"] = ivoa.KindJupyterNotebook
	text, err := json.Marshal(members)
	require.NoError(t, err)
	return text
}

// The way to a notebook is told when its page answers, which is later than the platform says that it
// runs. Who ends it there has done nothing wrong.
func TestANotebookIsOpenedAtThePlatform(t *testing.T) {
	t.Parallel()
	p, s := platform(t, skahatest.Options{Switches: skahatest.Switches{Page: time.Hour}}, func(o *Options) { o.Notebook = image })
	told, ended := make(chan despatch.Update, 100), make(chan despatch.Completion, 1)
	b := backend(t, s)
	defer b.Close()
	go func() {
		done, _ := b.Run(t.Context(), executortest.Despatch("a", notebookOf(t, map[string]any{})), func(u despatch.Update) { told <- u })
		ended <- done
	}()
	next := func(kind string) despatch.Update {
		for u := range told {
			if u.Type == kind {
				return u
			}
			assert.NotEqual(t, despatch.ConnectorOpened, u.Type, "the page doesn't answer yet")
		}
		return despatch.Update{}
	}
	next(despatch.ActionStarted)
	p.Change(func(w *skahatest.Switches) { w.Page = 0 })
	c := next(despatch.ConnectorOpened).Connector
	assert.Equal(t, despatch.Connector{Name: "8888", Protocol: "HTTPS", URL: c.URL}, *c)
	answer, err := http.Get(c.URL)
	require.NoError(t, err)
	defer answer.Body.Close()
	said, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	assert.Equal(t, "Jupyter\n", string(said))
	require.NoError(t, s.Remove(t.Context(), p.Names()[0])) // as its user does it there
	done := <-ended
	assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
}

func TestNotebooksTakeNothingThatThePlatformHasNoPlaceFor(t *testing.T) {
	t.Parallel()
	p, s := platform(t, skahatest.Options{})
	for _, members := range []map[string]any{{"location": "https://example.org/a.ipynb"}, {"idle": "PT1H"}, {"environment": map[string]string{"A": "b"}}} {
		err := s.Submit(t.Context(), jobOf(t, s, executortest.Despatch("a", notebookOf(t, members))))
		assert.ErrorIs(t, err, batch.ErrRefused)
	}
	assert.Empty(t, p.Names())
}

// A user's token may end before her notebook does: that goes on, and is hers to end.
func TestANotebookOutlivesItsUsersToken(t *testing.T) {
	t.Parallel()
	now := time.Now()
	p, s := platform(t, skahatest.Options{}, func(o *Options) {
		o.AsUsers, o.Notebook, o.Now = true, image, func() time.Time { return now }
	})
	d := executortest.Despatch("a", notebookOf(t, map[string]any{}))
	d.Identification.User.ID = "ada"
	d.Sequence[0].Run.Authorization = &despatch.Authorization{Token: despatch.NewToken(identity.NewSecret("token of ada")), Expires: now.Add(time.Hour)}
	job := jobOf(t, s, d)
	require.NoError(t, s.Submit(t.Context(), job))
	require.NoError(t, s.Extend(t.Context(), job))
	assert.Equal(t, 2, p.Asked("POST /v1/session"), "it was begun, and renewed")
	now = now.Add(2 * time.Hour)
	phase := func() batch.Phase {
		all, err := s.List(t.Context())
		require.NoError(t, err)
		return all[job.Name].Phase
	}
	assert.Equal(t, batch.Running, phase())
	require.NoError(t, s.Cancel(t.Context(), job.Name, 0))
	assert.Equal(t, batch.Ended, phase())
}

func TestNoSessionOutlivesWhatThePlatformAllows(t *testing.T) {
	t.Parallel()
	now := time.Now()
	p, s := platform(t, skahatest.Options{}, func(o *Options) { o.Notebook, o.Now = image, func() time.Time { return now } })
	room, err := s.Room(t.Context())
	require.NoError(t, err)
	assert.Equal(t, 335*time.Hour, room.MaxWalltime)
	job := jobOf(t, s, executortest.Despatch("a", notebookOf(t, map[string]any{})))
	require.NoError(t, s.Submit(t.Context(), job))
	for range 6 {
		require.NoError(t, s.Collect(t.Context(), job))
		now = now.Add(30 * time.Minute)
	}
	assert.Equal(t, 3, p.Renewals(), "a notebook is renewed once an hour")
}

package node

import (
	"encoding/json/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/site"
)

func theSharedDirectory() despatch.Shared {
	return despatch.Shared{Directory: "/lustre/starling", Marker: "secret"}
}

// separate registers an executor outside the node.
func (w *world) separate(r despatch.Registration) identity.UUID {
	w.t.Helper()
	r.Kinds, r.Schemes, r.Capacity = append(r.Kinds, testKinds...), []string{"https"}, despatch.Capacity{Cores: 4, Memory: 8, Storage: 100}
	answer, _, err := w.Dispatch.Register(w.t.Context(), robot, r)
	require.NoError(w.t, err)
	id, err := identity.ParseUUID(answer.UUID)
	require.NoError(w.t, err)
	return id
}

// said is the whole answer to a request.
func (w *world) said(r *ivoa.ExecutionRequest) string {
	w.t.Helper()
	set, err := w.Ask(w.t.Context(), alice, r, nil, offers.Asking{})
	require.NoError(w.t, err)
	text, err := ivoa.Encode(ivoa.JSON, set)
	require.NoError(w.t, err)
	return string(text)
}

func flow(language string) *ivoa.ExecutionRequest {
	return request(1, runs(&ivoa.Workflow{Type: language, URL: ivoa.ParseLocation("https://example.org/flow")}))
}

func TestAWorkflowGoesToTheExecutorThatHasItsEngine(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withEngine)
		assert.Contains(t, w.said(flow("B")), "this site has no engine for workflows")
		executors := map[string]identity.UUID{}
		for _, name := range []string{"A", "B"} {
			executors[name] = w.separate(despatch.Registration{Name: name, Engines: []despatch.Engine{{Name: name, Type: name, Command: []string{"/opt/" + name, "{workflow}"}}}})
		}
		_, slow := w.Digest()
		assert.Contains(t, slow.Kinds, ivoa.KindWorkflow)

		w.submitted(alice, flow("B"))
		d, _, err := w.Dispatch.Despatch(t.Context(), robot, executors["A"], time.Minute)
		require.NoError(t, err)
		require.Nil(t, d)
		d, _, err = w.Dispatch.Despatch(t.Context(), robot, executors["B"], time.Minute)
		require.NoError(t, err)
		require.NotNil(t, d)
		assert.Contains(t, string(runIn(t, d).Executable), "/opt/B")
	})
}

func TestPromise8AnEnginesTokenGoesOnlyToAnExecutorThatSharesTheHomes(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withEngine, func(o *site.Options) { o.Shared = theSharedDirectory() })
		quiet := despatch.Engine{Name: "quiet", Type: "QUIET", Command: []string{"sh", "{workflow}"}, Environment: map[string]string{"TOKEN": "{token}"}}
		w.separate(despatch.Registration{Name: "far", Kinds: []string{ivoa.KindWorkflow, despatch.KindLive}, Engines: []despatch.Engine{shEngine(), quiet, {Name: "bare", Type: "BARE"}}})
		for _, language := range []string{"SH", "QUIET"} {
			assert.Contains(t, w.said(flow(language)), "its executor doesn't use shared.directory")
		}
		assert.Contains(t, w.said(flow("BARE")), "its bare can't be used: command: is missing")

		near := w.separate(despatch.Registration{Name: "near", Shared: new(theSharedDirectory()), Live: []string{theSharedDirectory().Directory}, Engines: []despatch.Engine{shEngine()}})
		w.submitted(alice, flow("SH"))
		d, _, err := w.Dispatch.Despatch(t.Context(), robot, near, time.Minute)
		require.NoError(t, err)
		require.NotNil(t, d)
		_, is, err := w.EngineOf(tokenOf(t, d))
		require.NoError(t, err)
		assert.True(t, is)
	})
}

func TestAnExecutorsJupyterIsStartedFromItsPathWithASecretToken(t *testing.T) {
	for _, jupyter := range []*despatch.Jupyter{nil, {}, {Path: "/opt/its"}} {
		inTime(t, func(t *testing.T) {
			w := newWorld(t, func(o *site.Options) { o.Notebooks.Path = "/opt/nodes" })
			id := w.separate(despatch.Registration{Name: "lab", Kinds: []string{ivoa.KindJupyterNotebook, despatch.KindPorts}, Jupyter: jupyter})
			w.submitted(alice, request(1, func(r *ivoa.ExecutionRequest) {
				r.Executable = &ivoa.JupyterNotebook{Component: ivoa.Component{Kind: ivoa.KindJupyterNotebook}}
			}))
			d, _, err := w.Dispatch.Despatch(t.Context(), robot, id, time.Minute)
			require.NoError(t, err)
			require.NotNil(t, d)
			var program struct {
				Environment map[string]string `json:"environment"`
			}
			require.NoError(t, json.Unmarshal(runIn(t, d).Executable, &program))
			assert.Equal(t, jupyter == nil, program.Environment["JUPYTER_TOKEN"] != "", "an executor of the last release")
			assert.Equal(t, jupyter != nil, runIn(t, d).Secrets["JUPYTER_TOKEN"].Reveal() != "")
			if jupyter != nil && jupyter.Path != "" {
				assert.Regexp(t, "^/opt/its:", program.Environment["PATH"])
			} else {
				assert.Regexp(t, "^/opt/nodes:", program.Environment["PATH"])
			}
		})
	}
}

func runIn(t *testing.T, d *despatch.Despatch) *despatch.Run {
	t.Helper()
	for _, action := range d.Sequence {
		if action.Run != nil {
			return action.Run
		}
	}
	require.FailNow(t, "the despatch runs nothing")
	return nil
}

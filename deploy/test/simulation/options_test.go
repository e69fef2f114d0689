package simulation

import (
	"encoding/json"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/submit"
	"starling/federation/identity"
	"starling/scheduling"
)

// everyOption sets each field of submit.Options, also those that are added later.
func everyOption(t *testing.T) submit.Options {
	// Only options that don't take true, 2 or "x" need a value here.
	o := submit.Options{Placement: "greenest", Priority: scheduling.Low, Sites: []identity.NodeName{"a", "b"}, RetryOn: []int64{75}}
	for field, value := range reflect.ValueOf(&o).Elem().Fields() {
		switch {
		case !value.IsZero():
		case value.Kind() == reflect.Bool:
			value.SetBool(true)
		case value.Kind() == reflect.String:
			value.SetString("x")
		case value.CanInt():
			value.SetInt(2)
		default:
			t.Fatalf("give the option %s a value in everyOption", field.Name)
		}
	}
	return o
}

// optionsCase submits jobs with all options. They may run at a or b, so c always asks a peer.
type optionsCase struct {
	*federation
	options submit.Options
}

// otherProposal is nobody's default, so a job has it only if it was passed on. The operator may charge it.
const otherProposal = "P-9"

func (c *optionsCase) post(at *site, request string) string {
	header := submit.Header(c.options)
	header.Set("Starling-Proposal", otherProposal)
	request = strings.Replace(request, "{", `{"notify": [{"to": "mailto:", "optional": true}],`, 1)
	var job struct{ Meta struct{ UUID string } }
	answer, err := at.api(at.token(operator)).Do(c.t.Context(), http.MethodPost, "/direct", header, []byte(request))
	require.NoError(c.t, err)
	require.Equal(c.t, http.StatusOK, answer.Status, "%s", answer.Body)
	require.NoError(c.t, json.Unmarshal(answer.Body, &job))
	return job.Meta.UUID
}

func (c *optionsCase) run(at *site, flags string) string {
	return c.post(at, at.do(operator, "run --print-request -o json --env BAND=r %s -- sim fit 5s", flags))
}

// check waits for a job to complete, and compares what its node has stored.
func (c *optionsCase) check(id string) {
	c.t.Helper()
	c.c.await(operator, id, "COMPLETED")
	var stored struct {
		submit.Options
		Proposal string
	}
	require.NoError(c.t, c.c.get(operator, "/sessions/"+id+"/submission", &stored))
	assert.Equal(c.t, c.options, stored.Options)
	assert.Equal(c.t, otherProposal, stored.Proposal)
	var job struct {
		PartOf string
		Notify []any
	}
	require.NoError(c.t, c.c.get(operator, "/sessions/"+id, &job))
	assert.Equal(c.t, job.PartOf == "", len(job.Notify) == 1, "a job notifies, and its runs and steps don't")
}

// waitingAtA submits a job that waits at a, while b is drained.
func (c *optionsCase) waitingAtA(flags string) string {
	c.a.occupy(time.Hour)
	c.b.do(operator, "drain")
	id := c.run(c.a, flags)
	c.settle()
	return id
}

func (c *optionsCase) takenOver(flags string) string {
	c.options.NoRestart = false // it forbids a takeover
	id := c.waitingAtA(flags)
	c.a.powerOff()
	c.b.do(operator, "resume")
	return id
}

func (c *optionsCase) afterAnother() string {
	return "--after " + c.c.submit(operator, "--site c -- sim first 1m")
}

func TestPromise18EveryOptionStaysWithAJobItsRunsAndItsRerun(t *testing.T) {
	for name, submitted := range map[string]func(*optionsCase) string{
		"at a peer":          func(c *optionsCase) string { return c.run(c.c, "") },
		"array":              func(c *optionsCase) string { return c.run(c.c, "--array 1-2") },
		"waits for another":  func(c *optionsCase) string { return c.run(c.c, c.afterAnother()) },
		"taken over":         func(c *optionsCase) string { return c.takenOver("") },
		"array taken over":   func(c *optionsCase) string { return c.takenOver("--array 1-2 " + c.afterAnother()) },
		"waiting taken over": func(c *optionsCase) string { return c.takenOver(c.afterAnother()) },
		"moved": func(c *optionsCase) string {
			id := c.waitingAtA("")
			c.b.do(operator, "resume")
			c.a.do(operator, "drain")
			return id
		},
		"node restarted": func(c *optionsCase) string {
			id := c.run(c.c, "--array 1-2 "+c.afterAnother())
			c.c.kill()
			c.c.start()
			return id
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				c := &optionsCase{f, everyOption(t)}
				id := submitted(c)
				c.check(id)
				first := len(f.starts("fit"))
				require.NotZero(t, first)
				c.check(f.c.do(operator, "rerun --detach %s", id))
				require.Len(t, f.starts("fit"), 2*first)
				for _, s := range f.starts("fit") {
					c.check(s.id)
					assert.Equal(t, "r", s.env["BAND"])
				}
			})
		})
	}
}

func TestEveryOptionReachesTheRerunOfAJobWhoseSiteIsLost(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		c := &optionsCase{f, everyOption(t)}
		id := c.run(f.c, "")
		c.check(id)
		f.settle()
		f.lose(f.siteOf(id))
		c.check(f.c.do(operator, "rerun --detach %s", id))
	})
}

func TestEveryOptionReachesTheStepsOfAWorkflow(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		c := &optionsCase{f, everyOption(t)}
		c.check(c.post(f.c, workflowRequest("flow", []string{"sim", "flow", "2m"})))
		require.Len(t, f.starts("flow/step"), 2)
		for _, s := range f.starts("flow/step") {
			c.check(s.id)
		}
	}, withEngine)
}

func TestARerunGivesEachRunTheResultsOfItsOwnIndex(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.submit(alice, "--name fit --array 1-2 -- sim fit 5s")
		f.a.await(alice, f.a.submit(alice, "--name plot --array 1-2 --data session:fit/{index} -- sim plot 5s"), "COMPLETED")
		f.b.await(alice, f.b.do(alice, "rerun --detach plot"), "COMPLETED")
		require.Len(t, f.starts("plot"), 4)
		for _, plot := range f.starts("plot") {
			fit := f.startsWhere(func(s start) bool { return s.tag == "fit" && s.index == plot.index })
			assert.Equal(t, []string{fit[0].result()}, slices.Collect(maps.Values(plot.inputs)))
		}
	})
}

func TestARerunDoesNotTakeResultsForUploads(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.submit(alice, "--name fit -- sim fit 5s")
		f.a.await(alice, f.a.submit(alice, "--name plot --data session:fit -- sim plot 5s"), "COMPLETED")
		o := f.b.try(alice, "rerun plot")
		require.Zero(t, o.status)
		assert.NotContains(t, o.err, "upload")
	})
}

func TestAnAliasThatNoExecutorProvidesIsRefused(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for alias, why := range map[string]string{"/home/alice/night": "write relative paths", "/usr/lib": "system directories"} {
			o := f.a.try(alice, "run --env STARLING_WORKDIR_ALIAS=%s -- sim fit 1s", alias)
			assert.Equal(t, 1, o.status)
			assert.Contains(t, strings.Join(strings.Fields(o.out+o.err), " "), why)
		}
	})
}

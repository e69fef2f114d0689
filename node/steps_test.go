package node

import (
	"context"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/sessions"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/workflow"
	"starling/scheduling"
)

// withEngine prepares a site for an engine that sends its steps to it.
func withEngine(o *site.Options) {
	o.Home = filepath.Join(o.Areas[0], "home")
	o.Workflows = workflow.Site{Node: o.Name, TES: "http://node", Key: workflow.Key{7}}
}

// shEngine sends its steps.
func shEngine() despatch.Engine {
	return despatch.Engine{Name: "sh", Type: "SH", Command: []string{"sh", "{workflow}", "{tes}"}, Environment: map[string]string{"TOKEN": "{token}"}}
}

// running starts the run of a workflow, and returns what its engine was given.
func (w *world) engine(caller identity.Caller) (*ivoa.Session, *despatch.Despatch, identity.Caller) {
	w.t.Helper()
	return w.engineLasting(caller, "PT1H")
}

func (w *world) engineLasting(caller identity.Caller, duration string) (*ivoa.Session, *despatch.Despatch, identity.Caller) {
	w.t.Helper()
	_, _, err := w.Dispatch.Register(context.Background(), builtIn, despatch.Registration{
		Name: "process", Kinds: append([]string{despatch.KindLive, ivoa.KindTask, despatch.KindTask}, testKinds...), Schemes: []string{"http", "https"},
		Capacity: despatch.Capacity{Cores: w.options.Capacity.Cores, Memory: w.options.Capacity.Memory, Storage: w.options.Capacity.Storage},
		Protocol: despatch.Protocol, Engines: []despatch.Engine{shEngine()},
	})
	require.NoError(w.t, err)
	run := w.submitted(caller, request(1, runs(&ivoa.Workflow{Type: "SH", URL: ivoa.ParseLocation("https://example.org/flow.sh")}), lasting(duration)))
	d := w.takeWork()
	_, err = w.report(d, despatch.ActionStarted, "run")
	require.NoError(w.t, err)
	asks, is, err := w.EngineOf(tokenOf(w.t, d))
	require.NoError(w.t, err)
	require.True(w.t, is)
	return run, d, asks
}

func runs(flow *ivoa.Workflow) func(*ivoa.ExecutionRequest) {
	flow.Kind = ivoa.KindWorkflow
	return func(r *ivoa.ExecutionRequest) { r.Executable = flow }
}

func lasting(duration string) func(*ivoa.ExecutionRequest) {
	return func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = duration }
}

func tokenOf(t testing.TB, d *despatch.Despatch) string {
	t.Helper()
	for _, action := range d.Sequence {
		if action.Run != nil {
			require.Contains(t, action.Run.Secrets, "TOKEN")
			return action.Run.Secrets["TOKEN"].Reveal()
		}
	}
	t.Fatal("nothing is run")
	return ""
}

func TestAnEngineHasTheStepsOfItsRunAlone(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withEngine)
		other := w.accepted(alice, request(1))
		w.finish(w.takeWork())
		run, d, asks := w.engine(identity.Caller{User: "alice", Roles: operator.Roles, Proposal: "P-7", Proposals: []string{"P-7", "P-8"}})
		assert.Equal(t, "alice", asks.User)
		assert.Equal(t, alice.Roles, asks.Roles, "nothing of her other roles")
		assert.Equal(t, "P-7", asks.Proposal)
		assert.Empty(t, asks.Proposals)

		step := w.submitted(asks, request(1))
		assert.Equal(t, run.UUID(), step.PartOf)
		list, err := w.Sessions.Sessions(context.Background(), asks, sessions.SessionFilter{}, "", 0)
		require.NoError(t, err)
		assert.Equal(t, []string{step.UUID()}, uuidsOf(list))
		for _, foreign := range []*ivoa.Session{other, run} {
			_, err := w.Sessions.Session(context.Background(), asks, id(t, foreign))
			assert.Equal(t, problem.CodeNotFound, codeOf(err))
			_, err = w.update(asks, foreign, ivoa.SessionCancelled)
			assert.Equal(t, problem.CodeNotFound, codeOf(err))
		}

		w.crash()
		again, _, err := w.EngineOf(tokenOf(t, d))
		require.NoError(t, err, "the token is good after a restart")
		assert.Equal(t, asks, again)
		_, err = w.update(again, step, ivoa.SessionCancelled)
		require.NoError(t, err)

		w.finish(d)
		_, is, err := w.EngineOf(tokenOf(t, d))
		assert.True(t, is)
		assert.ErrorContains(t, err, "for a run that has ended")
		_, err = w.direct(asks, request(1), "")
		assert.ErrorContains(t, err, "for a run that has ended")
	})
}

// A site keeps room for steps.
func TestASiteLimitsItsEngines(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withEngine, func(o *site.Options) {
			var err error
			o.Policy, err = policy.New(policy.Config{Quotas: []policy.Quota{{For: policy.Workflows, Sessions: most(int64(1))}}})
			require.NoError(t, err)
		})
		_, d, asks := w.engine(alice)
		another := request(1, runs(&ivoa.Workflow{Type: "SH", URL: ivoa.ParseLocation("https://example.org/flow.sh")}))
		assert.True(t, says(w.ask(bob, another).Meta.Messages, booking.MessageQuota, "workflows may have 1 sessions here at a time"))
		w.submitted(asks, request(1))
		w.finish(d)
		w.submitted(bob, another)
	})
}

func TestNoStepOutlivesItsEngine(t *testing.T) {
	inTime(t, func(t *testing.T) {
		for name, end := range map[string]func(*world, *ivoa.Session, *despatch.Despatch){
			"completed": func(w *world, _ *ivoa.Session, d *despatch.Despatch) { w.finish(d) },
			"cancelled": func(w *world, run *ivoa.Session, _ *despatch.Despatch) {
				_, err := w.update(alice, run, ivoa.SessionCancelled)
				require.NoError(w.t, err)
			},
			"lost": func(w *world, _ *ivoa.Session, _ *despatch.Despatch) { time.Sleep(2 * w.options.Sessions.Lease) },
		} {
			w := newWorld(t, withEngine)
			run, d, asks := w.engine(alice)
			step := w.submitted(asks, request(1))
			array := w.accepted(alice, request(1, func(r *ivoa.ExecutionRequest) { r.PartOf = run.UUID() }))
			end(w, run, d)
			assert.Equal(t, ivoa.SessionCancelled, w.session(step).Phase, name)
			assert.NotEqual(t, ivoa.SessionCancelled, w.session(array).Phase, "%s: what a user calls a part goes on", name)
		}
	})
}

// A step of which nobody has said how long it may run is given more time, but not more than its
// run has.
func TestAStepThatHangsEndsWithTheTimeOfItsRun(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withResults, withEngine)
		_, engine, asks := w.engine(alice)
		began := time.Now()
		time.Sleep(10 * time.Second)
		hangs := w.submitted(asks, request(1, sending(), lasting("")))
		d := w.takeWork()
		_, err := w.report(d, despatch.ActionStarted, "run-1")
		require.NoError(t, err)
		for stopped := false; !stopped; time.Sleep(20 * time.Second) {
			answer, err := w.Dispatch.Report(context.Background(), builtIn, ref(t, engine), despatch.Updates{Fence: engine.Fence}, 0)
			require.NoError(t, err)
			stopped = answer.Stop != nil
			answer, err = w.Dispatch.Report(context.Background(), builtIn, ref(t, d), despatch.Updates{Fence: d.Fence}, 0)
			require.NoError(t, err)
			require.Nil(t, answer.Stop, "the step, after %s", time.Since(began))
		}
		assert.InDelta(t, time.Hour, time.Since(began), float64(time.Minute))
		assert.Equal(t, "PT2H", lengthOf(w.session(hangs)))
		_, err = w.complete(engine, completion(engine, despatch.Failed))
		require.NoError(t, err)
		assert.Equal(t, despatch.StopCancelled, w.untilStopped(d).Stop.Reason)
		_, err = w.complete(d, completion(d, despatch.Partial))
		require.NoError(t, err)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionCancelled, w.session(hangs).Phase)
		w.audit()
	})
}

// Steps that follow each other are booked for longer than they take, and their run for longer then.
func TestAStepWaitsForAnotherOfItsRun(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withResults, withEngine)
		run, _, asks := w.engineLasting(alice, "")
		first := w.submitted(asks, request(7, sending(), lasting("")))
		second := w.submitted(asks, request(7, sending(), lasting("")))
		assert.Equal(t, "PT2H", lengthOf(w.session(run)))
		w.finish(w.takeWork())
		time.Sleep(time.Second)
		assert.Equal(t, ivoa.SessionCompleted, w.session(first).Phase)
		assert.Equal(t, second.UUID(), w.takeWork().Session.UUID)

		_, err := w.direct(asks, request(8, sending(), lasting("")), "")
		require.Error(t, err, "its engine has what it needs")
		assert.Equal(t, "PT2H", lengthOf(w.session(run)), "which more time doesn't change")
	})
}

func TestARunGetsAsMuchTimeAsItsStepWaits(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withResults, withEngine)
		run, _, asks := w.engineLasting(alice, "")
		w.submitted(bob, request(7, lasting("PT5H")))

		_, err := w.direct(asks, request(7, sending(), func(r *ivoa.ExecutionRequest) {
			r.Schedule.Requested.Start = ivoa.FormatInterval(ivoa.Interval{Start: time.Now(), End: time.Now().Add(time.Minute)})
		}), "")
		require.Error(t, err)
		assert.Equal(t, "PT1H", lengthOf(w.session(run)), "more time is of no use to a step that can't wait")

		w.submitted(asks, request(7, sending(), lasting("")))
		assert.Equal(t, "PT8H", lengthOf(w.session(run)))
	})
}

// An engine may give up while its node is away. It goes on where it was.
func TestAnEngineThatFailedOverARestartIsStartedAgain(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withEngine)
		run, d, asks := w.engine(alice)
		step := w.submitted(asks, request(1))
		time.Sleep(time.Second)
		w.crash()
		c := completion(d, despatch.Failed)
		c.Failure = &despatch.Failure{Code: 1, Message: "the connection was refused"}
		_, err := w.complete(d, c)
		require.NoError(t, err)
		assert.Equal(t, ivoa.SessionCancelled, w.session(step).Phase)
		again := w.takeWork()
		assert.Equal(t, run.UUID(), again.Session.UUID)
		assert.NotEqual(t, tokenOf(t, d), tokenOf(t, again))
		_, err = w.complete(again, func() despatch.Completion { c.Fence = again.Fence; return c }())
		require.NoError(t, err)
		assert.Equal(t, ivoa.SessionFailed, w.session(run).Phase, "now it was its own fault")
	})
}

// The engine is another node's: the record tells of its end.
func TestNoStepOutlivesAnEngineElsewhere(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		mint := store.NewMint("far", scheduling.InstantOf(time.Now()))
		run := identity.Run{Session: mint.New(scheduling.InstantOf(time.Now())), Attempt: mint.New(scheduling.InstantOf(time.Now()))}
		asks := alice
		asks.Run, asks.Via = run, []identity.NodeName{"far"}
		step := w.accepted(asks, request(1, func(r *ivoa.ExecutionRequest) { r.PartOf = run.Session.String() }))
		attempt := accounting.OpenAttempt{
			Ref: accounting.Ref(run.Attempt.String()), Session: accounting.SessionID(run.Session.String()), Attempt: 1, Node: "far",
			Owners: accounting.Owners{User: accounting.Party{ID: "alice"}}, Period: "2026B", Time: accounting.At(time.Now()),
		}
		w.tell(attempt)
		time.Sleep(time.Minute)
		assert.NotEqual(t, ivoa.SessionCancelled, w.session(step).Phase)
		w.tell(accounting.CompleteAttempt{Ref: attempt.Ref, Outcome: accounting.Abandoned, Time: accounting.At(time.Now()), Recorded: accounting.At(time.Now())})
		time.Sleep(5 * time.Second)
		assert.Equal(t, ivoa.SessionCancelled, w.session(step).Phase)
	})
}

// Others are booked for longer than they take. Only where engines hold what a step needs is it
// refused, since they would wait for each other.
func TestAStepWaitsForAFullSite(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withEngine)
		_, _, asks := w.engine(alice)
		w.accepted(bob, request(7, lasting("PT2H")))
		bobs := w.takeWork()
		step := w.submitted(asks, request(1))
		w.finish(bobs)
		time.Sleep(time.Second)
		assert.Equal(t, step.UUID(), w.takeWork().Session.UUID)

		s, err := w.direct(asks, request(8), "")
		assert.Equal(t, problem.CodeRefused, codeOf(err), "%+v", s)
		_, err = w.direct(alice, request(8), "")
		assert.NoError(t, err, "others can wait")
	})
}

func TestPromise9And26AStepAtAFullSiteIsToldThatItWaitsForFunds(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withEngine)
		_, _, asks := w.engine(alice)
		w.accepted(bob, request(7, lasting("PT2H")))
		w.takeWork()
		w.allocate(allocated(t, accounting.User("alice"), accounting.Hard, "100"))
		step := w.submitted(asks, request(1, lasting("PT10H")))
		time.Sleep(time.Second)
		assert.Equal(t, "funds", w.session(step).Waiting.Verdict.Cause)
		assert.Contains(t, w.lastMessage(step), "the limit is hard")
	})
}

func TestARefusedStepIsRecordedAtItsRun(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withEngine)
		run, _, asks := w.engine(alice)
		w.StepRefused(asks.Run, "image", "no site has 900 cores")
		time.Sleep(time.Second) // until it is written
		var said []string
		for _, m := range w.session(run).Meta.Messages {
			said = append(said, m.Text)
		}
		assert.Contains(t, said, `the step "image" was refused: no site has 900 cores`)
	})
}

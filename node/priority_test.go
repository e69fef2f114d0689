package node

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	pricing "starling/accounting/costs"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/site"
	"starling/scheduling"
)

// askedWith asks for offers with a priority or sites.
func (w *world) askedWith(caller identity.Caller, req *ivoa.ExecutionRequest, how offers.Asking) *ivoa.OfferSet {
	w.t.Helper()
	set, err := w.Sessions.Ask(w.t.Context(), caller, req, nil, how)
	require.NoError(w.t, err)
	return set
}

// submittedWith submits a request with a priority or sites.
func (w *world) submittedWith(caller identity.Caller, req *ivoa.ExecutionRequest, how offers.Asking) *ivoa.Session {
	w.t.Helper()
	s, err := w.Direct(w.t.Context(), caller, req, nil, "", how)
	require.NoError(w.t, err)
	return s
}

func onlyAt(sites ...identity.NodeName) offers.Asking {
	return offers.Asking{Options: submit.Options{Sites: sites}}
}

func TestAPeersOfferKeepsItsPriorityAndItsKindOfStart(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		a := f.worlds["a"]
		set := a.askedWith(alice, request(1), offers.Asking{Options: submit.Options{Priority: scheduling.Low}})
		f.set(func() { f.cut["b"] = true })
		stored, err := a.Sessions.OfferSet(t.Context(), alice, id(t, &ivoa.Session{Component: set.Component}))
		require.NoError(t, err)
		for _, media := range []ivoa.Media{ivoa.JSON, ivoa.YAML, ivoa.XML} {
			for _, shown := range []*ivoa.OfferSet{set, stored} {
				body, err := ivoa.Encode(media, shown)
				require.NoError(t, err)
				read := new(ivoa.OfferSet)
				_, err = ivoa.Decode(media, body, ivoa.Limits{}, read)
				require.NoError(t, err)
				assert.Equal(t, "low", f.from(read, "b").Priority, media)
				assert.Equal(t, &ivoa.Waiting{Start: ivoa.StartEstimated}, f.from(read, "b").Waiting, media)
			}
		}
	})
}

// Promise 11: a peer that ignores the priority would run the job as a normal one.
func TestAPeerThatIgnoresThePriorityIsLeftOut(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		f.lie("b", func(_ http.ResponseWriter, r *http.Request) bool {
			r.Header.Del(submit.PriorityHeader)
			return false
		})
		set := f.worlds["a"].askedWith(alice, request(1), offers.Asking{Options: submit.Options{Priority: scheduling.Low}})
		assert.Len(t, set.Offers, 1)
		assert.Contains(t, textsOfSet(set), "b is left out: its release is too old for --priority")
		assert.Len(t, f.worlds["a"].ask(alice, request(1)).Offers, 2)
	})
}

func TestRulesAndTariffsSeeThePriority(t *testing.T) {
	inTime(t, func(t *testing.T) {
		rules, err := policy.New(policy.Config{Rules: []policy.RuleConfig{rule("wide", `cores.min > 4.0 && priority != "low"`)}})
		require.NoError(t, err)
		w := newWorld(t, func(o *site.Options) { o.Policy = rules },
			priced(t, pricing.Config{Models: []pricing.ModelConfig{{Name: "flat", Cost: `priority == "normal" ? 8.0 : 2.0`}}}))
		assert.Equal(t, ivoa.No, w.ask(alice, request(5)).Result)
		assert.InDelta(t, 8, *w.offer(bob, request(1)).Costs[0].(*ivoa.FloatCost).Max, 0)

		check, err := w.Explain.CheckPolicy(t.Context(), alice, wire.PolicySubject{}, request(5), nil, scheduling.Low, time.Time{})
		require.NoError(t, err)
		assert.Equal(t, ivoa.Yes, check.Result)
		assert.InDelta(t, 2, check.Offer.Price["monetary"], 0)
		check, err = w.Explain.CheckPolicy(t.Context(), alice, wire.PolicySubject{}, request(1), nil, scheduling.Urgent, time.Time{})
		require.NoError(t, err)
		assert.Equal(t, "scheduling.urgent", check.Rule)

		s := w.submittedWith(alice, request(5), offers.Asking{Options: submit.Options{Priority: scheduling.Low}})
		assert.InDelta(t, 2, *s.Costs[0].(*ivoa.FloatCost).Max, 0)
		_, err = w.Sessions.Update(t.Context(), alice, id(t, s), ivoa.SetDuration(2*time.Minute), "")
		require.NoError(t, err, "the rules judge an extension with the job's priority")
		d := w.takeWork()
		time.Sleep(30 * time.Second)
		w.finish(d)
		entry, err := w.Record.HistoryEntry(t.Context(), alice, nil, ref(t, d))
		require.NoError(t, err)
		assert.Equal(t, []accounting.Quantity{{Name: accounting.Monetary, Amount: 2_000_000, Unit: "EUR"}}, entry.Charges)
	})
}

func TestTheRunsOfAnArrayInheritPriorityAndSites(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		a, b := f.worlds["a"], f.worlds["b"]
		s := a.submittedWith(alice, request(8, array("1-3")), offers.Asking{Options: submit.Options{Priority: scheduling.Low, Sites: []identity.NodeName{"b"}}})
		assert.Equal(t, "low", s.Priority)
		assert.Equal(t, []string{"b"}, s.Array.Sites)
		synctest.Wait()
		assert.Empty(t, a.work(all(despatch.Completed)))
		assert.Len(t, b.work(all(despatch.Completed)), 3)
		for _, run := range a.runsOf(alice, s) {
			assert.Equal(t, "low", run.Priority)
		}

		_, err := a.Direct(t.Context(), alice, request(1, array("1-3")), nil, "", offers.Asking{Options: submit.Options{Priority: scheduling.Urgent}})
		assert.Equal(t, problem.CodeRefused, codeOf(err))
		_, err = a.Direct(t.Context(), alice, request(1, array("1-3")), nil, "", onlyAt("c"))
		assert.ErrorContains(t, err, "no site is called c; there are a, b")

		s = a.submittedWith(operator, request(1, array("1-3")), offers.Asking{Options: submit.Options{Priority: scheduling.Urgent}})
		assert.Len(t, a.work(all(despatch.Completed)), 3, "an operator's runs may be urgent")
		assert.Equal(t, "urgent", a.runsOf(operator, s)[2].Priority)
	})
}

// runsWorkflows lets a world's executor take workflows.
func (w *world) runsWorkflows() {
	_, _, err := w.Dispatch.Register(w.t.Context(), builtIn, despatch.Registration{
		Name: "process", Kinds: append([]string{despatch.KindLive, ivoa.KindTask, despatch.KindTask}, testKinds...), Schemes: []string{"https"}, Engines: []despatch.Engine{shEngine()},
		Capacity: despatch.Capacity(w.options.Capacity), Protocol: despatch.Protocol,
	})
	require.NoError(w.t, err)
}

func aWorkflow() *ivoa.ExecutionRequest {
	return request(1, runs(&ivoa.Workflow{Type: "SH", URL: ivoa.ParseLocation("https://example.org/flow.sh")}), lasting("PT1H"))
}

// engineCaller starts the workflow that is due, and returns who its engine is.
func (w *world) engineCaller() identity.Caller {
	d := w.takeWork()
	_, err := w.report(d, despatch.ActionStarted, "run")
	require.NoError(w.t, err)
	engine, _, err := w.EngineOf(tokenOf(w.t, d))
	require.NoError(w.t, err)
	return engine
}

func TestTheStepsOfAWorkflowInheritItsPriority(t *testing.T) {
	for _, priority := range []scheduling.Priority{scheduling.Low, scheduling.Urgent} {
		inTime(t, func(t *testing.T) {
			w := newWorld(t, withEngine)
			w.runsWorkflows()
			w.submittedWith(operator, aWorkflow(), offers.Asking{Options: submit.Options{Priority: priority}})
			engine := w.engineCaller()
			assert.Equal(t, string(priority), w.submitted(engine, request(1)).Priority)
			_, err := w.Direct(t.Context(), engine, request(1), nil, "", offers.Asking{Options: submit.Options{Priority: scheduling.Urgent}})
			assert.Equal(t, priority == scheduling.Urgent, err == nil, "a step of a low workflow has no right to be urgent: %v", err)
		})
	}
}

func TestTheStepsOfAWorkflowStayAtItsSites(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"}, withEngine)
		a, b := f.worlds["a"], f.worlds["b"]
		b.runsWorkflows()
		a.submittedWith(alice, aWorkflow(), onlyAt("b"))
		engine := b.engineCaller()
		for range 3 { // the second and third would start sooner at a
			assert.Same(t, b, f.ownerOf(b.submitted(engine, request(7))))
		}
		_, err := b.Direct(t.Context(), engine, request(1), nil, "", onlyAt("a"))
		assert.ErrorContains(t, err, "the step must ask for at least one of the sites that its workflow may use")

		f.lie("b", func(w http.ResponseWriter, r *http.Request) bool { // as the last release answers
			answer := httptest.NewRecorder()
			f.serve(b.Broker, "a", answer, r)
			w.WriteHeader(answer.Code)
			_, _ = w.Write(regexp.MustCompile(`,"waiting":\{[^}]*\}`).ReplaceAll(answer.Body.Bytes(), nil))
			return true
		})
		assert.Contains(t, textsOfSet(a.askedWith(alice, aWorkflow(), onlyAt("b"))), "b is left out: its release is too old for workflows whose steps must stay at certain sites")
	})
}

// The offer has the price of its estimated start, and the bill that of the real one.
func TestAQueuedJobIsChargedByTheTariffOfItsRun(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, priced(t, pricing.Config{Models: []pricing.ModelConfig{{Name: "flat", Cost: `timeOfDay < "00:05" ? 1.0 : 3.0`}}}))
		w.submitted(bob, request(8))
		first := w.takeWork()
		w.submitted(alice, request(8))
		queued := w.submitted(alice, request(8))
		require.Equal(t, ivoa.StartEstimated, queued.Waiting.Start)
		assert.InDelta(t, 1, *queued.Costs[0].(*ivoa.FloatCost).Max, 0)
		w.finish(first)
		w.finish(w.takeWork())
		time.Sleep(10 * time.Minute)
		w.register()
		d := w.takeWork()
		require.Equal(t, queued.UUID(), d.Session.UUID)
		w.finish(d)
		entry, err := w.Record.HistoryEntry(t.Context(), alice, nil, ref(t, d))
		require.NoError(t, err)
		assert.Equal(t, []accounting.Quantity{{Name: accounting.Monetary, Amount: 3_000_000, Unit: "EUR"}}, entry.Charges)
	})
}

func TestTheQueueKeepsItsOrderThroughADrain(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.submitted(alice, request(8))
		running := w.takeWork()
		low := w.submit(bob, scheduling.Low, request(8))
		normal, front := w.submitted(alice, request(8)), w.submitted(alice, request(8))
		_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{})
		require.NoError(t, err)
		w.finish(running)
		_, err = w.changeQueue(operator, front, "FRONT")
		assert.NoError(t, err)

		require.NoError(t, w.Maintenance().Resume(t.Context(), operator, ""))
		for _, next := range []*ivoa.Session{front, normal, low} {
			d := w.takeWork()
			assert.Equal(t, next.UUID(), d.Session.UUID)
			w.finish(d)
		}
	})
}

func TestAJobStartsBeforeAChangeOfTariffIfThatCostsNoMore(t *testing.T) {
	for ahead, wait := range map[string]time.Duration{"PT10H": 0, "PT7H": 6 * time.Hour} {
		inTime(t, func(t *testing.T) {
			w := newWorld(t, priced(t, pricing.Config{Models: []pricing.ModelConfig{{
				Name: "daily", Cost: "2.0", Bands: []pricing.BandConfig{{Hours: accounting.Hours{From: "06:00", To: "08:00"}, Cost: "1.0"}},
			}}}))
			fastest := offers.Asking{Options: submit.Options{Placement: "fastest"}}
			w.submittedWith(alice, request(8, lasting(ahead)), fastest)
			running := w.takeWork()
			next := w.submittedWith(bob, request(8), fastest)
			w.finish(running)
			w.wait(time.Second)
			assert.WithinDuration(t, time.Now().Add(wait), w.starts(next), time.Minute, ahead)
		})
	}
}

func TestAnUrgentJobPreemptsWithinItsAllowedHours(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := under(t, policy.Config{Rules: []policy.RuleConfig{rule("late", `offer.timeOfDay >= "22:00"`)}})
		w.submit(alice, scheduling.Low, request(8, lasting("PT3H")))
		w.takeWork()
		urgent := w.submit(operator, scheduling.Urgent, request(8))
		w.wait(time.Second)
		assert.WithinDuration(t, time.Now(), w.starts(urgent), time.Minute)
	})
}

package node

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/consensus/consensustest"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/problem"
	"starling/node/store"
)

// array makes a request one for an array.
func array(indices string, after ...*ivoa.Session) func(*ivoa.ExecutionRequest) {
	return func(r *ivoa.ExecutionRequest) {
		timing := &ivoa.ArrayTiming{TimingKind: ivoa.TimingKind{Kind: ivoa.KindArrayTiming}, Indices: indices}
		for _, s := range after {
			timing.After = append(timing.After, s.UUID())
		}
		r.Schedule.Timing = timing
	}
}

func (w *world) direct(caller identity.Caller, req *ivoa.ExecutionRequest, key string) (*ivoa.Session, error) {
	return w.Direct(context.Background(), caller, req, nil, key, offers.Asking{})
}

// submitted asks for an array, and expects it.
func (w *world) submitted(caller identity.Caller, req *ivoa.ExecutionRequest) *ivoa.Session {
	w.t.Helper()
	s, err := w.direct(caller, req, "")
	require.NoError(w.t, err)
	return s
}

// runsOf lists the runs of an array, the oldest first.
func (w *world) runsOf(caller identity.Caller, s *ivoa.Session) []*ivoa.Session {
	w.t.Helper()
	page, err := w.Sessions.Sessions(context.Background(), caller, sessions.SessionFilter{PartOf: id(w.t, s)}, "", 1000)
	require.NoError(w.t, err)
	runs := slices.DeleteFunc(page.Sessions, func(s *ivoa.Session) bool { // offers that were not taken
		return s.Phase == ivoa.SessionRejected || s.Phase == ivoa.SessionExpired
	})
	slices.Reverse(runs)
	return runs
}

// work takes work as long as there is any, and completes it as it should end.
func (w *world) work(outcome func(index string) despatch.Outcome) (indices []string) {
	for {
		d, _, err := w.Dispatch.Despatch(context.Background(), builtIn, w.executor, 5*time.Second)
		require.NoError(w.t, err)
		if d == nil {
			return indices
		}
		index := indexOf(w.t, d)
		indices = append(indices, index)
		_, err = w.report(d, despatch.ActionStarted, "run")
		require.NoError(w.t, err)
		c := completion(d, outcome(index))
		if c.Outcome == despatch.Failed {
			c.Failure = &despatch.Failure{Message: "as it was told"}
		}
		_, err = w.complete(d, c)
		require.NoError(w.t, err)
	}
}

// indexOf is what a run finds in its environment.
func indexOf(t testing.TB, d *despatch.Despatch) string {
	text, err := json.Marshal(d.Sequence)
	require.NoError(t, err)
	found := regexp.MustCompile(`"STARLING_ARRAY_INDEX":"(\d+)"`).FindSubmatch(text)
	if found == nil {
		return ""
	}
	return string(found[1])
}

func all(despatchAs despatch.Outcome) func(string) despatch.Outcome {
	return func(string) despatch.Outcome { return despatchAs }
}

func TestAnArrayRunsEachOfItsIndicesOnce(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.submitted(alice, request(1, array("3-40:3,100")))
		assert.Equal(t, ivoa.SessionWaiting, s.Phase)
		assert.EqualValues(t, 14, s.Array.Runs)
		want := []string{"100"}
		for i := 3; i <= 40; i += 3 {
			want = append(want, strconv.Itoa(i))
		}
		assert.ElementsMatch(t, want, w.work(all(despatch.Completed)))
		s = w.session(s)
		assert.Equal(t, ivoa.SessionCompleted, s.Phase)
		assert.Equal(t, ivoa.Array{Timing: s.Array.Timing, Runs: 14, Completed: 14}, *s.Array)
		runs := w.runsOf(alice, s)
		require.Len(t, runs, 14)
		assert.Equal(t, s.UUID(), runs[0].PartOf)
		assert.Equal(t, "3", runs[0].Part)

		page, err := w.Sessions.Sessions(context.Background(), alice, sessions.SessionFilter{}, "", 0)
		require.NoError(t, err)
		page.Sessions = slices.DeleteFunc(page.Sessions, func(s *ivoa.Session) bool { return s.Phase == ivoa.SessionRejected })
		require.Len(t, page.Sessions, 1, "a list has the array, and not its runs")
		page, err = w.Sessions.Sessions(context.Background(), alice, sessions.SessionFilter{Parts: true, Phases: []ivoa.SessionPhase{ivoa.SessionCompleted}}, "", 0)
		require.NoError(t, err)
		assert.Len(t, page.Sessions, 15, "unless they are asked for")
		page, err = w.Sessions.Sessions(context.Background(), alice, sessions.SessionFilter{PartOf: id(t, s), Part: "36"}, "", 0)
		require.NoError(t, err)
		assert.Len(t, page.Sessions, 1)
		synctest.Wait()
		w.audit()
	})
}

// Whatever happens to an array, each index is run once, never more at a time than was asked
// for, and the counts are those of its runs: through crashes, failures and cancels.
func TestArraysCountRightThroughCrashes(t *testing.T) {
	for _, seed := range consensustest.Seeds(t, 0, 4) {
		inTime(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 1))
			w := newWorld(t)
			runs, atOnce := 1+random.IntN(12), 1+random.IntN(4)
			s := w.submitted(alice, request(int64(1+random.IntN(3)), array(fmt.Sprintf("1-%d%%%d", runs, atOnce))))
			times, cancelled := map[string]int{}, false
			var held []*despatch.Despatch
			for range 20 + 15*runs {
				switch now := w.session(s); {
				case store.Terminal(now.Phase) && now.Array.Running == 0:
					continue
				case random.IntN(10) == 0:
					w.crash()
				case random.IntN(80) == 0 && !store.Terminal(now.Phase):
					_, err := w.update(alice, s, ivoa.SessionCancelled)
					require.NoError(t, err)
					cancelled = true
				case len(held) > 0 && random.IntN(2) == 0:
					d := held[0]
					held = held[1:]
					c := completion(d, despatch.Completed)
					if random.IntN(4) == 0 {
						c.Outcome, c.Failure = despatch.Failed, &despatch.Failure{Message: "by chance"}
					}
					_, err := w.complete(d, c)
					require.NoError(t, err)
				default:
					d, _, err := w.Dispatch.Despatch(context.Background(), builtIn, w.executor, time.Second)
					require.NoError(t, err)
					if d != nil {
						times[indexOf(t, d)]++
						held = append(held, d)
					}
				}
				synctest.Wait()
				live := 0
				for _, run := range w.runsOf(alice, s) {
					if !store.Terminal(run.Phase) {
						live++
					}
				}
				require.LessOrEqual(t, live, atOnce)
			}
			s = w.session(s)
			require.True(t, store.Terminal(s.Phase), "seed %d: %s %+v", seed, s.Phase, s.Array)
			for index, n := range times {
				assert.Equal(t, 1, n, "seed %d: run %s", seed, index)
			}
			assert.Zero(t, s.Array.Running)
			if cancelled {
				assert.Equal(t, ivoa.SessionCancelled, s.Phase)
			} else {
				assert.Len(t, times, runs)
				assert.EqualValues(t, runs, s.Array.Completed+s.Array.Failed)
				assert.Equal(t, s.Array.Failed == 0, s.Phase == ivoa.SessionCompleted)
			}
			w.audit()
		})
	}
}

func TestCancellingAnArrayCancelsItsRuns(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.submitted(alice, request(4, array("1-100")))
		d := w.takeWork()
		synctest.Wait()
		_, err := w.update(bob, s, ivoa.SessionCancelled)
		require.Error(t, err)
		_, err = w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		synctest.Wait()
		runs := w.runsOf(alice, s)
		assert.Greater(t, len(runs), 2)
		for _, run := range runs {
			assert.Equal(t, ivoa.SessionCancelled, run.Phase)
		}
		answer, err := w.report(d, despatch.ActionStarted, "run")
		require.NoError(t, err)
		require.NotNil(t, answer.Stop, "what runs is told to stop")
		_, err = w.complete(d, completion(d, despatch.Abandoned))
		require.NoError(t, err)
		assert.Empty(t, w.work(all(despatch.Completed)))
		assert.Zero(t, w.session(s).Array.Running)
		assert.EqualValues(t, 8, w.freeCores())
		assert.Zero(t, w.Unfinished())
	})
}

// With its only run, an array ends in the same decision.
func TestACancelledArrayHasNoRunUnderWay(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.accepted(alice, request(8))
		s := w.submitted(alice, request(4, array("1-2%1")))
		synctest.Wait()
		require.EqualValues(t, 1, w.session(s).Array.Running)
		_, err := w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		synctest.Wait()
		assert.Zero(t, w.session(s).Array.Running)
		assert.Zero(t, w.session(s).Array.Failed, "it was cancelled")
	})
}

// Whoever asks why hears of the session that she named.
func TestWhatComesAfterAnotherSaysSo(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		before := w.accepted(alice, request(1))
		then := w.submitted(alice, request(1, array("", before)))
		d := w.takeWork()
		time.Sleep(5 * time.Second)
		told, err := w.Explain.Explanation(t.Context(), alice, id(t, then))
		require.NoError(t, err)
		assert.Equal(t, "it waited 5s: it starts when job "+before.UUID()+" has completed", told.Summary)
		_, err = w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		time.Sleep(5 * time.Second)
		told, err = w.Explain.Explanation(t.Context(), alice, id(t, then))
		require.NoError(t, err)
		assert.Contains(t, told.Summary, "it had to wait for job "+before.UUID()+", which ended ")
	})
}

func TestWhatComesAfterOthersBeginsWhenTheyAreCompleted(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.submitted(alice, request(1, array("1-3")))
		other := w.accepted(alice, request(1))
		then := w.submitted(alice, request(1, array("", first, other)))
		never := w.submitted(alice, request(1, array("7-9", then)))
		for range 4 {
			d := w.takeWork()
			assert.Equal(t, ivoa.SessionWaiting, w.session(then).Phase)
			_, err := w.complete(d, completion(d, despatch.Completed))
			require.NoError(t, err)
		}
		assert.Equal(t, []string{""}, w.work(all(despatch.Failed)), "one run, which has no index")
		time.Sleep(5 * time.Second)
		assert.Equal(t, ivoa.SessionFailed, w.session(then).Phase)
		s := w.session(never)
		assert.Equal(t, ivoa.SessionFailed, s.Phase, "what was to use its results never begins")
		assert.Contains(t, s.Meta.Messages[len(s.Meta.Messages)-1].Text, "not run: job "+then.UUID()+" failed")
		assert.Empty(t, w.runsOf(alice, never))

		for why, req := range map[string]*ivoa.ExecutionRequest{
			"is FAILED: `starling rerun":      request(1, array("", then)),
			"was not accepted":                request(1, array("", w.offer(alice, request(1)))),
			"specify the indices of the runs": request(1, array("")),
			"want indices":                    request(1, array("one")),
			"there is no job":                 request(1, array("1", &ivoa.Session{Component: ivoa.Component{Meta: &ivoa.Metadata{UUID: identity.NewMint("x", 0).New(1).String()}}})),
			"cores: 100 needed":               request(100, array("1-2")),
		} {
			_, err := w.direct(alice, req, "")
			var p *problem.Problem
			require.ErrorAs(t, err, &p)
			if p.Offers != nil {
				p.Detail = p.Offers.Meta.Messages[0].Text
			}
			assert.Contains(t, p.Detail, why)
		}
		_, err := w.direct(bob, request(1, array("", first)), "")
		assert.ErrorContains(t, err, "there is no job", "nobody learns of another's")
		assert.Equal(t, ivoa.No, w.ask(alice, request(1, array("1-2"))).Result, "offers are for one run")
	})
}

func TestTheSameKeyMakesOneArray(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		first, err := w.direct(alice, request(1, array("1-2")), "k")
		require.NoError(t, err)
		again, err := w.direct(alice, request(1, array("1-2")), "k")
		require.NoError(t, err)
		assert.Equal(t, first.UUID(), again.UUID())
		assert.Len(t, w.work(all(despatch.Completed)), 2)
	})
}

// Runs are at whatever site is best. Their end is heard of wherever they are, and so is the
// end of the whole.
func TestAnArrayRunsAtAllSites(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		a, b := f.worlds["a"], f.worlds["b"]
		s := a.submitted(alice, request(8, array("1-4")))
		synctest.Wait()
		there := b.takeWork()
		here := a.takeWork()
		assert.NotEqual(t, indexOf(t, here), indexOf(t, there))
		_, err := b.complete(there, completion(there, despatch.Completed))
		require.NoError(t, err)
		_, err = a.complete(here, completion(here, despatch.Completed))
		require.NoError(t, err)
		for range 10 {
			a.work(all(despatch.Completed))
			b.work(all(despatch.Completed))
			time.Sleep(30 * time.Second)
		}
		assert.Equal(t, ivoa.SessionCompleted, a.session(s).Phase)
		assert.EqualValues(t, 4, a.session(s).Array.Completed)

		assert.Len(t, a.runsOf(alice, s), 4, "all runs are listed, wherever they are")
		assert.Len(t, b.runsOf(alice, s), 4)

		s = a.submitted(alice, request(8, array("1-4")))
		synctest.Wait()
		there = b.takeWork()
		_, err = a.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		time.Sleep(5 * time.Second)
		answer, err := b.report(there, despatch.ActionStarted, "run")
		require.NoError(t, err)
		require.NotNil(t, answer.Stop, "a cancel reaches other sites")
		assert.True(t, a.session(s).Stopping)
		_, err = b.complete(there, completion(there, despatch.Abandoned))
		require.NoError(t, err)
		time.Sleep(5 * time.Second)
		assert.Zero(t, a.session(s).Array.Running)
		assert.False(t, a.session(s).Stopping)
	})
}

// A node that is away isn't besieged, and is told when it is back.
func TestACancelReachesANodeThatWasAway(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		a, b := f.worlds["a"], f.worlds["b"]
		s := a.submitted(alice, request(4, array("1-4"), func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT2H" }))
		synctest.Wait()
		there := b.takeWork()
		f.set(func() { f.cut["b"] = true })
		_, err := a.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		before := len(f.said(there.Session.UUID))
		for range 60 {
			time.Sleep(time.Minute / 2)
			_, err = b.report(there, despatch.ActionStarted, "run")
			require.NoError(t, err)
		}
		assert.Less(t, len(f.said(there.Session.UUID))-before, 80, "in half an hour")
		f.set(func() { f.cut["b"] = false })
		var answer despatch.UpdatesAnswer
		for range 3 {
			time.Sleep(time.Minute / 2)
			answer, err = b.report(there, despatch.ActionStarted, "run")
			require.NoError(t, err)
		}
		assert.NotNil(t, answer.Stop)
	})
}

// Runs that are being asked for when their array is cancelled are not accepted.
func TestNoRunOutlivesTheCancelOfItsArray(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		a := f.worlds["a"]
		var asked atomic.Int64
		f.set(func() {
			f.slow["b"] = 1500 * time.Millisecond                          // after a timeout, b wouldn't be waited for again
			f.lie("b", func(w http.ResponseWriter, r *http.Request) bool { // it has no room
				if strings.HasSuffix(r.URL.Path, "/requests") {
					asked.Add(1)
				}
				w.WriteHeader(http.StatusInternalServerError)
				return true
			})
		})
		s := a.submitted(alice, request(1, array("1-9")))
		a.takeWork() // and the next runs are being asked for
		time.Sleep(time.Second)
		_, err := a.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		time.Sleep(time.Minute)
		runs := a.runsOf(alice, s)
		assert.Greater(t, asked.Load(), int64(2), "more than the array and its first run were asked for")
		require.Len(t, runs, 1)
		assert.Equal(t, ivoa.SessionCancelled, runs[0].Phase)
	})
}

// A node whose program knows no arrays would run a part of one as if it were a session by itself:
// it gets none, and is asked for none.
func TestOlderNodesGetNoRuns(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		a, b := f.worlds["a"], f.worlds["b"]
		f.lie("b", func(w http.ResponseWriter, r *http.Request) bool {
			if q := r.URL.Query(); q.Has("parts") || q.Has("partOf") {
				w.WriteHeader(http.StatusBadRequest)
				return true
			}
			if !strings.HasSuffix(r.URL.Path, "/requests") {
				return false
			}
			body, err := io.ReadAll(r.Body)
			require.NoError(t, err)
			body = regexp.MustCompile(`"partOf":"[^"]*",("part":"[^"]*",?)?`).ReplaceAll(body, nil)
			body = regexp.MustCompile(`,}`).ReplaceAll(body, []byte("}"))
			r.Body = io.NopCloser(bytes.NewReader(body))
			return false
		})
		s := a.submitted(alice, request(8, array("1-3")))
		assert.Len(t, a.work(all(despatch.Completed)), 3)
		assert.Empty(t, b.work(all(despatch.Completed)))
		assert.Equal(t, ivoa.SessionCompleted, a.session(s).Phase)
		for _, filter := range []sessions.SessionFilter{{PartOf: id(t, s)}, {Parts: true}} {
			page, err := a.Sessions.Sessions(context.Background(), alice, filter, "", 1000)
			require.NoError(t, err)
			assert.Empty(t, page.Messages)
		}
	})
}

// A node that dies before it hears that another one has accepted a run finds that run again.
func TestARunThatAnotherSiteHasAcceptedIsMadeOnceThroughACrash(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		a, b := f.worlds["a"], f.worlds["b"]
		var lost atomic.Bool
		f.set(func() {
			f.lie("b", func(_ http.ResponseWriter, r *http.Request) bool {
				if r.Method != http.MethodPost || !strings.Contains(r.URL.Path, "/sessions/") || lost.Swap(true) {
					return false
				}
				f.serve(b.reached.Load(), "a", httptest.NewRecorder(), r)
				<-r.Context().Done()
				return true
			})
		})
		s := a.submitted(alice, request(8, array("1-2")))
		synctest.Wait()
		require.True(t, lost.Load(), "a run was to be accepted at b")
		a.crash()
		times := map[string]int{}
		for range 10 {
			for _, w := range []*world{a, b} {
				for _, index := range w.work(all(despatch.Completed)) {
					times[index]++
				}
			}
			time.Sleep(30 * time.Second)
		}
		assert.Equal(t, map[string]int{"1": 1, "2": 1}, times)
		assert.Equal(t, ivoa.SessionCompleted, a.session(s).Phase)
	})
}

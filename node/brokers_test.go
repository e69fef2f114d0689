package node

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/consensus/consensustest"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/config"
	"starling/node/data/blob"
	"starling/node/foreign"
	"starling/node/foreign/foreigntest"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// poll is longer than any pause between two polls of a broker.
const poll = 20 * time.Second

// abroad is a world with a reference broker, whose offers cost 12 EUR for 20 minutes.
type abroad struct {
	*world
	broker *foreigntest.Reference
}

func newAbroad(t *testing.T, edit ...func(*site.Options)) abroad {
	broker := foreigntest.New("https://broker.example.net")
	broker.Price, broker.October = 12, true
	uploads, err := blob.Open(blob.Options{Dir: consensustest.Dir(t), Space: 1 << 30})
	require.NoError(t, err)
	return abroad{broker: broker, world: newWorld(t, append(edit, func(o *site.Options) {
		o.Uploads, o.UploadRetention, o.Placement = uploads, 30*24*time.Hour, config.Default(true).Placement
		o.Brokers = clientsOf(broker)
	})...)}
}

func clientsOf(broker *foreigntest.Reference) []*foreign.Broker {
	return []*foreign.Broker{foreign.New(foreign.Options{
		Name: "abroad", URL: broker.URL, Currency: "EUR", Timeout: 2 * time.Second, HTTP: &http.Client{Transport: broker}, Now: time.Now,
	})}
}

// pinnedImage asks for ten minutes of a container that the reference takes.
func pinnedImage(r *ivoa.ExecutionRequest) {
	r.Executable = &ivoa.DockerContainer{
		Component: ivoa.Component{Kind: ivoa.KindDockerContainer}, Command: []string{"count"},
		Image: &ivoa.DockerImage{Locations: []string{"example.org/counts:1"}, Digest: "sha256:" + strings.Repeat("a", 64)},
	}
	r.Schedule.Requested.Duration = "PT10M"
}

var onlyAbroad = offers.Asking{Options: submit.Options{Sites: []identity.NodeName{"abroad"}}}

func (w abroad) askAbroad(edit ...func(*ivoa.ExecutionRequest)) *ivoa.OfferSet {
	w.t.Helper()
	set, err := w.Sessions.Ask(context.Background(), alice, request(2, append([]func(*ivoa.ExecutionRequest){pinnedImage}, edit...)...), nil, onlyAbroad)
	require.NoError(w.t, err)
	return set
}

func (w abroad) acceptAbroad() *ivoa.Session {
	w.t.Helper()
	set := w.askAbroad()
	require.Equal(w.t, ivoa.Yes, set.Result, textOf(set.Meta))
	s, err := w.update(alice, set.Offers[0], ivoa.SessionAccepted)
	require.NoError(w.t, err)
	return s
}

// runAbroad returns a session that runs, and the broker's id of it.
func (w abroad) runAbroad() (*ivoa.Session, string) {
	w.t.Helper()
	s := w.acceptAbroad()
	time.Sleep(poll)
	require.Len(w.t, w.broker.Accepted(), 1)
	there := w.broker.Accepted()[0]
	w.broker.SetPhase(there, "AVAILABLE", "one\n")
	time.Sleep(poll)
	require.Equal(w.t, ivoa.SessionRunning, w.session(s).Phase)
	return s, there
}

func textOf(meta *ivoa.Metadata) string {
	var all []string
	for _, m := range meta.Messages {
		all = append(all, m.Text)
	}
	return strings.Join(all, "\n")
}

// settled checks that nothing is held or followed any more, and returns the attempts on record.
func (w abroad) settled() (attempts []accounting.HistoryEntry) {
	w.t.Helper()
	w.audit()
	assert.Zero(w.t, w.Unfinished())
	require.NoError(w.t, w.Record.Look(context.Background(), nil, func(view accounting.View) error {
		holds, _, err := ledger.PendingHolds(view, "test", accounting.HoldID(store.FirstID(0).String()), "", 10)
		require.NoError(w.t, err)
		assert.Empty(w.t, holds)
		attempts, _, err = ledger.Histories(view, accounting.HistoryFilter{Caller: accounting.Everyone()}, "", 10)
		return err
	}))
	return attempts
}

func unavailable(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
	w.WriteHeader(http.StatusBadGateway)
}

func TestABrokersOffersAreRankedWithTheNodesOwn(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		w.broker.Price = 0.5
		for policy, best := range map[string]string{"fastest": "test", "cheapest": "abroad"} {
			set, err := w.Sessions.Ask(t.Context(), alice, request(2, pinnedImage), nil, offers.Asking{Options: submit.Options{Placement: policy}})
			require.NoError(t, err)
			assert.Equal(t, best, set.Offers[0].Row().Site, policy)
			document, err := ivoa.Encode(ivoa.JSON, set)
			require.NoError(t, err)
			assert.NotContains(t, string(document), "broker.example.net")
			assert.Contains(t, string(document), "abroad offers more than was asked for: 4 cores and 2 GiB for 20m")
		}
		time.Sleep(10 * time.Minute)
		assert.Equal(t, map[string]int{"REJECTED": 8}, w.broker.Phases(), "offers that expire here are given back")
	})
}

func TestPromise3ASessionAtABrokerIsChargedOnceWhereverTheNodeCrashes(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		offer := w.askAbroad().Offers[0]
		w.crash()
		w.broker.Break(unavailable)
		s, err := w.update(alice, offer, ivoa.SessionAccepted)
		require.NoError(t, err)
		w.crash()
		w.broker.Break(func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
			if r.Method == http.MethodPost { // it gets through, and its answer doesn't
				broker(httptest.NewRecorder(), r)
				unavailable(out, r, nil)
				return
			}
			broker(out, r)
		})
		time.Sleep(poll)
		w.crash()
		require.Len(t, w.broker.Accepted(), 1)
		assert.EqualValues(t, 8, w.freeCores(), "nothing is booked here")
		there := w.broker.Accepted()[0]
		w.broker.SetPhase(there, "AVAILABLE", "one\n")
		time.Sleep(poll)
		w.crash()
		time.Sleep(10*time.Minute - poll)
		w.broker.SetPhase(there, "COMPLETED", "two\n")
		time.Sleep(poll)
		w.crash()
		time.Sleep(poll)

		assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
		attempts := w.settled()
		require.Len(t, attempts, 1)
		assert.Equal(t, "broker:abroad", attempts[0].ExecutorName)
		assert.EqualValues(t, "broker:abroad", attempts[0].Tariff)
		assert.InDelta(t, 12, attempts[0].Estimate[0].Value(), 0)
		assert.InDelta(t, 6, attempts[0].Charges[0].Value(), 0.2, "half of the time, give or take a poll")
		stdout, _, err := w.Sessions.OpenOutput(t.Context(), alice, id(t, s), despatch.RoleStdout)
		require.NoError(t, err)
		defer stdout.Close()
		printed, err := io.ReadAll(stdout)
		require.NoError(t, err)
		assert.Equal(t, "one\ntwo\n", string(printed))
	})
}

func TestPromise7ACancelReachesABrokerThatWasAway(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		s, _ := w.runAbroad()
		w.broker.Break(unavailable)
		_, err := w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		w.crash()
		time.Sleep(3 * time.Hour)
		assert.Contains(t, textOf(w.session(s).Meta), "abroad hasn't confirmed the end yet")
		w.broker.Break(nil)
		time.Sleep(poll)
		assert.Equal(t, 1, w.broker.Phases()["CANCELLED"])
		assert.NotContains(t, textOf(w.session(s).Meta), "hasn't confirmed")
		attempts := w.settled()
		require.Len(t, attempts, 1)
		assert.Equal(t, accounting.Abandoned, attempts[0].Phase)
		assert.Less(t, attempts[0].Charges[0].Value(), 0.21, "the bill stops at the cancel")
	})
}

func TestACancelBeforeTheBrokerHasTheAcceptanceRunsNothing(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		offer := w.askAbroad().Offers[0]
		w.broker.Break(unavailable)
		for _, phase := range []ivoa.SessionPhase{ivoa.SessionAccepted, ivoa.SessionCancelled} {
			_, err := w.update(alice, offer, phase)
			require.NoError(t, err)
		}
		time.Sleep(poll)
		w.broker.Break(nil)
		time.Sleep(poll)
		assert.Empty(t, w.broker.Accepted())
		assert.Equal(t, 1, w.broker.Phases()["REJECTED"])
		assert.Empty(t, w.settled())
	})
}

func TestASessionEndsWithAReasonWhateverItsBrokerDoes(t *testing.T) {
	for name, c := range map[string]struct {
		happens func(w abroad, there string)
		said    string
		charge  float64 // at most
	}{
		"it fails":   {func(w abroad, there string) { w.broker.SetPhase(there, "FAILED", "") }, "abroad reports that it is FAILED", 0.4},
		"it forgets": {func(w abroad, _ string) { w.broker.Forget() }, "abroad no longer has a record of the job", 0.2},
		"it is gone": {func(w abroad, _ string) { w.broker.Break(unavailable) }, "abroad hasn't answered for 2h", 0.2},
		"it goes on": {func(abroad, string) {}, "it ran at abroad for longer than the 20m", 12},
		"it babbles": {func(w abroad, there string) { w.broker.SetPhase(there, "DREAMING", "") }, `the phase "DREAMING"`, 0.2},
		"it withholds the output": {func(w abroad, there string) {
			w.broker.SetPhase(there, "COMPLETED", "42")
			w.broker.Break(func(to http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
				if strings.HasSuffix(r.URL.Path, "/stdout-get") {
					http.Error(to, "no", http.StatusForbidden)
					return
				}
				serve(to, r)
			})
		}, "the output of abroad is missing or incomplete", 0.4},
		"it truncates the output": {func(w abroad, there string) {
			w.broker.SetPhase(there, "COMPLETED", strings.Repeat("row\n", 20000))
		}, "keeps only the last 65,536 characters", 0.4},
		"it is removed": {func(w abroad, _ string) {
			w.options.Brokers = nil
			w.crash()
		}, "configuration no longer lists it", 0.2},
	} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAbroad(t)
				s, there := w.runAbroad()
				c.happens(w, there)
				time.Sleep(3 * time.Hour)
				assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
				assert.Contains(t, textOf(w.session(s).Meta), c.said)
				w.broker.Break(nil)
				w.broker.Forget()
				time.Sleep(10 * poll)
				if w.options.Brokers == nil {
					return // it stays to be cancelled, should the broker be listed again
				}
				attempts := w.settled()
				require.Len(t, attempts, 1)
				for _, charge := range attempts[0].Charges {
					assert.LessOrEqual(t, charge.Value(), c.charge)
				}
			})
		})
	}
}

func TestAnAcceptanceThatABrokerRefusesCostsNothing(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		w.broker.Break(func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
			if r.Method == http.MethodPost && strings.HasPrefix(r.URL.Path, "/sessions/ca1c") && len(w.broker.Calls()) < 4 {
				http.Error(out, `{"detail": "no room"}`, http.StatusConflict)
				return
			}
			broker(out, r)
		})
		s := w.acceptAbroad()
		time.Sleep(poll)
		assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
		assert.Contains(t, textOf(w.session(s).Meta), "abroad refused the acceptance of its offer: it answers 409 Conflict: no room")
		assert.Empty(t, w.settled())
	})
}

func TestASlowBrokerDelaysOneRequestOnly(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		w.broker.Break(func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
			if r.URL.Path == "/requests" {
				<-r.Context().Done()
			}
			broker(out, r)
		})
		for _, wait := range []time.Duration{2 * time.Second, 0} {
			asked := time.Now()
			set := w.ask(alice, request(2, pinnedImage))
			assert.Equal(t, ivoa.Yes, set.Result)
			assert.Contains(t, textOf(set.Meta), "abroad is left out: it didn't answer within 2s")
			assert.InDelta(t, wait, time.Since(asked), float64(100*time.Millisecond), "in virtual time")
		}
		w.broker.Break(nil)
		time.Sleep(poll)
		assert.NotContains(t, textOf(w.ask(alice, request(2, pinnedImage)).Meta), "left out")
	})
}

func TestPolicyAndLimitsHoldForWhatABrokerOffers(t *testing.T) {
	inTime(t, func(t *testing.T) {
		withPolicy := func(c policy.Config) abroad {
			rules := under(t, c).options.Policy
			return newAbroad(t, func(o *site.Options) { o.Policy = rules })
		}
		w := withPolicy(quota(policy.PerUser, policy.Quota{Cores: most[int64](3)}))
		assert.Contains(t, textOf(w.askAbroad().Meta), "abroad offers nothing: test: user alice may have 3 cores here at a time, has 0 and asks for 4")
		time.Sleep(poll)
		assert.Equal(t, map[string]int{"REJECTED": 4}, w.broker.Phases())

		w = withPolicy(policy.Config{Rules: []policy.RuleConfig{rule("closed", "true")}})
		assert.Contains(t, textOf(w.askAbroad().Meta), "abroad: test refuses the request")
		assert.Empty(t, w.broker.Phases())

		w = withPolicy(policy.Config{Rules: []policy.RuleConfig{rule("small", "cores.min > 2")}})
		assert.Contains(t, textOf(w.askAbroad().Meta), "abroad offers nothing: test: ", "it is judged at the size that it offers")

		w = newAbroad(t)
		assert.Contains(t, textOf(w.askAbroad(func(r *ivoa.ExecutionRequest) {
			r.Costs = []ivoa.CostItem{ivoa.NewFloatCost(ivoa.CostMonetary, 10)}
		}).Meta), "abroad offers nothing: the cost (EUR) would be 12, more than 10")
		w.allocate(allocated(t, accounting.User("alice"), accounting.Hard, "20"))
		w.acceptAbroad()
		set := w.askAbroad()
		assert.Equal(t, ivoa.No, set.Result)
		assert.Contains(t, textOf(set.Meta), "can't pay 12")
	})
}

func TestABrokerIsLeftOutWhereARequestNeedsMoreThanTheAPIHas(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		output := func(r *ivoa.ExecutionRequest) {
			r.Storage = []ivoa.StorageResource{&ivoa.SimpleStorageResource{Component: ivoa.Component{Kind: ivoa.KindSimpleStorage, Meta: &ivoa.Metadata{Name: "out"}}}}
			r.Compute.Mounted().Volumes = []ivoa.VolumeMount{&ivoa.SimpleVolumeMount{Path: "/out", Mode: ivoa.ReadWrite, Resource: "out"}}
		}
		for reason, c := range map[string]struct {
			request *ivoa.ExecutionRequest
			how     offers.Asking
		}{
			"the IVOA API runs only containers":         {request(1), offers.Asking{}},
			"the IVOA API doesn't support priorities":   {request(1, pinnedImage), offers.Asking{Options: submit.Options{Priority: scheduling.Low}}},
			"the IVOA API can't promise that a program": {request(1, pinnedImage), offers.Asking{Options: submit.Options{NoRestart: true}}},
			"files written to /out can't be fetched":    {request(1, pinnedImage, output), offers.Asking{}},
			"the request is for test":                   {request(1, pinnedImage), offers.Asking{Options: submit.Options{Sites: []identity.NodeName{"test"}}}},
		} {
			set, err := w.Sessions.Ask(t.Context(), alice, c.request, nil, c.how)
			require.NoError(t, err)
			assert.Contains(t, textOf(set.Meta), "abroad: not asked: "+reason)
		}
		_, err := w.Sessions.Ask(t.Context(), alice, request(1, pinnedImage), nil, offers.Asking{Forwarded: true})
		require.NoError(t, err)
		assert.Empty(t, w.broker.Phases(), "it has heard of none of them")

		assert.Contains(t, textOf(w.askAbroad(output).Offers[0].Meta), "abroad keeps what is written to /out")
		s := w.acceptAbroad()
		_, err = w.Sessions.Update(t.Context(), alice, id(t, s), &ivoa.StringValueUpdate{Target: ivoa.Target{Path: ivoa.PathDuration}, Value: "PT1H"}, "")
		assert.Equal(t, problem.CodeConflict, codeOf(err))
	})
}

func TestTheRunsOfAnArrayGoToABroker(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		s, err := w.Direct(t.Context(), alice, request(1, pinnedImage, array("1-3")), nil, "", onlyAbroad)
		require.NoError(t, err)
		for range 4 {
			time.Sleep(5 * time.Minute)
			for _, there := range w.broker.Accepted() {
				w.broker.SetPhase(there, "COMPLETED", "")
			}
		}
		assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
		assert.Len(t, w.settled(), 3)
	})
}

func TestAWaitingJobThatOnlyABrokerTakesIsAnArrayOfOne(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		first, err := w.Direct(t.Context(), alice, request(1, pinnedImage), nil, "", onlyAbroad)
		require.NoError(t, err)
		second, err := w.Direct(t.Context(), alice, request(1, pinnedImage, array("", first)), nil, "", onlyAbroad)
		require.NoError(t, err)
		require.True(t, second.Array.Single)
		for ended := range 2 {
			time.Sleep(5 * time.Minute)
			require.Len(t, w.runsOf(alice, second), ended)
			for _, there := range w.broker.Accepted() {
				w.broker.SetPhase(there, "COMPLETED", "")
			}
		}
		time.Sleep(5 * time.Minute)
		assert.Equal(t, ivoa.SessionCompleted, w.session(second).Phase)
		assert.Len(t, w.settled(), 2)
	})
}

func TestACancelWhileTheNodeIsDownReachesItsBrokerLater(t *testing.T) {
	inTime(t, func(t *testing.T) {
		broker := foreigntest.New("https://broker.example.net")
		broker.October = true
		g := newGrid(t, 3, func(o *site.Options) { o.Brokers = clientsOf(broker) })
		a, b := g.sites[0], g.sites[1]
		job := g.submit(a, 1, 600, onlyAbroad, pinnedImage)
		time.Sleep(time.Second)
		broker.SetPhase(broker.Accepted()[0], "AVAILABLE", "")
		time.Sleep(time.Second)
		g.settle()
		g.kill(a)
		time.Sleep(2 * gridTakeover)
		assert.Contains(t, textOf(g.read(b, job).Meta), "it runs at the broker abroad, and only a tracks it there")
		assert.Zero(t, g.started(job), "no site takes it over")
		_, err := b.Sessions.Update(t.Context(), alice, job, ivoa.SetPhase(ivoa.SessionCancelled), "")
		require.NoError(t, err)
		g.revive(a)
		time.Sleep(poll)
		assert.Equal(t, 1, broker.Phases()["CANCELLED"])
		assert.Equal(t, ivoa.SessionCancelled, g.read(a, job).Phase)
		assert.Zero(t, a.Unfinished())
	})
}

func TestPromise4ALimitBindsAtABrokerWithAnotherCurrency(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		w.options.Brokers[0].Currency = "GBP"
		w.allocateIn(accounting.User("alice"), accounting.Hard, "30", "EUR")
		assert.Contains(t, textOf(w.askAbroad().Meta), "there is no exchange rate")
		w.setRate("GBP", "2", "EUR")
		w.runAbroad()
		assert.Contains(t, textOf(w.askAbroad().Meta), "can't pay 24 EUR")
		time.Sleep(time.Hour) // it overruns, and is stopped
		assert.Equal(t, "24", euros(w.budget(accounting.User("alice")).Charged))
		w.settled()
	})
}

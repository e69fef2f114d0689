package node

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/foreign/foreigntest"
	"starling/node/store"
	"starling/scheduling"
)

// newAugust is a world whose broker saves no cancel, and serves no output.
func newAugust(t *testing.T) abroad {
	w := newAbroad(t)
	w.broker.October = false
	return w
}

func (w abroad) stdoutOf(s *ivoa.Session) string {
	stdout, _, err := w.Sessions.OpenOutput(w.t.Context(), alice, id(w.t, s), despatch.RoleStdout)
	require.NoError(w.t, err)
	defer stdout.Close()
	printed, err := io.ReadAll(stdout)
	require.NoError(w.t, err)
	return string(printed)
}

// paid returns the money that all jobs have cost, once they are settled.
func (w abroad) paid() (euros float64) {
	w.t.Helper()
	for _, attempt := range w.settled() {
		for _, charge := range attempt.Charges {
			if charge.Name == accounting.Monetary {
				euros += charge.Value()
			}
		}
	}
	return euros
}

func TestPromise7ACancelIsBelievedOnlyWhenTheBrokerShowsIt(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAugust(t)
		s, there := w.runAbroad()
		_, err := w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		time.Sleep(5 * time.Minute)
		assert.Contains(t, textOf(w.session(s).Meta), "the program may still run there")
		w.crash()
		w.broker.SetPhase(there, "COMPLETED", "")
		time.Sleep(poll)
		assert.Equal(t, ivoa.SessionCancelled, w.session(s).Phase)
		assert.Contains(t, textOf(w.session(s).Meta), "abroad didn't cancel the job, which ended there as COMPLETED")
		assert.NotContains(t, textOf(w.session(s).Meta), "may still run")
		assert.Less(t, w.paid(), 0.21, "the bill stops at the cancel")
	})
}

func TestAnAcceptanceIsBelievedOnlyWhenTheBrokerShowsIt(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAugust(t)
		offer := w.askAbroad().Offers[0]
		w.broker.Break(func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
			broker(out, r)
			for _, there := range w.broker.Accepted() {
				w.broker.SetPhase(there, "OFFERED", "")
			}
		})
		s, err := w.update(alice, offer, ivoa.SessionAccepted)
		require.NoError(t, err)
		time.Sleep(5 * time.Minute)
		assert.Contains(t, textOf(w.session(s).Meta), "abroad hasn't acted on the acceptance")
		assert.Empty(t, w.settled(), "an offer whose rejection is lost isn't followed for ever")
	})
}

func TestEveryPhaseAtABrokerHasATimeLimit(t *testing.T) {
	for phase, c := range map[string]struct{ runs, limit time.Duration }{
		"ACCEPTED":  {0, 2 * time.Hour},
		"WAITING":   {0, 7 * 24 * time.Hour},
		"PREPARING": {0, 2 * time.Hour},
		"RELEASING": {5 * time.Minute, 2 * time.Hour},
	} {
		t.Run(phase, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAugust(t)
				s := w.acceptAbroad()
				time.Sleep(poll)
				there := w.broker.Accepted()[0]
				if c.runs > 0 {
					w.broker.SetPhase(there, "AVAILABLE", "")
					time.Sleep(c.runs)
				}
				w.broker.SetPhase(there, phase, "")
				time.Sleep(poll)
				w.stop()
				time.Sleep(c.limit - time.Minute)
				w.start()
				time.Sleep(poll)
				require.NotEqual(t, ivoa.SessionFailed, w.session(s).Phase)
				time.Sleep(4 * time.Minute)
				require.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
				assert.Contains(t, textOf(w.session(s).Meta), "the job is stuck at abroad: it is still "+phase)
				w.broker.Forget()
				time.Sleep(10 * poll)
				assert.InDelta(t, 12*c.runs.Minutes()/20, w.paid(), 0.2, "only the run is charged")
			})
		})
	}
}

func TestASlowBrokersJobCompletesAndOnlyItsRunIsCharged(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAugust(t)
		s, there := w.runAbroad()
		for _, step := range []struct {
			phase string
			lasts time.Duration
		}{{"RELEASING", poll}, {"WAITING", 3 * time.Hour}, {"PREPARING", time.Hour}, {"AVAILABLE", 5 * time.Minute}, {"RELEASING", time.Hour}, {"COMPLETED", poll}} {
			w.broker.SetPhase(there, step.phase, "")
			time.Sleep(step.lasts)
		}
		assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
		assert.InDelta(t, 3, w.paid(), 0.2)
	})
}

func TestAConnectorThatCannotBeUsedFailsNoFinishedJob(t *testing.T) {
	for location, missing := range map[string]string{
		"http://broker.example.net/sessions/ID/docker/stdout-get": "",
		"http://behind-proxy:8082/sessions/ID/docker/stdout-get":  "",
		"https://logs.example.net/ID":                             "it is not below the broker's URL",
		"https://broker.example.net/logs/ID":                      "it answers 404",
		"":                                                        "it has no connector",
	} {
		t.Run(location, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAbroad(t)
				w.broker.Edit = func(offer foreigntest.Object) {
					offer["connectors"] = foreigntest.Stdout(strings.Replace(location, "ID", offer["meta"].(foreigntest.Object)["uuid"].(string), 1))
				}
				w.broker.Break(func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
					assert.Equal(t, w.broker.URL, r.URL.Scheme+"://"+r.URL.Host)
					broker(out, r)
				})
				s, there := w.runAbroad()
				w.broker.SetPhase(there, "COMPLETED", "two\n")
				time.Sleep(2*time.Minute + 2*poll) // a 404 is believed after two minutes
				require.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
				stdout, _, err := w.Sessions.OpenOutput(t.Context(), alice, id(t, s), despatch.RoleStdout)
				if missing != "" {
					assert.Contains(t, textOf(w.session(s).Meta), missing)
					assert.ErrorContains(t, err, "the broker abroad didn't provide it")
					return
				}
				require.NoError(t, err)
				defer stdout.Close()
				printed, err := io.ReadAll(stdout)
				require.NoError(t, err)
				assert.Equal(t, "one\ntwo\n", string(printed))
			})
		})
	}
}

func TestAJobNamesTheLatestErrorOfItsBroker(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAugust(t)
		s, _ := w.runAbroad()
		w.broker.Break(unavailable)
		time.Sleep(poll)
		w.broker.Break(func(out http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
			out.WriteHeader(http.StatusUnauthorized)
		})
		time.Sleep(poll)
		assert.Contains(t, textOf(w.session(s).Meta), "no token or password that it accepts")
		assert.NotContains(t, textOf(w.session(s).Meta), "Bad Gateway")
	})
}

func TestWhatDiffersAtABrokerIsSaidAtTheAsk(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAugust(t)
		large := w.askAbroad(func(r *ivoa.ExecutionRequest) { r.Compute.(*ivoa.SimpleComputeResource).Cores = ivoa.Exactly(17) })
		assert.Contains(t, textOf(large.Meta), "abroad offers nothing: Minimum cores exceeds available resources")

		withInput := w.askAbroad(func(r *ivoa.ExecutionRequest) {
			data, err := ivoa.DataNamed("https://data.example.org/a.fits")
			require.NoError(t, err)
			data.Base().NeedMeta().Name = "a"
			r.Data = []ivoa.DataResource{data}
			r.Compute.Mounted().Volumes = []ivoa.VolumeMount{&ivoa.SimpleVolumeMount{Path: "/input", Mode: ivoa.ReadOnly, Resource: "a"}}
		})
		require.NotEmpty(t, withInput.Offers, textOf(withInput.Meta))
		assert.Contains(t, textOf(withInput.Offers[0].Meta), "abroad chooses the names of input files")
		assert.NotContains(t, textOf(w.askAbroad().Offers[0].Meta), "input files")
	})
}

func TestTheNodesOwnBookingsExplainNoWaitAtABroker(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAugust(t)
		s, err := w.update(alice, w.askAbroad().Offers[1], ivoa.SessionAccepted)
		require.NoError(t, err)
		stored, err := w.Sessions.SessionOf(id(t, s))
		require.NoError(t, err)
		assert.Empty(t, stored.Waited)
	})
}

func TestALateJobThatRunsBetweenTwoPollsPaysNothingForItsWait(t *testing.T) {
	for _, phase := range []string{"WAITING", "PREPARING"} {
		t.Run(phase, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAugust(t)
				s := w.acceptAbroad()
				time.Sleep(poll)
				there := w.broker.Accepted()[0]
				w.broker.SetPhase(there, phase, "")
				time.Sleep(30 * time.Minute)
				w.broker.SetPhase(there, "COMPLETED", "")
				time.Sleep(poll)
				assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
				assert.Less(t, w.paid(), 0.2)
			})
		})
	}
}

func TestPromise14OutputOutlastsAShortOutageAtTheEndOfAJob(t *testing.T) {
	for _, status := range []int{http.StatusServiceUnavailable, http.StatusUnauthorized, http.StatusNotFound} {
		for _, end := range []ivoa.SessionPhase{ivoa.SessionCompleted, ivoa.SessionCancelled} {
			t.Run(fmt.Sprint(status, " ", end), func(t *testing.T) {
				inTime(t, func(t *testing.T) {
					w := newAbroad(t)
					w.broker.Break(refusesStdout(status))
					s, there := w.runAbroad()
					if end == ivoa.SessionCancelled {
						_, err := w.update(alice, s, end)
						require.NoError(t, err)
					}
					w.broker.SetPhase(there, string(end), "two\n")
					time.Sleep(time.Minute)
					w.broker.Break(nil)
					time.Sleep(poll)
					require.Equal(t, end, w.session(s).Phase)
					assert.Less(t, w.paid(), 0.25, "the outage isn't charged")
					assert.Equal(t, "one\ntwo\n", w.stdoutOf(s))
				})
			})
		}
	}
}

func TestPromise14AConnectorThatVanishesLeavesNoPartOfTheOutputAsTheWhole(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		s, there := w.runAbroad()
		w.broker.Break(func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
			answer := httptest.NewRecorder()
			broker(answer, r)
			_, _ = io.WriteString(out, strings.ReplaceAll(answer.Body.String(), w.broker.URL+"/sessions/"+there+"/docker/stdout-get", ""))
		})
		w.broker.SetPhase(there, "COMPLETED", "two\n")
		time.Sleep(poll)
		assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
	})
}

func TestPromise13AJobThatPreparesDuringAnUpgradeIsNotStuckForItsQueueTime(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAugust(t)
		s := w.acceptAbroad()
		time.Sleep(poll)
		require.NoError(t, w.Sessions.Engine.Do(t.Context(), func(tx *engine.Tx) error {
			tx.Change(tx.Session(id(t, s)), func(s *store.Session) { // older releases kept the offered start
				s.Plan = s.Plan.StartingAt(tx.Now().Add(-3 * scheduling.Hour))
			})
			return nil
		}))
		time.Sleep(poll)
		assert.Equal(t, ivoa.SessionPreparing, w.session(s).Phase)
	})
}

// cutStdout breaks the connection in the middle of a job's stdout.
func cutStdout(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
	if !strings.HasSuffix(r.URL.Path, "stdout-get") {
		broker(out, r)
		return
	}
	out.Header().Set("Content-Length", "8")
	_, _ = io.WriteString(out, "one\nt")
}

func TestABrokenDownloadOfOutputIsAnOutageAndCostsNothingAfterARestart(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		s, there := w.runAbroad()
		w.broker.Break(cutStdout)
		w.broker.SetPhase(there, "COMPLETED", "two\n")
		time.Sleep(time.Minute)
		w.crash()
		w.broker.Break(nil)
		time.Sleep(poll)
		require.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
		assert.Less(t, w.paid(), 0.25)
		assert.Equal(t, "one\ntwo\n", w.stdoutOf(s))
	})
}

func TestALateJobThatRunsDuringARestartPaysNothingForItsWait(t *testing.T) {
	for _, phase := range []string{"ACCEPTED", "WAITING", "PREPARING"} {
		t.Run(phase, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAugust(t)
				s := w.acceptAbroad()
				time.Sleep(poll)
				there := w.broker.Accepted()[0]
				w.broker.SetPhase(there, phase, "")
				time.Sleep(30 * time.Minute)
				w.broker.Break(unavailable)
				w.crash()
				w.broker.SetPhase(there, "COMPLETED", "")
				w.broker.Break(nil)
				time.Sleep(poll)
				assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
				assert.Less(t, w.paid(), 0.2)
			})
		})
	}
}

// servesStdout answers for a job's stdout with a content, whole or by ranges.
func servesStdout(content string, ranges bool) foreigntest.Fault {
	return func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
		switch {
		case !strings.HasSuffix(r.URL.Path, "stdout-get"):
			broker(out, r)
		case ranges:
			http.ServeContent(out, r, "", time.Time{}, strings.NewReader(content))
		default:
			_, _ = io.WriteString(out, content)
		}
	}
}

func TestPromise14TheOutputsOfTwoRunsAtABrokerAreNotSpliced(t *testing.T) {
	first := strings.Repeat("one\n", 3000)
	for name, c := range map[string]struct {
		last string
		ends ivoa.SessionPhase
	}{
		"continued":        {first + "two\n", ivoa.SessionCompleted},
		"alike at its end": {"two\n" + first, ivoa.SessionFailed},
		"longer":           {strings.Repeat("two\n", 4000), ivoa.SessionFailed},
		"shorter":          {"two\n", ivoa.SessionFailed},
	} {
		for how, ranges := range map[string]bool{"whole": false, "by ranges": true} {
			t.Run(name+" "+how, func(t *testing.T) {
				inTime(t, func(t *testing.T) {
					w := newAbroad(t)
					w.broker.Break(servesStdout(first, ranges))
					s, there := w.runAbroad()
					w.broker.SetPhase(there, "WAITING", "")
					time.Sleep(poll)
					w.broker.Break(servesStdout(c.last, ranges))
					w.broker.SetPhase(there, "COMPLETED", "")
					time.Sleep(5 * poll)
					require.Equal(t, c.ends, w.session(s).Phase)
					want := c.last
					if c.ends == ivoa.SessionFailed {
						want = first
						assert.Contains(t, textOf(w.session(s).Meta), "doesn't continue")
					}
					assert.Equal(t, want, w.stdoutOf(s))
				})
			})
		}
	}
}

func TestAJobThatWaitsWhileItsBrokerIsSilentPaysNothingForItsWait(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAugust(t)
		s := w.acceptAbroad()
		time.Sleep(poll)
		w.broker.Break(unavailable)
		time.Sleep(30 * time.Minute)
		w.broker.SetPhase(w.broker.Accepted()[0], "COMPLETED", "")
		w.broker.Break(nil)
		time.Sleep(poll)
		assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
		assert.Less(t, w.paid(), 0.2)
	})
}

func TestAJobOutlastsABrokersOutageThatBeginsAndEndsWithADenial(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAugust(t)
		s, _ := w.runAbroad()
		w.broker.Break(denies)
		time.Sleep(poll)
		w.broker.Break(unavailable)
		time.Sleep(3 * time.Minute)
		w.broker.Break(denies)
		time.Sleep(poll)
		w.broker.Break(nil)
		time.Sleep(poll)
		assert.Equal(t, ivoa.SessionRunning, w.session(s).Phase)
	})
}

func TestPromise14AJobThatIsStoppedAtABrokerSaysThatItsOutputIsIncomplete(t *testing.T) {
	for name, c := range map[string]struct{ before, after string }{
		"cancelled here":           {"AVAILABLE", "AVAILABLE"},
		"cancelled there":          {"AVAILABLE", "CANCELLED"},
		"failed between two polls": {"PREPARING", "FAILED"},
	} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAbroad(t)
				s := w.acceptAbroad()
				time.Sleep(poll)
				there := w.broker.Accepted()[0]
				w.broker.SetPhase(there, c.before, "one\n")
				time.Sleep(poll)
				w.broker.SetPhase(there, c.after, strings.Repeat("row\n", 20000))
				if c.after == "AVAILABLE" {
					_, err := w.update(alice, s, ivoa.SessionCancelled)
					require.NoError(t, err)
				}
				time.Sleep(5 * poll)
				assert.Contains(t, textOf(w.session(s).Meta), "the output of abroad is missing or incomplete")
			})
		})
	}
}

package node

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/foreign/foreigntest"
)

// reportsStart has a broker say when its sessions have started.
func reportsStart(at time.Time) foreigntest.Fault { return reports("started", at) }

func reports(member string, at time.Time) foreigntest.Fault {
	return replaces("{", `{"`+member+`":"`+at.UTC().Format(time.RFC3339)+`",`)
}

// replaces changes the first such text in each answer.
func replaces(text, by string) foreigntest.Fault {
	return func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
		answer := httptest.NewRecorder()
		broker(answer, r)
		_, _ = io.WriteString(out, strings.Replace(answer.Body.String(), text, by, 1))
	}
}

func refusesStdout(status int) foreigntest.Fault {
	return func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
		if strings.HasSuffix(r.URL.Path, "stdout-get") {
			out.WriteHeader(status)
			return
		}
		broker(out, r)
	}
}

func denies(out http.ResponseWriter, r *http.Request, _ http.HandlerFunc) { http.NotFound(out, r) }

func (w abroad) cancelAbroad(s *ivoa.Session) {
	_, err := w.update(alice, s, ivoa.SessionCancelled)
	require.NoError(w.t, err)
}

func TestASecondRunAtABrokerHasItsOwnTimeLimitAndCharge(t *testing.T) {
	for _, between := range []string{"ACCEPTED", "WAITING", "PREPARING", "RELEASING", "unseen"} {
		t.Run(between, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAugust(t)
				s, there := w.runAbroad()
				w.broker.Break(reportsStart(time.Now())) // also during the second run, unless nothing else shows that run
				time.Sleep(19 * time.Minute)
				if between == "unseen" {
					w.broker.Break(reportsStart(time.Now()))
				} else {
					w.broker.SetPhase(there, between, "")
					time.Sleep(time.Hour)
				}
				w.broker.SetPhase(there, "AVAILABLE", "")
				time.Sleep(15 * time.Minute)
				w.broker.SetPhase(there, "RELEASING", "")
				time.Sleep(30 * time.Minute)
				w.broker.SetPhase(there, "COMPLETED", "")
				time.Sleep(poll)
				assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
				assert.InDelta(t, 9, w.paid(), 0.2)
			})
		})
	}
}

func TestAJobThatEndsDuringItsBrokersSilenceIsChargedUntilTheLastAnswer(t *testing.T) {
	for name, meanwhile := range map[string]func(abroad, *ivoa.Session){
		"the node restarts": func(w abroad, _ *ivoa.Session) { w.crash() },
		"the user cancels":  abroad.cancelAbroad,
	} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAbroad(t)
				s, _ := w.runAbroad()
				w.broker.Break(unavailable)
				time.Sleep(30 * time.Minute)
				meanwhile(w, s)
				w.broker.Break(denies)
				time.Sleep(3 * time.Minute)
				assert.Less(t, w.paid(), 0.25)
				assert.Contains(t, textOf(w.session(s).Meta), "is missing or incomplete")
				assert.WithinDuration(t, w.session(s).Started.Time, w.session(s).Ended.Time, time.Minute)
				assert.NotContains(t, textOf(w.session(s).Meta), "It is asked again")
			})
		})
	}
}

func TestTheWaitForABrokersOutputIsFreeAfterAnyEnd(t *testing.T) {
	for _, end := range []string{"FAILED", "CANCELLED", "EXPIRED"} {
		t.Run(end, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAbroad(t)
				s, there := w.runAbroad()
				w.broker.Break(refusesStdout(http.StatusServiceUnavailable))
				w.broker.SetPhase(there, end, "two\n")
				time.Sleep(3 * time.Minute)
				assert.Less(t, w.paid(), 0.25)
				assert.Contains(t, textOf(w.session(s).Meta), "reports that it is "+end)
			})
		})
	}
}

func TestTheNodesDowntimeIsNoAnswerOfABroker(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		s, _ := w.runAbroad()
		w.stop()
		time.Sleep(30 * time.Minute)
		w.broker.Break(func(out http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) { out.WriteHeader(http.StatusGone) })
		w.start()
		time.Sleep(3 * time.Minute)
		require.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
		assert.Less(t, w.paid(), 0.25)
	})
}

func TestABrokersFastClockIsNoSecondRun(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAugust(t)
		_, there := w.runAbroad()
		w.broker.Break(reportsStart(time.Now().Add(3 * time.Minute)))
		time.Sleep(15 * time.Minute)
		w.broker.SetPhase(there, "COMPLETED", "")
		time.Sleep(poll)
		assert.InDelta(t, 9.2, w.paid(), 0.2)
	})
}

func TestAReportedEndHoldsDuringTheWaitForOutput(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(abroad, *ivoa.Session)
		ends      ivoa.SessionPhase
	}{
		"a denial": {func(w abroad, _ *ivoa.Session) { w.broker.Break(denies) }, ivoa.SessionCompleted},
		"silence":  {func(w abroad, _ *ivoa.Session) { w.broker.Break(unavailable) }, ivoa.SessionCompleted},
		"a cancel": {abroad.cancelAbroad, ivoa.SessionCancelled},
	} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAbroad(t)
				w.broker.Break(refusesStdout(http.StatusNotFound)) // a part of the output would fail the job
				s, there := w.runAbroad()
				ended := reports("ended", time.Now())
				w.broker.Break(unavailable)
				w.broker.SetPhase(there, "COMPLETED", "")
				time.Sleep(30 * time.Minute)
				w.broker.Break(func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
					refusesStdout(http.StatusNotFound)(out, r, func(out http.ResponseWriter, r *http.Request) { ended(out, r, broker) })
				})
				time.Sleep(time.Minute)
				c.meanwhile(w, s)
				time.Sleep(3 * time.Hour)
				assert.Equal(t, c.ends, w.session(s).Phase)
				assert.Less(t, w.paid(), 0.25)
			})
		})
	}
}

func TestABrokerMayRefuseAnAcceptanceWithAnyFinalStatus(t *testing.T) {
	for _, status := range []int{http.StatusGone, http.StatusUnprocessableEntity} {
		inTime(t, func(t *testing.T) {
			w := newAbroad(t)
			w.broker.Break(func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
				if r.Method == http.MethodPost && strings.Contains(r.URL.Path, "/sessions/") {
					out.WriteHeader(status)
					return
				}
				broker(out, r)
			})
			s := w.acceptAbroad()
			time.Sleep(poll)
			assert.Contains(t, textOf(w.session(s).Meta), "refused the acceptance")
		})
	}
}

func TestPromise14ASlowDownloadOfABrokersOutputEnds(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, printed := newAbroad(t), strings.Repeat("one\n", 200_000)
		w.broker.BytesPerSecond = 8000
		s, there := w.runAbroad()
		w.broker.Break(servesStdout(printed, false))
		w.broker.SetPhase(there, "COMPLETED", "")
		time.Sleep(10 * time.Minute)
		require.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
		assert.Equal(t, len(printed), len(w.stdoutOf(s)))
	})
}

func TestPollsThatWaitBehindHangingDownloadsCostNothing(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		for range 32 {
			w.acceptAbroad()
		}
		for _, phase := range []string{"AVAILABLE", "COMPLETED"} {
			time.Sleep(2 * time.Minute)
			for _, there := range w.broker.Accepted() {
				w.broker.SetPhase(there, phase, "")
			}
		}
		w.broker.Break(func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
			if strings.HasSuffix(r.URL.Path, "stdout-get") {
				<-r.Context().Done()
			}
			broker(out, r)
		})
		time.Sleep(30 * time.Minute)
		assert.InDelta(t, 1.2, w.paid()/float64(len(w.settled())), 0.2)
	})
}

func TestPromise14AJobThatRanAfterItFailedHereSaysThatItsOutputIsMissing(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		w.broker.Break(func(out http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
			if len(w.broker.Accepted()) > 0 {
				unavailable(out, r, broker)
				return
			}
			broker(out, r)
		})
		s := w.acceptAbroad()
		time.Sleep(3 * time.Hour)
		w.broker.SetPhase(w.broker.Accepted()[0], "COMPLETED", "one\n")
		w.broker.Break(nil)
		time.Sleep(poll)
		assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
		assert.Contains(t, textOf(w.session(s).Meta), "is missing or incomplete")
	})
}

func TestPromise14WhatAProgramPrintsInItsGraceAtABrokerIsCopied(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAbroad(t)
		s, there := w.runAbroad()
		w.broker.Break(replaces("{", `{"stopping":true,`))
		w.cancelAbroad(s)
		time.Sleep(5 * time.Minute)
		w.broker.SetPhase(there, "CANCELLED", "saved\n")
		w.broker.Break(nil)
		time.Sleep(poll)
		assert.Equal(t, "one\nsaved\n", w.stdoutOf(s))
		assert.Less(t, w.paid(), 0.25)
	})
}

func TestABrokersSlowClockMakesNoJobFree(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newAugust(t)
		w.acceptAbroad()
		started := time.Now().Add(-5 * time.Second)
		time.Sleep(poll)
		w.stop()
		time.Sleep(15 * time.Minute)
		w.broker.SetPhase(w.broker.Accepted()[0], "COMPLETED", "")
		w.broker.Break(reportsStart(started))
		w.start()
		time.Sleep(poll)
		assert.InDelta(t, 9.2, w.paid(), 0.2)
	})
}

func TestPromise14AnEndedJobHasAllWarnings(t *testing.T) {
	for _, end := range []ivoa.SessionPhase{ivoa.SessionCompleted, ivoa.SessionCancelled} {
		t.Run(string(end), func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAugust(t)
				s, there := w.runAbroad()
				w.broker.Break(replaces(`"uuid":"`+there, `"messages":[{"level":"WARN","message":"a file was dropped"}],"uuid":"`+there))
				if end == ivoa.SessionCancelled {
					w.cancelAbroad(s)
				}
				w.broker.SetPhase(there, string(end), "")
				time.Sleep(poll)
				assert.Equal(t, end, w.session(s).Phase)
				assert.Regexp(t, "(?s)a file was dropped.*is missing or incomplete", textOf(w.session(s).Meta))
			})
		})
	}
}

// A Starling node shows a job as running after its own outage, until the executor has reported.
func TestABrokerThatReturnsHasTimeToCatchUp(t *testing.T) {
	for name, meanwhile := range map[string]func(abroad){
		"at once":           func(abroad) {},
		"the node restarts": abroad.crash,
		"a second outage":   func(w abroad) { w.outage(3 * time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newAbroad(t)
				s, there := w.runAbroad()
				w.outage(40 * time.Minute)
				time.Sleep(poll)
				meanwhile(w)
				time.Sleep(poll)
				w.broker.Break(reports("chargedUntil", w.session(s).Started.Add(50*time.Second)))
				w.broker.SetPhase(there, "COMPLETED", "")
				time.Sleep(poll)
				assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
				assert.InDelta(t, 0.5, w.paid(), 0.02)
			})
		})
	}
}

func (w abroad) outage(length time.Duration) {
	w.broker.Break(unavailable)
	time.Sleep(length)
	w.broker.Break(nil)
}

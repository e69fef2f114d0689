package node

import (
	"archive/tar"
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/problem"
)

// amountOf is how much of a resource a list has, as people read it.
func amountOf(list []accounting.Quantity, name accounting.Resource) string {
	for _, q := range list {
		if q.Name == name {
			return string(q.Amount.Format(q.Unit)) + " " + string(q.Unit)
		}
	}
	return "none"
}

func detailOf(t *testing.T, err error) (code problem.Code, field, detail string) {
	t.Helper()
	var p *problem.Problem
	require.ErrorAs(t, err, &p)
	return p.Code, p.Field, p.Detail
}

func TestAnHourIsChargedAsAnHour(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.accepted(alice, request(1))
		d := w.takeWork()
		done := completion(d, despatch.Completed)
		done.Resources = []despatch.Resource{{Name: "core-seconds", Amount: "1", Unit: "fortnight"}}
		_, err := w.complete(d, done)
		code, field, detail := detailOf(t, err)
		assert.Equal(t, problem.CodeInvalid, code)
		assert.Equal(t, "/resources/0/unit", field)
		assert.Equal(t, `core-seconds is counted in s, and "fortnight" can't be turned into that: write ms, s, min, h or d`, detail)
		done.Resources = []despatch.Resource{{Name: "core-seconds", Amount: "1", Unit: "h"}}
		entry, err := w.complete(d, done)
		require.NoError(t, err)
		assert.Equal(t, "3600 s", amountOf(entry.Resources, accounting.CoreSeconds))
		assert.Equal(t, "36 EUR", amountOf(entry.Charges, accounting.Monetary))

		corrected, err := w.Record.Correct(context.Background(), operator, accounting.Correct{
			Ref: accounting.Ref(d.HistoryRef), Reason: "half of it", Resources: []accounting.Quantity{{Name: accounting.CoreSeconds, Amount: 30_000_000, Unit: "min"}},
		}, "")
		require.NoError(t, err)
		require.NotNil(t, corrected.Corrected)
		assert.Equal(t, "1800 s", amountOf(corrected.Corrected.Resources, accounting.CoreSeconds))
		assert.Equal(t, "18 EUR", amountOf(corrected.Corrected.Charges, accounting.Monetary))
	})
}

// Promise 7: the bill stops when the cancel is taken, whenever the executor stops and
// whatever it says of the time after.
func TestPromise7TheBillStopsAtTheCancel(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(2, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT1H" }))
		d := w.takeWork()
		_, err := w.report(d, despatch.ActionStarted, "run")
		require.NoError(t, err)
		time.Sleep(20 * time.Second)
		_, err = w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		for range 10 {
			time.Sleep(20 * time.Second)
			_, err = w.report(d, despatch.Heartbeat, "")
			require.NoError(t, err)
		}
		done := completion(d, despatch.Abandoned)
		done.Time, done.Failure = time.Now(), &despatch.Failure{Code: 1, Message: "stopped"}
		done.Resources = []despatch.Resource{
			{Name: "core-seconds", Amount: "440", Unit: "s"}, {Name: "photons", Amount: "1100"}, {Name: "bytes-staged", Amount: "7", Unit: "B"},
		}
		entry, err := w.complete(d, done)
		require.NoError(t, err)
		assert.Equal(t, "40 s", amountOf(entry.Resources, accounting.CoreSeconds))
		assert.Equal(t, 20*time.Second, w.session(s).ChargedUntil.Sub(w.session(s).Started.Time))
		assert.Equal(t, "20 GiB s", amountOf(entry.Resources, accounting.MemoryGiBSeconds), "what the node measures")
		assert.Equal(t, "100 ", amountOf(entry.Resources, "photons"), "a share of what it can't measure")
		assert.Equal(t, "7 B", amountOf(entry.Resources, accounting.BytesStaged))
		assert.Equal(t, "0.4 EUR", amountOf(entry.Charges, accounting.Monetary))
		w.audit()
	})
}

// A report without a fence is a fault of the program; 409 would have it forget its work.
func TestAMissingFenceIsNoLostAttempt(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, _, d := remote(t, time.Hour)
		fence := d.Fence
		d.Fence = 0
		_, reported := w.Dispatch.Report(context.Background(), robot, ref(t, d), despatch.Updates{}, 0)
		_, completed := w.Dispatch.Complete(context.Background(), robot, ref(t, d), completion(d, despatch.Completed))
		_, sent := w.send(robot, d, 0, "output", "a", "x", true)
		for _, err := range []error{reported, completed, sent} {
			code, field, detail := detailOf(t, err)
			assert.Equal(t, problem.CodeInvalid, code)
			assert.Contains(t, field, "fence")
			assert.Equal(t, "fence is missing: send the fence number from the despatch", detail)
		}
		d.Fence = fence + 1
		_, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), completion(d, despatch.Completed))
		assert.Equal(t, problem.CodeConflict, codeOf(err))
	})
}

// Whatever the clock of an executor says, an attempt ends after it has begun, and what it
// did lies between, in its order.
func TestAnExecutorsClockMakesNoImpossibleRecord(t *testing.T) {
	for name, wrong := range map[string]time.Duration{"Behind": -48 * time.Hour, "Ahead": 48 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newWorld(t)
				w.accepted(alice, request(1))
				d := w.takeWork()
				clock := func() time.Time { return time.Now().Add(wrong) }
				for i, u := range []despatch.Update{
					{Type: despatch.ActionStarted, Action: "run"},
					{Type: despatch.LogLine, Action: "run", Message: "half of it"},
					{Type: despatch.ActionCompleted, Action: "run"},
				} {
					time.Sleep(3 * time.Second)
					u.Key, u.Time = string(rune('a'+i)), clock()
					_, err := w.Dispatch.Report(context.Background(), builtIn, ref(t, d), despatch.Updates{Fence: d.Fence, Updates: []despatch.Update{u}}, 0)
					require.NoError(t, err)
				}
				done := completion(d, despatch.Completed)
				done.Time = clock()
				_, err := w.complete(d, done)
				require.NoError(t, err)
				entry, err := w.Record.HistoryEntry(context.Background(), alice, nil, ref(t, d))
				require.NoError(t, err)
				updates, _, err := w.Record.Updates(context.Background(), alice, nil, ref(t, d), "", 10)
				require.NoError(t, err)
				require.Len(t, updates, 3)
				require.Len(t, entry.Actions, 1)
				times := []accounting.Instant{
					entry.Opened, entry.Actions[0].Started, updates[1].Time, entry.Actions[0].Completed, entry.Ended, entry.Updated,
				}
				assert.IsIncreasing(t, append([]accounting.Instant{entry.Opened - 1}, compact(times)...), "%v", times)
				assert.LessOrEqual(t, entry.Started, entry.Ended)
			})
		})
	}
}

// compact leaves out what is the same as the one before.
func compact(times []accounting.Instant) []accounting.Instant {
	var all []accounting.Instant
	for _, at := range times {
		if len(all) == 0 || all[len(all)-1] != at {
			all = append(all, at)
		}
	}
	return all
}

func TestFilesThatWereNeverSentAreSpokenOf(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, _, d := remote(t, time.Hour)
		_, err := w.send(robot, d, d.Fence, "output", "sent", "x", true)
		require.NoError(t, err)
		done := completion(d, despatch.Completed)
		done.Files = []despatch.File{
			{Name: "sent", Bytes: 1, SHA256: sumOf("x")}, {Name: "far", Location: "s3://bucket/far"}, {Name: "forgotten", Bytes: 1, SHA256: sumOf("y")},
		}
		answer, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), done)
		require.NoError(t, err)
		const want = "files that can't be read here, since they have no location and were not sent with this role and checksum before the completion: 1, such as forgotten"
		assert.Equal(t, []string{want}, answer.Messages)
		assert.Equal(t, accounting.Completed, answer.Phase)
		again, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), done)
		require.NoError(t, err)
		assert.True(t, again.Duplicate)
		entry, err := w.Record.HistoryEntry(context.Background(), alice, nil, ref(t, d))
		require.NoError(t, err)
		require.Len(t, entry.Notes, 1)
		assert.Equal(t, want, entry.Notes[0].Text)
	})
}

// An executor's author may not know that the checksum can be sent with the file: the completion has it.
func TestAFileIsWholeByTheChecksumOfTheCompletion(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := remote(t, time.Hour)
		for name, text := range map[string]string{"good": "all of it", "broken": "some of yt"} {
			_, err := w.send(robot, d, d.Fence, "output", name, text, false)
			require.NoError(t, err)
		}
		done := completion(d, despatch.Completed)
		done.Files = []despatch.File{{Name: "good", Bytes: 9, SHA256: sumOf("all of it")}, {Name: "broken", Bytes: 10, SHA256: sumOf("some of it")}}
		answer, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), done)
		require.NoError(t, err)
		require.Len(t, answer.Messages, 1)
		assert.Contains(t, answer.Messages[0], ": 1, such as broken")
		content, _, err := w.Sessions.OpenFile(context.Background(), alice, id(t, s), "good")
		assert.Equal(t, "all of it", contentOf(t, content, err))
	})
}

func TestMisspeltKindsDontRegisterUnnoticed(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		register := func(kinds ...string) (despatch.Registered, error) {
			answer, _, err := w.Dispatch.Register(context.Background(), robot, despatch.Registration{Name: "r", Kinds: kinds, Capacity: despatch.Capacity{Cores: 1}})
			return answer, err
		}
		const told = `there is no kind "urn:starling:executable:proces-1.0"; did you mean urn:starling:executable:process-1.0?`
		_, err := register("urn:starling:executable:proces-1.0")
		_, field, detail := detailOf(t, err)
		assert.Equal(t, "/kinds/0", field)
		assert.Equal(t, told, detail)
		_, err = register("URN:Starling:Executable:Process-1.0")
		assert.ErrorContains(t, err, "did you mean urn:starling:executable:process-1.0?")
		_, err = register("Process")
		assert.ErrorContains(t, err, "did you mean urn:starling:executable:process-1.0?")
		answer, err := register(ivoa.KindSequence, "urn:starling:executable:proces-1.0")
		require.NoError(t, err, "it has worked with the other")
		assert.Equal(t, []string{told}, answer.Messages)
		answer, err = register("urn:lab:executable:process-1.0", "urn:starling:executable:imaging-1.0")
		require.NoError(t, err, "kinds of a site's own")
		assert.Empty(t, answer.Messages)
		assert.Equal(t, despatch.Protocol, answer.Protocol)
	})
}

func TestACapacityWithoutCoresIsTold(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		answer, _, err := w.Dispatch.Register(context.Background(), robot, despatch.Registration{
			Name: "r", Kinds: []string{ivoa.KindSequence}, Capacity: despatch.Capacity{Memory: 4, Storage: 10},
		})
		require.NoError(t, err)
		assert.Equal(t, []string{"this executor will get no work that needs cores, since its capacity has none: register how many cores it has"}, answer.Messages)
	})
}

func TestAnUpdateOfNoTypeSaysWhichThereAre(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.accepted(alice, request(1))
		_, err := w.report(w.takeWork(), "action-startet", "run")
		_, field, detail := detailOf(t, err)
		assert.Equal(t, "/updates/0/type", field)
		assert.Contains(t, detail, `"action-startet" is not a valid update type: use one of action-started, action-completed, `)
		assert.Contains(t, detail, "; did you mean action-started?")
	})
}

func TestAPollSaysWhatAnExecutorHolds(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		kept, lost := w.accepted(alice, request(1)), w.accepted(alice, request(1))
		a, b := w.takeWork(), w.takeWork()
		hold := func(refs ...string) []string {
			unwanted, err := w.Dispatch.Hold(context.Background(), builtIn, w.executor, refs)
			require.NoError(t, err)
			return unwanted
		}
		assert.Empty(t, hold(a.HistoryRef, b.HistoryRef))
		assert.Empty(t, hold(a.HistoryRef))
		again := w.takeWork()
		assert.Equal(t, lost.UUID(), again.Session.UUID, "what it has lost is done again at once")
		assert.Equal(t, 2, again.Attempt)
		_, err := w.update(alice, kept, ivoa.SessionCancelled)
		require.NoError(t, err)
		synctest.Wait()
		assert.Equal(t, []string{a.HistoryRef, b.HistoryRef, "x"}, hold(a.HistoryRef, again.HistoryRef, b.HistoryRef, "x"))
		_, err = w.Dispatch.Hold(context.Background(), thief, w.executor, nil)
		assert.Equal(t, problem.CodeNotFound, codeOf(err), "promise 8")
	})
}

// One of a name that tells it apart loses at once what it doesn't have; without, another of the
// same name may have it, which has half a lease to report.
func TestWhatAnExecutorSaysItHasLostIsDoneAgain(t *testing.T) {
	for instance, c := range map[string]struct {
		after time.Duration
		why   string
	}{
		"a": {0, "the executor doesn't have it; it was restarted, or the despatch never reached it"},
		"":  {30 * time.Second, "its executor no longer has it, and no other executor has reported on it"},
	} {
		t.Run("instance "+instance, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := onlyLent(t)
				e := w.lend(func(r *despatch.Registration) { r.Instance, r.LeaseSeconds = instance, 60 })
				s := w.accepted(alice, request(1))
				d, _ := w.poll(e)
				require.NotNil(t, d)
				told, _ := w.explained(s)
				assert.Equal(t, "it did not wait for a machine; its executor hasn't reported yet that it started", told.Summary)
				lost := time.Now()
				var again *despatch.Despatch
				for again == nil && time.Since(lost) < time.Hour {
					_, err := w.Dispatch.Hold(context.Background(), robot, e, nil)
					require.NoError(t, err)
					if again, _ = w.poll(e); again == nil {
						time.Sleep(time.Second)
					}
				}
				require.NotNil(t, again)
				assert.InDelta(t, c.after, time.Since(lost), float64(time.Second)) // between two looks
				assert.Contains(t, w.texts(s)[0], "attempt 1 is lost: "+c.why+"; next try at ")
				_, chapters := w.explained(s)
				if c.after > 0 { // one that took no time has no chapter
					assert.Contains(t, chapters[2], "it was STALLED at "+ivoa.FormatInstant(lost.Add(c.after))+": "+c.why)
				}
			})
		})
	}
}

func TestAnOrderToStopSaysUntilWhenToSave(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT1H" }))
		d := w.takeWork()
		_, err := w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		answer, err := w.report(d, despatch.Heartbeat, "")
		require.NoError(t, err)
		require.NotNil(t, answer.Stop)
		assert.Equal(t, time.Minute, time.Until(answer.Stop.Deadline).Round(time.Second))
	})
}

// Promise 7: an executor that lives and never says that it has stopped doesn't hold what was
// booked for ever.
func TestPromise7AnExecutorThatDoesNotStopIsLost(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "P1D" }))
		d := w.takeWork()
		_, err := w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		began := time.Now()
		for err == nil {
			require.Less(t, time.Since(began), time.Hour)
			_, err = w.report(d, despatch.Heartbeat, "")
			time.Sleep(10 * time.Second)
		}
		assert.Equal(t, problem.CodeConflict, codeOf(err))
		assert.Greater(t, time.Since(began), 10*time.Minute)
		assert.Equal(t, ivoa.SessionCancelled, w.session(s).Phase)
	})
}

// Executors space the process ids of jobs by it.
func TestDespatchesHaveConsecutiveSerials(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.accepted(alice, request(1))
		w.accepted(alice, request(1))
		first := w.takeWork().Serial
		assert.Equal(t, first+1, w.takeWork().Serial)
	})
}

func TestManyFilesComeInOneArchive(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := remote(t, time.Hour)
		send := func(headers ...tar.Header) (despatch.Received, error) {
			var body bytes.Buffer
			archive := tar.NewWriter(&body)
			for _, h := range headers {
				h.Mode = 0o600
				require.NoError(t, archive.WriteHeader(&h))
				_, err := archive.Write(bytes.Repeat([]byte("x"), int(h.Size)))
				require.NoError(t, err)
			}
			require.NoError(t, archive.Close())
			return w.Dispatch.Receive(context.Background(), robot, ref(t, d), d.Fence, despatch.Piece{Archive: true}, &body)
		}
		received, err := send(tar.Header{Name: "./a/", Typeflag: tar.TypeDir}, tar.Header{Name: "./a/1.fits", Size: 3}, tar.Header{Name: "2.fits", Size: 1})
		require.NoError(t, err)
		assert.Equal(t, despatch.Received{Bytes: 4, Files: 2}, received)

		many := make([]tar.Header, despatch.MaxArchived+1)
		for i := range many {
			many[i].Name = "again" // each new one would be synced to disk
		}
		for want, headers := range map[string][]tar.Header{
			"write it without ..": {{Name: "../x", Size: 1}},
			"archives hold only plain files and directories, and no links": {{Name: "x", Typeflag: tar.TypeSymlink, Linkname: "/etc/passwd"}},
			"files of more than 1048576 bytes must be sent separately":     {{Name: "x", Size: despatch.MaxArchivedFile + 1}},
			"the archive has more than 1000 files":                         many,
		} {
			_, err := send(headers...)
			_, _, detail := detailOf(t, err)
			assert.Contains(t, detail, want)
		}
		_, err = w.Dispatch.Receive(context.Background(), robot, ref(t, d), d.Fence, despatch.Piece{Archive: true}, strings.NewReader("no archive, whatever it is"))
		_, _, detail := detailOf(t, err)
		assert.Contains(t, detail, "the body is not a tar archive")

		done := completion(d, despatch.Completed)
		done.Files = []despatch.File{{Name: "a/1.fits", Bytes: 3, SHA256: sumOf("xxx")}}
		answer, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), done)
		require.NoError(t, err)
		assert.Empty(t, answer.Messages)
		content, _, err := w.Sessions.OpenFile(context.Background(), alice, id(t, s), "a/1.fits")
		assert.Equal(t, "xxx", contentOf(t, content, err))
	})
}

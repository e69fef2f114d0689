package explain

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
	"starling/scheduling"
)

const noon scheduling.Instant = 1_795_000_000_000

// at is so many seconds after noon.
func at(seconds scheduling.Span) scheduling.Instant { return noon.Add(1000 * seconds) }

// session went through phases at times, in seconds.
func session(steps ...any) *store.Session {
	s := &store.Session{ID: identity.UUID{1}, Carried: store.Carried{Created: noon}, Owners: accounting.Owners{User: accounting.Party{ID: "alice"}}}
	for i := 0; i < len(steps); i += 2 {
		step := store.Step{Seq: uint64(i + 1), At: at(scheduling.Span(steps[i].(int)))}
		switch what := steps[i+1].(type) {
		case ivoa.SessionPhase:
			step.Phase, s.Phase, s.Modified = what, what, step.At
		case string:
			step.Message = what
		}
		s.Trail = append(s.Trail, step)
	}
	return s
}

func attempt(number int, opened, ended scheduling.Span, phase accounting.Phase) accounting.HistoryEntry {
	a := accounting.HistoryEntry{Attempt: number, Node: "kth", ExecutorName: "lab-7", Phase: phase, Opened: accounting.Instant(at(opened))}
	switch {
	case phase == accounting.Stalled:
		a.Stalled = accounting.Instant(at(ended))
	case phase.Terminal():
		a.Updated = accounting.Instant(at(ended))
	}
	return a
}

// tell tells it to somebody who reads, as "PHASE seconds: reason; reason".
func tell(m Material) (lines []string) {
	m.Node = "kth"
	for _, c := range Tell(m).Chapters {
		var reasons []string
		for _, r := range c.Reasons {
			reasons = append(reasons, r.Text)
		}
		lines = append(lines, strings.TrimSuffix(c.Phase+" "+span(c.Seconds)+": "+strings.Join(reasons, "; "), ": "))
	}
	return lines
}

const (
	offered   = ivoa.SessionOffered
	accepted  = ivoa.SessionAccepted
	waiting   = ivoa.SessionWaiting
	preparing = ivoa.SessionPreparing
	available = ivoa.SessionAvailable
	running   = ivoa.SessionRunning
	releasing = ivoa.SessionReleasing
	completed = ivoa.SessionCompleted
	failed    = ivoa.SessionFailed
	cancelled = ivoa.SessionCancelled
)

// Each reason for which a session begins no earlier has its words.
func TestWhyItBeganNoEarlier(t *testing.T) {
	start := instant(at(100))
	for _, c := range []struct {
		wait store.Wait
		want string
	}{
		{store.Wait{Until: at(100), Cause: store.Wanted}, "its start was booked for " + start + ": the request or the offered price allows no earlier start"},
		{store.Wait{Until: at(100), Cause: store.Brought}, "its start was booked for " + start + ": its data have to be copied to the site first"},
		{store.Wait{Until: at(100), Cause: store.Chosen}, "its start was booked for " + start + ": the accepted offer starts later, at a lower price or with more resources"},
		{store.Wait{Until: at(100), Cause: store.Closed}, "its start was booked for " + start + ": its executor is closed until then"},
		{store.Wait{Until: at(100), Cause: store.Taken, Lacks: []string{"cores"}, Others: 1}, "its start was booked for " + start + ": another job or open offer was ahead of it, and had the cores"},
		{store.Wait{Until: at(100), Cause: store.Taken, Lacks: []string{"cores", "memory", "gpus"}, Others: 12}, "its start was booked for " + start + ": 12 jobs and open offers were ahead of it, and had the cores, memory and gpus"},
		{store.Wait{Until: at(100), Cause: store.Taken, Lacks: []string{"gpus"}, Others: 1000, More: true}, "its start was booked for " + start + ": more than 1000 jobs and open offers were ahead of it, and had the gpus"},
		{store.Wait{Until: at(100), Cause: store.Taken, Lacks: []string{"gpus"}}, "its start was booked for " + start + ": until then the site was short of gpus"},
		{store.Wait{Until: at(100), Cause: store.Offered}, "its start was booked for " + start + ": nothing earlier was free when it was offered"},
		{store.Wait{Until: at(100), Cause: store.Gave}, "its start moved to " + start + ": a job ahead of it was delayed"},
		{store.Wait{Until: at(100), Cause: store.Moved}, "its start moved to " + start},
	} {
		s := session(0, offered, 1, accepted, 1, waiting, 100, running, 160, releasing, 161, completed)
		c.wait.At, c.wait.From = at(1), at(1)
		s.Waits(c.wait)
		m := Material{Now: at(1000), Session: s, Attempts: []accounting.HistoryEntry{attempt(1, 100, 161, accounting.Completed)}}
		assert.Contains(t, tell(m), "WAITING 1m39s: "+c.want)
		told := Tell(m)
		assert.Equal(t, "it waited 1m39s: "+c.want, told.Summary)
		assert.InDelta(t, 99, told.WaitedSeconds, 0)
	}
}

func TestWhyItWasLate(t *testing.T) {
	for cause, want := range map[store.Cause]string{
		store.Nobody:  "for 1m30s no executor that can run it asked for work",
		store.Crowded: "the job before it took 1m30s longer",
		store.Unpaid:  "reserving its funds took 1m30s",
	} {
		s := session(0, offered, 1, accepted, 100, running, 160, completed)
		s.Waits(store.Wait{At: at(100), From: at(10), Until: at(100), Cause: cause})
		assert.Contains(t, tell(Material{Now: at(1000), Session: s, Attempts: []accounting.HistoryEntry{attempt(1, 100, 160, accounting.Completed)}}),
			"WAITING 1m39s: it was due at "+instant(at(10))+", and "+want)
	}
}

func TestWhatItWaitsForNow(t *testing.T) {
	due := "it has been due since " + instant(at(10)) + "; "
	for want, p := range map[string]Present{
		due + "3 executors can run it, but none has asked for work":                           {Able: 3},
		due + "its executors take no work at present":                                         {Able: 1, Closed: true},
		due + "no executor that can run it is connected; 2 are out of contact":                {Away: 2},
		due + "no executor that can run it is connected; 1 is out of contact; 4 can't run it": {Away: 1, Unable: 4},
	} {
		s := session(0, offered, 1, accepted, 1, waiting)
		s.Plan.Start = at(10)
		assert.Equal(t, "WAITING 59s: "+want, tell(Material{Now: at(60), Session: s, Present: &p})[1])
	}
	s := session(0, offered, 1, accepted, 1, waiting)
	s.Plan.Start, s.Plan.Preparing = at(100), 20_000
	assert.Equal(t, "WAITING 59s: it is expected to start at "+instant(at(120))+", in 1m", tell(Material{Now: at(60), Session: s, Present: &Present{Able: 1}})[1])
	s.Times.Unpaid = true
	assert.Equal(t, "WAITING 59s: it waits for funds for its next run", tell(Material{Now: at(60), Session: s, Present: &Present{}})[1])
}

// From offer to charge, with data on the way.
func TestTheWholeStory(t *testing.T) {
	s := session(0, offered, 5, accepted, 5, waiting, 31, preparing, 71, available, 72, running, 100, releasing, 101, completed)
	s.Messages = []ivoa.Message{ivoa.NewMessage(noon.Time(), ivoa.LevelInfo, "urn:starling:message:offer", "kth: earliest start here")}
	s.Staging = []store.Staging{{Source: "UKSRC_RAL", Bytes: 40 << 30}, {}}
	set := &store.OfferSet{Messages: []ivoa.Message{ivoa.NewMessage(noon.Time(), ivoa.LevelInfo, "urn:starling:message:not-asked", "jpsrc: not asked: it is too small")}}
	a := attempt(1, 30, 101, accounting.Completed)
	a.Actions = []accounting.Action{
		{ID: "stage-1", Started: accounting.Instant(at(31)), Completed: accounting.Instant(at(71))}, {ID: "stage-2", Started: accounting.Instant(at(71))}, {ID: "run"},
	}
	a.Files = []accounting.File{{Name: "a", Bytes: 1 << 20}, {Name: "b", Bytes: 1 << 20}}
	price, err := accounting.NewQuantity(accounting.Monetary, "0.25", "EUR")
	require.NoError(t, err)
	held, err := accounting.NewQuantity(accounting.Monetary, "2", "EUR")
	require.NoError(t, err)
	a.Charges, a.Estimate = []accounting.Quantity{price}, []accounting.Quantity{held}
	assert.Equal(t, []string{
		"OFFERED 5s: submitted by alice at this site; kth: earliest start here; jpsrc: not asked: it is too small",
		"WAITING 25s",
		"DESPATCHED 1s: attempt 1 started at kth (executor: lab-7)",
		"PREPARING 40s: copied input 1 from UKSRC_RAL in 40s: 40 GiB, 1 GiB/s; input 2 from an unknown place isn't here yet",
		"AVAILABLE 1s",
		"RUNNING 28s",
		"RELEASING 1s: files kept: 2 (2 MiB)",
		"COMPLETED 0s: attempt 1 is charged 0.25 EUR; 2 EUR had been held",
	}, tell(Material{Now: at(1000), Session: s, Set: set, Attempts: []accounting.HistoryEntry{a}}))
}

// Who waits for data isn't told that the session began at once.
func TestDataThatAreOnTheirWayAreSummedUp(t *testing.T) {
	s := session(0, offered, 1, accepted, 1, waiting, 1, preparing)
	assert.Equal(t, "it has been waiting for its data for 1m39s", Tell(Material{Now: at(100), Session: s}).Summary)
	s = session(0, offered, 1, accepted, 1, waiting, 1, preparing, 41, running)
	assert.Equal(t, "it did not wait for a machine; its data took 40s", Tell(Material{Now: at(100), Session: s}).Summary)
}

// That it started at once is said only where it has.
func TestWhatDidNotWaitForAMachineIsSummedUp(t *testing.T) {
	lost, fresh := attempt(1, 1, 31, accounting.Stalled), attempt(2, 31, 90, accounting.Completed)
	for want, m := range map[string]Material{
		"it did not wait: it started within a second": {
			Session: session(0, offered, 1, accepted, 1, waiting, 1, running), Attempts: []accounting.HistoryEntry{attempt(1, 1, 0, accounting.Despatched)},
		},
		"it did not wait for a machine; its executor hasn't reported yet that it started": {
			Session: session(0, offered, 1, accepted, 1, waiting), Attempts: []accounting.HistoryEntry{attempt(1, 1, 0, accounting.Despatched)},
		},
		"it did not wait for a machine; it started after 31s": {
			Session: session(0, offered, 1, accepted, 1, waiting, 32, running, 90, completed), Attempts: []accounting.HistoryEntry{lost, fresh},
		},
		"it waited for less than a second": {Session: session(0, offered, 1, accepted, 1, waiting, 1, cancelled)},
	} {
		m.Now = at(100)
		assert.Equal(t, want, Tell(m).Summary)
	}
}

// An attempt whose executor was lost is followed by another; what the session's trail
// says of it stands where it happened.
func TestAnAttemptThatCameToNothing(t *testing.T) {
	s := session(0, offered, 1, accepted, 1, waiting, 11, running, 60, waiting, 60, "attempt 1 is lost: it kept silent; next try at 12:01", 91, running, 120, completed)
	assert.Equal(t, []string{
		"OFFERED 1s: submitted by alice at this site",
		"WAITING 9s",
		"DESPATCHED 1s: attempt 1 started at kth (executor: lab-7); it was STALLED at " + instant(at(60)) + ": the lease was lost",
		"RUNNING 49s",
		"WAITING 30s: kth was down from " + instant(at(70)) + " to " + instant(at(80)) + "; attempt 1 is lost: it kept silent; next try at 12:01",
		"DESPATCHED 1s: attempt 2 started at kth (executor: lab-7)",
		"RUNNING 29s",
		"COMPLETED 0s",
	}, tell(Material{
		Now: at(1000), Session: s, Outages: []store.Outage{{From: at(70), Until: at(80)}, {From: at(130), Until: at(140)}},
		Attempts: []accounting.HistoryEntry{attempt(1, 10, 60, accounting.Stalled), attempt(2, 90, 120, accounting.Completed)},
	}))
}

// One that stalled before it reported anything falls into the waiting.
func TestADespatchOfWhichNothingWasHeard(t *testing.T) {
	s := session(0, offered, 1, accepted, 1, waiting, 60, "attempt 1 is lost", 90, failed)
	assert.Equal(t, []string{"OFFERED 1s: submitted by alice at this site", "WAITING 9s",
		"DESPATCHED 50s: attempt 1 started at kth (executor: lab-7); it was STALLED at " + instant(at(60)) + ": the lease was lost",
		"WAITING 30s: attempt 1 is lost", "FAILED 0s",
	}, tell(Material{Now: at(1000), Session: s, Attempts: []accounting.HistoryEntry{attempt(1, 10, 60, accounting.Stalled)}}))
}

func TestWhatNeverRan(t *testing.T) {
	for _, phase := range []ivoa.SessionPhase{ivoa.SessionRejected, ivoa.SessionExpired} {
		told := Tell(Material{Now: at(1000), Session: session(0, offered, 20, phase)})
		assert.Equal(t, "it was never accepted", told.Summary)
		assert.Equal(t, string(phase), told.Phase)
		assert.Zero(t, told.WaitedSeconds)
	}
	s := session(0, offered, 1, accepted, 31, cancelled)
	s.Messages = []ivoa.Message{ivoa.NewMessage(at(31).Time(), ivoa.LevelInfo, "k", "cancelled by alice")}
	assert.Equal(t, []string{"OFFERED 1s: submitted by alice at this site", "WAITING 30s", "CANCELLED 0s: cancelled by alice"}, tell(Material{Now: at(1000), Session: s}))
	assert.Equal(t, "it waited 30s; the reason is not on record", Tell(Material{Now: at(1000), Session: s}).Summary)
}

// Of a session that isn't kept the record of its attempts tells, and it is said what
// that doesn't know.
func TestASessionThatIsNotKept(t *testing.T) {
	lost := attempt(1, 10, 60, accounting.Stalled)
	last := attempt(2, 90, 120, accounting.Failed)
	last.Started = accounting.Instant(at(92))
	last.Failure = &accounting.Failure{Code: 660, Message: "cloud"}
	m := Material{Now: at(1000), Attempts: []accounting.HistoryEntry{lost, last}}
	assert.Equal(t, []string{
		"DESPATCHED 50s: attempt 1 started at kth (executor: lab-7); it was STALLED at " + instant(at(60)) + ": the lease was lost",
		"WAITING 30s",
		"DESPATCHED 2s: attempt 2 started at kth (executor: lab-7)",
		"RUNNING 28s",
		"FAILED 0s: attempt 2: cloud (code 660)",
	}, tell(m))
	m.Node = "kth"
	told := Tell(m)
	require.Len(t, told.Unknown, 1)
	assert.Contains(t, told.Unknown[0].Text, "kth no longer has the job")
	assert.Equal(t, "FAILED", told.Phase)
}

// An offer that another node asked for says where its rank is to be found.
func TestAnOfferForAnotherNode(t *testing.T) {
	set := &store.OfferSet{For: store.For{Node: "jodrell", Set: identity.UUID{7}}}
	assert.Contains(t, tell(Material{Now: at(9), Session: session(0, offered), Set: set})[0],
		"submitted by alice at jodrell; offer set "+identity.UUID{7}.String()+" compares this offer with those of other sites")
}

// What is kept of one session is bounded, and the first and the last of it stay.
func TestWhatIsKeptIsBounded(t *testing.T) {
	s := new(store.Session)
	for n := range 1000 {
		s.Waits(store.Wait{At: scheduling.Instant(n + 1)})
	}
	require.Len(t, s.Waited, 64)
	assert.EqualValues(t, 1, s.Waited[0].At)
	assert.EqualValues(t, 1000, s.Waited[63].At)
	assert.True(t, slices.IsSortedFunc(s.Waited, func(a, b store.Wait) int { return int(a.At.Sub(b.At)) }))
}

func TestNoExecutorHasMeasuredARunAtAnotherBroker(t *testing.T) {
	a := attempt(1, 2, 61, accounting.Completed)
	a.ExecutorName, a.Started, a.Ended = "broker:abroad", accounting.Instant(at(9)), accounting.Instant(at(61))
	s := session(0, ivoa.SessionOffered, 1, ivoa.SessionAccepted, 1, ivoa.SessionWaiting, 3, ivoa.SessionPreparing, 9, ivoa.SessionRunning, 61, ivoa.SessionCompleted)
	told := strings.Join(tell(Material{Now: at(99), Session: s, Attempts: []accounting.HistoryEntry{a}}), "\n")
	assert.Contains(t, told, "broker:abroad")
	assert.NotContains(t, told, "as measured")
}

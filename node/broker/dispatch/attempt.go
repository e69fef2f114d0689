package dispatch

import (
	"crypto/sha256"
	"encoding/binary"
	"sync/atomic"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// Bounds of one attempt.
const (
	MaxUpdates = 100_000 // by which it is known what came before
	MaxFiles   = despatch.MaxListed
)

// Attempt is an attempt in progress: what must be known of it between reports.
// It is not on disk: a restarted broker gives every attempt a fresh lease.
type Attempt struct {
	svc      *Service
	Ref      identity.UUID
	Session  identity.UUID
	Executor identity.UUID
	Fence    uint64
	Span     scheduling.Span      // how long its lease is
	Lease    scheduling.Instant   // when it ends without another report
	Grace    scheduling.Instant   // before this it isn't stopped for having used up its time
	disowned bool                 // since its last report, its executor has said that it doesn't have it
	saving   scheduling.Instant   // when it first sent a file after its work had ended; 0: it has not
	Overrun  bool                 // its booking is extended from moment to moment
	takes    scheduling.Resources // of each of its pools
	warned   bool                 // its user was told that its time is nearly up
	Seen     map[uint64]struct{}  // digests of the keys of updates
	Files    map[uint64]struct{}  // digests of what tells files apart
	Staging  Begun                // the data that are being staged
	heardOf  scheduling.Instant   // when it last reported more than that it lives
	arrived  atomic.Int64         // bytes of its results that were stored; counted outside transactions
	setUp    scheduling.Instant   // when it first reported on a program that hadn't started; 0: it has not
	Stop     *despatch.Stop
	Stopped  chan struct{} // closed when stop is set, or the attempt has ended
	longer   chan struct{} // closed, and replaced, when it is given more time or a shell is wanted
	Waiting  int           // reports that are being held back

	clock        executorClock
	lastReported scheduling.Instant // the time of its latest update
	firstHeard   scheduling.Instant // when its first update arrived
	timeUp       scheduling.Instant // when it was told to stop for its time limit; 0: not since the node started

	proposal *proposal // the latest time limit that its executor was asked about

	shells []*PendingShell
	trying []*booking.Executor // the sick ones whose trial it is

	inputObstacle  verdict.Verdict // why a file that it has asked for can only come later
	membersStopped bool

	overflowed bool            // it has listed more than MaxFiles
	results    *store.Results  // of its completion
	listed     []despatch.File // likewise
	stalled    bool            // its user was told that its files lack room
	unsent     string          // why its results can't reach the node, by its last report
	funds      billing.Funds   // set with a completion after which another attempt may follow
	usage      *despatch.Usage // as last reported; never changed in place

	// Of a session on the machines of several executors (gang.go).
	members []*member // those that haven't ended
	hosts   []string
	key     identity.Secret
}

// NewAttempt is the attempt that a session is under, with a fresh lease.
func (svc *Service) NewAttempt(s *store.Session, now scheduling.Instant, span scheduling.Span) *Attempt {
	return &Attempt{
		svc: svc,
		Ref: s.Attempt.Ref, Session: s.ID, Executor: s.Attempt.Executor, Fence: s.Attempt.Fence,
		Span: span, Lease: now.Add(span), clock: newExecutorClock(now),
		Seen: map[uint64]struct{}{}, Files: map[uint64]struct{}{}, Stopped: make(chan struct{}), longer: make(chan struct{}),
	}
}

// Kept is what is kept of an attempt when it has ended.
func (a *Attempt) Kept(e *booking.Executor, s *store.Session) store.AttemptRef {
	return store.AttemptRef{Session: a.Session, Executor: a.Executor, Owner: e.Owner, BuiltIn: e.BuiltIn, Shared: s.Attempt.Shared, Fence: a.Fence}
}

// Keep counts files in that are new, and returns those that are to be stored;
// what is beyond MaxFiles is not kept, and fails the attempt.
func (a *Attempt) Keep(files []despatch.File) []despatch.File {
	kept := files[:0:0]
	for _, f := range files {
		digest := DigestOf(store.FileKey(f))
		if _, known := a.Files[digest]; !known && len(a.Files) >= MaxFiles {
			a.overflowed = true
			continue
		}
		a.Files[digest] = struct{}{}
		kept = append(kept, f)
	}
	return kept
}

// Renew gives an attempt another lease, and says until when.
func (a *Attempt) Renew(now scheduling.Instant) despatch.Lease {
	a.Lease, a.disowned = now.Add(a.Span), false
	return despatch.Lease{Seconds: int(a.Span / scheduling.Second), Expires: a.Lease.Time()}
}

// Order tells the executor to stop, once.
func (a *Attempt) Order(tx *engine.Tx, stop despatch.Stop) {
	if a.Stop == nil {
		a.Stop = &stop
		a.letGo()
		a.stopMembers(stop)
		a.watchStop(tx, scheduling.InstantOf(stop.Deadline))
	}
}

// mostStopping is how long programs that are told to stop may go on where they are booked
// for longer. All have the grace of the configuration.
const mostStopping = scheduling.Minute

// StopBy is until when the program of a session that is told to stop now may go on.
func (a *Attempt) StopBy(s *store.Session) time.Time {
	now, grace := a.svc.Now(), scheduling.SpanOf(a.svc.Sessions.Grace)
	return max(now.Add(grace), min(s.Plan.End, now.Add(mostStopping))).Time()
}

// letGo answers the reports that are held back.
func (a *Attempt) letGo() {
	select {
	case <-a.Stopped:
	default:
		close(a.Stopped)
	}
}

// DigestOf shortens an update's key. That two keys of one attempt share a
// digest is as unlikely as one in 2⁶⁴ for each pair.
func DigestOf(key string) uint64 {
	sum := sha256.Sum256([]byte(key))
	return binary.BigEndian.Uint64(sum[:8])
}

// maxSaving is how long an attempt may send files after its work has ended.
// Meanwhile its session's time may be over: what was done within
// it is not lost for a slow line.
const maxSaving = scheduling.Hour

// letSave gives an attempt whose work has ended time to send what came out.
func (a *Attempt) letSave(now scheduling.Instant) {
	if a.saving == 0 {
		a.saving = now
	}
	a.Grace = max(a.Grace, min(now.Add(a.Span), a.saving.Add(maxSaving)))
}

// sift tells the new updates of a report from those that came before. After maxUpdates
// that can't be told, and a line of the log is dropped, since it might be there twice; all
// else does no harm when it is taken again, and the work must come to its end.
func (a *Attempt) sift(updates []despatch.Update) (fresh []despatch.Update, digests []uint64, duplicates int) {
	for _, u := range updates {
		if u.Type == despatch.Heartbeat {
			continue
		}
		digest := DigestOf(u.Key)
		if _, before := a.Seen[digest]; before {
			duplicates++
			continue
		}
		if len(a.Seen) < MaxUpdates {
			a.Seen[digest] = struct{}{}
			digests = append(digests, digest)
		} else if u.Type == despatch.LogLine {
			continue
		}
		fresh = append(fresh, u)
	}
	return fresh, digests, duplicates
}

// Begun is an action that stages data, and when it began; zero: none has.
type Begun struct {
	Number int
	At     scheduling.Instant
}

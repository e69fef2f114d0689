package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/consensus/entries"
	"starling/consensus/outbox"
	"starling/consensus/statedb"
	"starling/federation/backoff"
)

// The bounds of a group that a node hands to the leader: an entry's.
const (
	submitRecords  = entryCommands
	submitBytes    = entryBytes
	accountingMost = accounting.MaxCommandBytes // the last record may pass the bound
)

// Start begins to hand the outbox to the log, and to place votes when this node
// leads, until Close or the end of the context. A second Start does nothing.
func (r *Raft) Start(ctx context.Context) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.drain.done != nil || r.closed {
		return
	}
	ctx, r.drain.cancel = context.WithCancel(ctx)
	r.drain.done = make(chan struct{})
	go r.submitter.submitAll(ctx, r.drain.done)
	r.calls.Go(func() { r.voting.manageVoters(ctx) })
}

// A submitter hands the outbox to the leader.
type submitter struct {
	*core
	proposer *proposer
	linger   time.Duration
}

// submitAll is the drain's goroutine. What goes wrong with a group voids those
// behind it, so that it begins again at the last one that was taken.
func (r *submitter) submitAll(ctx context.Context, done chan struct{}) {
	defer close(done)
	defer r.end()
	retry := backoff.Backoff{Min: firstRetry, Max: r.timing.Heartbeat}
	sent := r.progressed()
	for ctx.Err() == nil {
		answered, err := r.flow(ctx, max(sent, r.progressed()))
		if ctx.Err() != nil {
			return
		}
		if answered > 0 {
			sent = answered
			retry.Reset()
		}
		var gap *outboxGap
		if errors.As(err, &gap) {
			if sent, err = r.stepBack(gap); err == nil {
				continue
			}
		}
		if errors.Is(err, errAgain) {
			continue
		}
		r.note(fromDrain, err)
		if entries.Fatal(err) {
			r.log.Error("the outbox can't be handed to the log any more", "error", err)
			return
		}
		backoff.SleepOrWake(ctx, retry.Next(), r.changed)
	}
}

// An outboxGap is a gap in an epoch of the outbox.
type outboxGap struct {
	epoch outbox.Epoch
	*entries.GapError
}

// stepBack is where to go on: where the log wants it. What it wants may be gone, if
// the log itself was set back: that no waiting mends.
func (r *submitter) stepBack(gap *outboxGap) (entries.Sequence, error) {
	expected := gap.epoch.First - 1 + gap.Expected
	waiting, _, err := r.outbox.After(expected-1, 1, 1)
	if err != nil {
		return 0, fmt.Errorf("read the outbox: %w", err)
	}
	if gap.Expected >= gap.Got || len(waiting) == 0 || waiting[0].Sequence != expected {
		return 0, fmt.Errorf("the log has lost records that it had taken from this node: %w. "+
			"To go on without them, stop this node, run starling debug recover --rejoin --yes, and start it", gap.GapError)
	}
	return expected - 1, nil
}

// SkipLost lets a node go on whose new state lacks records that its outbox has dropped: a recovery or a restore has set
// the log back. Call it before Start, when the node has the record.
func (r *Raft) SkipLost() error {
	oldest, _, err := r.outbox.Span()
	missing := r.submitter.progressed() + 1
	if err != nil || !r.isNew || oldest <= missing {
		return err
	}
	epochs, err := r.outbox.SkipTo(*r.epochs.Load(), oldest)
	if err != nil {
		return fmt.Errorf("skip the records that the log has lost: %w", err)
	}
	r.epochs.Store(&epochs)
	r.log.Warn("a recovery or a restore of the federation has lost records of this node; it goes on without them", "atLeast", oldest-missing)
	return r.state.View(r.where)
}

// progressed is how much of the outbox is applied here.
func (r *submitter) progressed() entries.Sequence {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.applied
}

// ownApplied is how much of the outbox the state has.
func (r *core) ownApplied(tx *bbolt.Tx) entries.Sequence {
	positions := tx.Bucket(statedb.AppliedBucket)
	return outbox.AppliedUpTo(*r.epochs.Load(), func(store entries.StoreID) entries.Sequence { return entries.SequenceOf(positions.Get([]byte(store))) })
}

// where finds how far the state is when the log is opened.
func (r *Raft) where(tx *bbolt.Tx) error {
	r.advance(r.ownApplied(tx), statedb.RaftPosition(tx).Index)
	return r.outbox.DB.Update(func(own *bbolt.Tx) error { return r.outbox.Trim(own, outbox.TrimAtStart) })
}

// watch wakes the drain when there is another leader, and opens the terms that
// this node leads.
func (r *Raft) watch() {
	seen := make(chan raft.Observation, 8)
	observer := raft.NewObserver(seen, false, func(o *raft.Observation) bool {
		_, leader := o.Data.(raft.LeaderObservation)
		return leader
	})
	r.raft.RegisterObserver(observer)
	r.calls.Go(func() {
		for {
			select {
			case <-seen:
				r.notifySubscribers()
				select {
				case r.changed <- struct{}{}:
				default:
				}
			case leads := <-r.raft.LeaderCh():
				r.log.Info("leadership of the log", "leads", leads)
				r.proposer.sequencer.forget()
				if leads {
					select {
					case r.voting.leads <- struct{}{}:
					default:
					}
					r.calls.Go(func() { _ = r.openTerm() }) // else the first strong read does
				}
			case <-r.closing.Done():
				r.raft.DeregisterObserver(observer)
				return
			}
		}
	})
}

// awaited reports whether somebody here waits: for the answer to an entry, or for
// the state to get on.
func (r *core) awaited() bool { return r.entering.Load() > 0 || r.waiting.Load() > 0 }

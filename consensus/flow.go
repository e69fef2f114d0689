package consensus

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"starling/consensus/entries"
	"starling/consensus/outbox"
)

// A flow is the groups of the outbox that are on their way to the leader. The first of
// an epoch goes alone, after all of the epochs before it, so that its answer tells where
// the log is; the others follow without waiting for each other's answers, which are
// looked at in the same order.
type flow struct {
	of      *submitter
	next    entries.Sequence // the last record that is on its way
	pending []*submission
	sure    entries.Sequence // the last record that the log is known to have; 0 before the first answer
	known   entries.StoreID  // the epoch that it is of
	wait    sync.WaitGroup
}

// submission is a group on its way.
type submission struct {
	epoch outbox.Epoch
	last  entries.Sequence // its last record
	to    string           // the leader's server id, "" if there was none
	done  chan error
}

// errAgain: a flow has to begin again, for reasons that need no waiting. Another
// node leads than the one that groups were sent to, or they came in another order.
var errAgain = fmt.Errorf("%w: another order, or another leader", entries.ErrUnknownOutcome)

// flow hands over what follows a record until something goes wrong, which is what
// it returns, or the context ends. The last record that the log is known to have is
// 0 if there was no news of it. Nobody waits for an answer any more when it
// returns; what was on its way may arrive all the same.
func (r *submitter) flow(ctx context.Context, sent entries.Sequence) (_ entries.Sequence, err error) {
	f := &flow{of: r, next: sent}
	ctx, cancel := context.WithCancel(ctx)
	defer f.wait.Wait()
	defer cancel()
	empty, lingers := false, false
	linger := time.NewTimer(time.Hour)
	defer linger.Stop()
	for {
		for !empty && len(f.pending) < f.window() {
			if empty, err = f.more(ctx); err != nil {
				return f.sure, err
			}
		}
		if empty && len(f.pending) == 0 {
			r.note(fromDrain, nil)
		}
		select {
		case err := <-f.oldest():
			if err := f.settle(err); err != nil {
				return f.sure, err
			}
		case <-r.outbox.Wake:
			if r.linger <= 0 {
				empty = false
			} else if !lingers {
				linger.Reset(r.linger)
				lingers = true
			}
		case <-linger.C:
			empty, lingers = false, false
		case <-r.hurry:
			empty = false
		case <-r.changed:
			if f.moved() {
				return f.sure, errAgain
			}
		case <-ctx.Done():
			return f.sure, ctx.Err()
		}
	}
}

// window is how many groups may be on their way: as many wait at the leader as are
// in its entries. The leader keeps the order of one epoch; from one to the next nothing
// there tells that something is missing, and a session may have begun in one and ended
// in the other.
func (f *flow) window() int {
	switch l, _ := outbox.EpochOf(*f.of.epochs.Load(), f.next+1); {
	case len(f.pending) > 0 && f.pending[len(f.pending)-1].epoch != l:
		return len(f.pending)
	case f.known != l.Store:
		return 1
	}
	return 2 * f.of.timing.InFlight
}

// moved reports whether the oldest group waits for somebody who was replaced, and
// might wait for long.
func (f *flow) moved() bool {
	_, leader := f.of.raft.LeaderWithID()
	return len(f.pending) > 0 && leader != "" && string(leader) != f.pending[0].to
}

// more sends the next group, and reports whether there was none.
func (f *flow) more(ctx context.Context) (empty bool, err error) {
	g, _, err := f.of.outbox.NextGroup(*f.of.epochs.Load(), f.next, submitRecords, submitBytes)
	if err != nil {
		return false, fmt.Errorf("read the outbox: %w", err)
	}
	if len(g.Commands) == 0 {
		return true, nil
	}
	f.of.proposer.downgrade(g)
	_, leader := f.of.raft.LeaderWithID()
	h := &submission{to: string(leader), done: make(chan error, 1)}
	h.epoch, _ = outbox.EpochOf(*f.of.epochs.Load(), f.next+1)
	f.next += entries.Sequence(len(g.Commands))
	h.last = f.next
	f.pending = append(f.pending, h)
	f.hand(ctx, g, h)
	return false, nil
}

// oldest is where the next answer comes from; nil if nothing is on its way.
func (f *flow) oldest() <-chan error {
	if len(f.pending) == 0 {
		return nil
	}
	return f.pending[0].done
}

// settle takes the answer to the oldest group. A gap before the first is where the
// log wants to go on; one between others says only that they came in another order.
func (f *flow) settle(err error) error {
	h := f.pending[0]
	f.pending = f.pending[1:]
	var gap *entries.GapError
	switch {
	case errors.As(err, &gap) && f.known != h.epoch.Store:
		return &outboxGap{h.epoch, gap}
	case gap != nil:
		return errAgain
	case err != nil:
		return err
	}
	// The log may have more of an epoch than this outbox, where that was restored.
	f.sure, f.known = h.last, h.epoch.Store
	return nil
}

// hand gives a group to the leader. If that is this node, the group has its place
// in the line when hand returns.
func (f *flow) hand(ctx context.Context, g entries.Group, h *submission) {
	r := f.of
	ctx, cancel := context.WithTimeout(ctx, r.timing.Request)
	finish := func(err error) {
		cancel()
		h.done <- err
	}
	if h.to != r.id {
		f.wait.Go(func() {
			_, err := r.atLeader(ctx, entries.AppendGroup([]byte{askSubmit}, g), g, func(context.Context) (uint64, error) {
				return 0, entries.ErrNotLeader // it wasn't a moment ago; the next try finds its place in the line
			})
			finish(err)
		})
		return
	}
	g.Sender = r.node
	p, err := r.proposer.propose(ctx, g)
	if err != nil {
		finish(err)
		return
	}
	f.wait.Go(func() {
		_, err := r.proposer.outcome(ctx, p)
		finish(err)
	})
}

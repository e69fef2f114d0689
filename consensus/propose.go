package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"starling/accounting"
	"starling/consensus/entries"
)

// The bounds of an entry: what a slow line carries in a moment, and what a
// transaction applies in one.
const (
	entryBytes    = 128 << 10
	entryCommands = 512

	// waitingProposals is how many may wait for the leader; more are kept where
	// they come from.
	waitingProposals = 256
)

// A proposer makes entries of what waits, while this node leads.
type proposer struct {
	*core
	proposals chan *proposal
	slots     chan struct{} // one token for each entry under way
	sequencer sequencer
	pace      entryPace
}

func newProposer(c *core, linger time.Duration) *proposer {
	return &proposer{
		core: c, proposals: make(chan *proposal, waitingProposals), slots: make(chan struct{}, c.timing.InFlight),
		sequencer: newSequencer(c.timing.Heartbeat),
		pace:      entryPace{gap: linger / 2, sent: map[entries.StoreID]time.Time{}},
	}
}

// A proposal is a group that waits for its place in the log. Large ones are
// spread over several entries.
type proposal struct {
	group entries.Group
	left  int              // Commands not yet in an entry; the proposer's own
	done  chan applyResult // receives one answer
}

// propose gives a group its place among those that wait.
func (r *proposer) propose(ctx context.Context, g entries.Group) (*proposal, error) {
	if r.raft.State() != raft.Leader {
		return nil, entries.ErrNotLeader
	}
	if err := r.mayPropose(g); err != nil {
		return nil, err
	}
	if !r.namesSenders || !accounting.SpeaksSites(r.version()) {
		g.Sender = "" // older programs can't read such an entry
	}
	p := &proposal{group: g, left: len(g.Commands), done: make(chan applyResult, 1)}
	select {
	case r.proposals <- p:
		return p, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-r.closing.Done():
		return nil, entries.ErrNotLeader
	}
}

// outcome waits for what became of a group.
func (r *proposer) outcome(ctx context.Context, p *proposal) (entries.Sequence, error) {
	select {
	case a := <-p.done:
		return a.Sequence, a.Err
	case <-ctx.Done():
		return 0, fmt.Errorf("%w: %w", entries.ErrUnknownOutcome, ctx.Err())
	case <-r.closing.Done():
		return 0, fmt.Errorf("%w: %w", entries.ErrUnknownOutcome, entries.ErrClosed)
	}
}

// downgrade says what a group says so that every member takes it, where that costs
// nothing but what can be done without: else all that comes after would have to wait
// until the last node has a newer program. Which words a record came in, it is applied
// once, by its number.
func (r *proposer) downgrade(g entries.Group) {
	common := 0
	for i, c := range g.Commands {
		if accounting.VersionOf(c) <= 1 {
			continue
		}
		if common == 0 {
			common = r.version()
		}
		g.Commands[i] = accounting.Within(c, common)
	}
}

// mayPropose refuses what some member could not apply, now or after a downgrade. Who they are is looked at
// only for what not every program understands.
func (r *proposer) mayPropose(g entries.Group) error {
	newest := 1
	for i, c := range g.Commands {
		v := accounting.VersionOf(c)
		if v > newest {
			newest = r.version()
		}
		if v > newest && !(accounting.Finalises(c) && v <= r.supportedVersion()) {
			return fmt.Errorf("record %d of store %s is of version %d: %w", g.First+entries.Sequence(i), g.Store, v, entries.ErrTooEarly)
		}
	}
	return nil
}

// An entryPart is what one entry holds of a proposal.
type entryPart struct {
	proposal *proposal
	last     bool // nothing of it is left
}

// makeEntries is the goroutine that makes entries of what waits, while there are free
// slots: the fewer entries, the fewer flushes for all.
func (r *proposer) makeEntries() {
	var waiting []*proposal
	for {
		if len(waiting) == 0 {
			select {
			case p := <-r.proposals:
				waiting = append(waiting, p)
			case <-r.closing.Done():
				return
			}
		}
		select {
		case r.slots <- struct{}{}:
		case <-r.closing.Done():
			return
		}
		waiting = r.gather(waiting)
		groups, parts, rest := fillEntry(waiting)
		waiting = rest
		r.pace.note(time.Now(), groups)
		r.appendEntry(groups, parts)
	}
}

// gather takes all that waits, and what arrives until the next entry is due.
func (r *proposer) gather(waiting []*proposal) []*proposal {
	for {
		select {
		case p := <-r.proposals:
			waiting = append(waiting, p)
			continue
		default:
		}
		delay := r.pace.delay(time.Now(), waiting)
		if delay == 0 {
			return waiting
		}
		select {
		case p := <-r.proposals:
			waiting = append(waiting, p)
		case <-time.After(delay):
		case <-r.closing.Done():
			return waiting
		}
	}
}

// fillEntry takes as much as an entry holds.
func fillEntry(waiting []*proposal) (groups []entries.Group, parts []entryPart, rest []*proposal) {
	size, count := 0, 0
	for i, p := range waiting {
		from := len(p.group.Commands) - p.left
		to := from
		for to < len(p.group.Commands) && count < entryCommands && (size == 0 || size+len(p.group.Commands[to]) <= entryBytes) {
			size += len(p.group.Commands[to])
			count++
			to++
		}
		if to == from {
			return groups, parts, waiting[i:]
		}
		p.left -= to - from
		groups = append(groups, entries.Group{Store: p.group.Store, First: p.group.First + entries.Sequence(from), Commands: p.group.Commands[from:to], Sender: p.group.Sender})
		parts = append(parts, entryPart{p, p.left == 0})
		if p.left > 0 {
			return groups, parts, waiting[i:]
		}
	}
	return groups, parts, nil
}

// appendEntry hands an entry to raft, in order, and waits for its end elsewhere. It
// holds a slot until then.
func (r *proposer) appendEntry(groups []entries.Group, parts []entryPart) {
	count := 0
	for _, g := range groups {
		count += len(g.Commands)
	}
	r.metrics.entry.Observe(float64(count))
	r.entering.Add(1) // before raft has it, so that it is not postponed
	future := r.raft.Apply(entries.EncodeEntry(groups), enqueueTimeout)
	r.calls.Go(func() {
		answers, err := outcomeOf(future)
		r.entering.Add(-1)
		<-r.slots
		for i, part := range parts {
			switch {
			case err != nil:
				part.answer(applyResult{Err: err})
			case answers[i].Err != nil || part.last:
				part.answer(answers[i])
			}
		}
	})
}

// answer gives a proposal its answer, unless an earlier part of it has.
func (p entryPart) answer(a applyResult) {
	select {
	case p.proposal.done <- a:
	default:
	}
}

// enqueueTimeout bounds the wait for raft to look at an entry, which it does
// between two flushes.
const enqueueTimeout = 10 * time.Second

// outcomeOf waits for an entry, and tells what is certain from what is not.
func outcomeOf(future raft.ApplyFuture) ([]applyResult, error) {
	switch err := future.Error(); {
	case err == nil:
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return nil, fmt.Errorf("%w: %w", entries.ErrNotLeader, err)
	default:
		return nil, fmt.Errorf("%w: %w", entries.ErrUnknownOutcome, err)
	}
	switch answer := future.Response().(type) {
	case []applyResult:
		return answer, nil
	case error:
		return nil, fmt.Errorf("%w: %w", entries.ErrUnknownOutcome, answer)
	}
	return nil, fmt.Errorf("%w: it had been applied before", entries.ErrUnknownOutcome)
}

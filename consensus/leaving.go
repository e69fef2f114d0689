package consensus

import (
	"context"
	"errors"

	"github.com/hashicorp/raft"

	"starling/consensus/entries"
	"starling/federation/backoff"
)

// Leave takes this node out of the log for good: when its outbox is applied, and
// after it has handed over the leadership if it has that. ErrRefused tells why it
// must stay: the others would have no majority without it. It goes on trying while
// nobody leads, until the context ends. Don't Join meanwhile.
func (r *admission) Leave(ctx context.Context) error {
	if err := r.Barrier(ctx); err != nil {
		return err
	}
	return r.takeOut(ctx, r.node)
}

// Expel takes out a node that is gone, as its operator decides. ErrRefused tells
// why not: it is alive, no second site finds it silent, or the others would have no majority.
// Otherwise like Leave.
func (r *admission) Expel(ctx context.Context, node string) error {
	if node == r.node {
		return r.Leave(ctx)
	}
	return r.takeOut(ctx, node)
}

func (r *admission) takeOut(ctx context.Context, node string) error {
	retry := backoff.Backoff{Min: firstRetry, Max: r.timing.Heartbeat}
	for {
		err := r.askToLeave(ctx, node)
		if err == nil || errors.Is(err, entries.ErrRefused) || errors.Is(err, entries.ErrClosed) {
			return err
		}
		backoff.SleepOrWake(ctx, retry.Next(), r.closing.Done())
		switch {
		case ctx.Err() != nil:
			return errors.Join(ctx.Err(), err)
		case r.closing.Err() != nil:
			return entries.ErrClosed
		}
	}
}

func (r *admission) askToLeave(ctx context.Context, node string) error {
	if node == r.node && r.raft.State() == raft.Leader {
		if err := checkRemoval(r.Servers(), r.id, r.living()); err != nil {
			return err
		}
		return errors.Join(entries.ErrNotLeader, r.Resign(ctx)) // who leads next is asked next
	}
	request := entries.AppendBytes([]byte{askLeave}, []byte(node))
	_, err := r.atLeader(ctx, request, entries.Group{}, func(ctx context.Context) (uint64, error) {
		return 0, r.release(ctx, r.node, node)
	})
	return err
}

// release takes a node out of the log, as the leader or not at all. That it is not
// there is as good.
func (r *admission) release(ctx context.Context, from, node string) error {
	if r.raft.State() != raft.Leader || node == r.node && from == node {
		return entries.ErrNotLeader
	}
	if from != node {
		if err := r.member(from); err != nil {
			return err
		}
	}
	return r.exclusively(ctx, func() error {
		alive := r.living()
		for _, s := range r.Servers() {
			if s.Node != node {
				continue
			}
			if from != node && (node == r.node || r.members != nil && alive(s)) {
				return entries.Refuse("%s is alive; let it leave by itself, or stop it, and try again a minute later", node)
			}
			answers := func(voter Server) bool { return alive(voter) && r.responds(ctx, voter.ID) } // gossip is seconds late
			if err := checkRemoval(r.Servers(), s.ID, answers); err != nil {
				return err
			}
			if err := r.checkSilence(ctx, from, s); err != nil {
				return err
			}
			r.log.Info("a node is taken out of the log", "server", s.ID, "by", from)
			if err := r.Remove(ctx, s.ID); err != nil {
				return err
			}
		}
		return nil
	})
}

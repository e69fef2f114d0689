package site

import (
	"cmp"
	"context"
	"time"

	"starling/federation/tracing"
	"starling/node/store"
	"starling/node/worker"
)

// Barrier waits until the record has all that was committed here before, as a part of
// the request that it is for.
func (n *Node) Barrier(ctx context.Context) error {
	ctx, span := tracing.Start(ctx, "wait for the record")
	defer span.End()
	err := n.Record.Barrier(ctx)
	span.FailWith(err)
	return err
}

// Strong waits until the record has all that was committed anywhere before.
func (n *Node) Strong(ctx context.Context) error {
	ctx, span := tracing.Start(ctx, "ask the leader")
	defer span.End()
	err := n.Record.Strong(ctx)
	span.FailWith(err)
	return err
}

// FollowRecord runs a worker until ctx ends, and adds its one key at the start and whenever the record changes.
// The worker needs a Pause, or it is called for every batch of commands.
func (n *Node) FollowRecord(ctx context.Context, w *worker.Worker[struct{}]) {
	defer n.Record.Subscribe(func() { w.Add(struct{}{}) })()
	w.Add(struct{}{})
	w.Run(ctx)
}

// ThreadOf leads on from the request that accepted a session, or else from the one that
// asked for it, where the broker does something for it by itself.
func ThreadOf(s *store.Session) context.Context {
	return tracing.Resume(context.Background(), cmp.Or(s.Accepted, s.Asked))
}

// RecordPatience is how long a call waits for the record to catch up.
const RecordPatience = 10 * time.Second

func Seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

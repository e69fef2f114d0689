package consensus

import (
	"context"
	"encoding/binary"
	"iter"
	"slices"
	"sync"
	"time"

	"starling/accounting"
	"starling/consensus/entries"
)

// spreadTimeout is short, since a member with a full disk is alive and never confirms, and every order waits for it.
const spreadTimeout = 3 * time.Second

// Spread waits until the other members have applied all that this node has, and returns those that haven't confirmed
// it, sorted. It doesn't wait for members that gossip has as dead. Programs before version 6 of the commands never confirm.
func (r *Raft) Spread(ctx context.Context) (unconfirmed []accounting.NodeName) {
	ctx, cancel := context.WithTimeout(ctx, spreadTimeout)
	defer cancel()
	alive, confirmed := r.living(), map[string]bool{r.node: true}
	others := slices.DeleteFunc(r.Servers(), func(s Server) bool { return s.ID == r.id || !alive(s) })
	for node, err := range r.askAll(ctx, others, binary.AppendUvarint([]byte{askApplied}, r.Index())) {
		confirmed[node] = err == nil
	}
	return slices.DeleteFunc(r.Sites(), func(site accounting.NodeName) bool { return confirmed[string(site)] })
}

// Spread returns nothing: there are no other members.
func (l *Local) Spread(context.Context) []accounting.NodeName { return nil }

func (r *core) answerApplied(ctx context.Context, request []byte) []byte {
	index, size := binary.Uvarint(request)
	if size <= 0 || size != len(request) {
		return answer(answerBad, 0)
	}
	return answerOf(0, r.await(ctx, func() bool { return r.index >= index }))
}

// askAll sends a request to several servers at once, and yields each node's answer as it comes.
func (r *core) askAll(ctx context.Context, servers []Server, request []byte) iter.Seq2[string, error] {
	type reply struct {
		node string
		err  error
	}
	return func(yield func(string, error) bool) {
		var calls sync.WaitGroup
		defer calls.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		replies := make(chan reply, len(servers))
		for _, s := range servers {
			calls.Go(func() {
				data, err := r.forwarder.Forward(ctx, s.Node, request)
				if err == nil {
					_, err = readAnswer(data, entries.Group{})
				}
				replies <- reply{s.Node, err}
			})
		}
		for range servers {
			if one := <-replies; !yield(one.node, one.err) {
				return
			}
		}
	}
}

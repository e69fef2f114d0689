package consensus

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/consensus/consensustest"
	"starling/consensus/entries"
	"starling/consensus/outbox"
	"starling/federation/backoff"
)

// muddle is a way to the leader on which what is sent together arrives in any
// order, and a part of it gets lost, before it has arrived or after.
type muddle struct {
	Forwarder
	loss    float64
	most    atomic.Int64 // under way at once
	present atomic.Int64

	mu  sync.Mutex
	rng *rand.Rand
}

func (m *muddle) Forward(ctx context.Context, node string, request []byte) ([]byte, error) {
	for n := m.present.Add(1); n > m.most.Load(); {
		m.most.Store(n)
	}
	defer m.present.Add(-1)
	m.mu.Lock()
	delay, fate := time.Duration(m.rng.IntN(3000))*time.Microsecond, m.rng.Float64()
	m.mu.Unlock()
	backoff.Sleep(ctx, delay)
	if fate < m.loss/2 {
		return nil, consensustest.ErrLost
	}
	answer, err := m.Forwarder.Forward(ctx, node, request)
	if fate > 1-m.loss/2 {
		return nil, consensustest.ErrLost
	}
	return answer, err
}

// muddled is a federation whose nodes reach each other so.
func muddled(t *testing.T, loss float64, seed uint64) (*cluster, []*muddle) {
	c := emptyCluster(t, seed)
	var ways []*muddle
	for i := range 3 {
		m := c.member()
		way := &muddle{Forwarder: c.network.Courier(m.name), loss: loss, rng: rand.New(rand.NewPCG(seed, uint64(i)))}
		m.forward = way
		ways = append(ways, way)
		m.up(i == 0)
		if i > 0 {
			c.add(m, (*Raft).AddVoter)
		}
	}
	return c, ways
}

func TestSeveralGroupsAreOnTheirWayAtOnceAndArriveInOrder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, ways := muddled(t, 0, 1)
		c.mustLead()
		n := 0
		c.eventually("at two nodes several are", func() error {
			for range 5 {
				for _, m := range c.members {
					m.write(consensustest.Run(n)...)
					n++
				}
				time.Sleep(time.Millisecond) // a part of what a way takes
			}
			several := 0
			for _, way := range ways {
				if way.most.Load() > 1 {
					several++
				}
			}
			if several < 2 {
				return errors.New("not yet")
			}
			return nil
		})
		c.check(n)
	})
}

// Promise 6: once, in order, whatever becomes of the ways.
func TestGroupsThatGetLostComeAgainInOrder(t *testing.T) {
	for seed := range uint64(2) {
		inVirtualTime(t, fmt.Sprint("seed ", seed), func(t *testing.T) {
			c, _ := muddled(t, 0.2, seed)
			for n := range 60 {
				c.members[n%3].write(consensustest.Run(n)...)
				if n%30 == 20 {
					leader := c.mustLead()
					leader.kill()
					leader.up(false)
				}
			}
			c.check(60)
			for _, m := range c.members {
				require.NoError(t, m.log.Err())
			}
		})
	}
}

// overtaking is a way on which each group of records is faster than the one before it.
type overtaking struct {
	Forwarder
	sent atomic.Int64
}

func (o *overtaking) Forward(ctx context.Context, node string, request []byte) ([]byte, error) {
	if request[0] == askSubmit {
		backoff.Sleep(ctx, time.Second/time.Duration(o.sent.Add(1)))
	}
	return o.Forwarder.Forward(ctx, node, request)
}

// Promise 3: a session that began before a restart and ended after it is on record whole,
// however much waited for the log.
func TestRecordsFromAfterARestartComeAfterThoseFromBefore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const sessions = 300 // of which two groups have the beginnings
		var began, ended []accounting.Command
		for n := range sessions {
			began = append(began, consensustest.Run(n)[:2]...)
			ended = append(ended, consensustest.Run(sessions - 1 - n)[2:]...) // those that began last first
		}
		c := newCluster(t, 3, 1)
		m := c.follower()
		m.down()
		m.forward = &overtaking{Forwarder: c.network.Courier(m.name)}
		require.NoError(t, m.open(false)) // its log isn't started, as if it were cut off
		m.write(began...)
		m.down()
		require.NoError(t, m.open(false))
		m.write(ended...)
		m.log.Start(context.Background())
		c.check(sessions)
	})
}

func TestAGapTellsWhereToGoOnOnlyBeforeTheFirstAnswer(t *testing.T) {
	gap := &entries.GapError{Store: "a", Expected: 3, Got: 7}
	first := &flow{pending: []*submission{{epoch: outbox.Epoch{Store: "a", First: 1}}}}
	var refused *outboxGap
	require.ErrorAs(t, first.settle(gap), &refused)
	assert.Equal(t, entries.Sequence(3), refused.Expected)
	later := &flow{pending: []*submission{{epoch: outbox.Epoch{Store: "a", First: 1}}}, sure: 6, known: "a"}
	require.ErrorIs(t, later.settle(gap), errAgain, "what is missing may have come since, and be gone from the outbox")
	assert.False(t, entries.Fatal(errAgain))
}

// hole is a way on which no records arrive at the first node to which some are sent, and
// nothing comes back.
type hole struct {
	Forwarder
	first   sync.Once
	to      string
	reached chan struct{} // closed when there is one
}

func (h *hole) Forward(ctx context.Context, node string, request []byte) ([]byte, error) {
	if request[0] != askSubmit {
		return h.Forwarder.Forward(ctx, node, request)
	}
	h.first.Do(func() {
		h.to = node
		close(h.reached)
	})
	if node != h.to {
		return h.Forwarder.Forward(ctx, node, request)
	}
	<-ctx.Done()
	return nil, errors.Join(consensustest.ErrLost, ctx.Err())
}

func TestNobodyWaitsForALeaderThatWasReplaced(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := emptyCluster(t, 1)
		c.timing.Request = time.Hour
		c.grow(3)
		writer := c.member()
		lost := &hole{Forwarder: c.network.Courier(writer.name), reached: make(chan struct{})}
		writer.forward = lost
		writer.up(false)
		c.add(writer, (*Raft).AddReplica) // which never leads
		writer.write(consensustest.Run(0)...)
		<-lost.reached
		for _, m := range c.members {
			if m.name == lost.to {
				m.kill()
				defer m.up(false)
			}
		}
		writer.barrier()
	})
}

package consensus

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/consensus/consensustest"
	"starling/consensus/entries"
)

// gossiping is a federation whose nodes know which of them are up, at once.
func gossiping(t testing.TB, size int) *cluster {
	c := emptyCluster(t, 1)
	c.gossip = c.hearsay
	c.grow(size)
	return c
}

// hearsay is what gossip would tell.
func (c *cluster) hearsay() (list []Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, log := range c.running {
		m := Member{Node: name, CommandVersion: cmp.Or(c.speaks[name], accounting.Version)}
		if log != nil {
			m.Alive, m.Server, m.Address, m.Applied = true, log.id, log.address(), log.Index()
		}
		list = append(list, m)
	}
	return list
}

// speak has gossip tell that a node's program knows commands up to a version.
func (c *cluster) speak(name string, version int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.speaks == nil {
		c.speaks = map[string]int{}
	}
	c.speaks[name] = version
}

func soon(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	return ctx
}

func TestWhoLeavesHasHandedOverAllThatItHad(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := gossiping(t, 4)
		for n, choose := range []func() *member{c.follower, c.mustLead} {
			m := choose()
			m.write(consensustest.Run(n)...)
			require.NoError(t, m.log.Leave(soon(t)), "a follower, and one that leads")
			assert.Zero(t, m.log.Status().Outbox.Depth)
			c.eventually("it is out", func() error {
				if s := c.leaderNot(m).server(m.name); s != nil {
					return errors.New("not yet")
				}
				return nil
			})
			m.down()
			c.forget(m)
		}
		assert.Len(t, c.members, 2)
		c.members[0].write(consensustest.Run(2)...)
		c.check(3)
	})
}

func TestTheLastVoterAndTheLastMajorityStay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := gossiping(t, 3)
		gone := c.follower()
		gone.kill()
		for _, m := range c.members {
			if m == gone {
				continue
			}
			err := m.log.Leave(soon(t))
			require.ErrorIs(t, err, entries.ErrRefused, "without it one of two would be left")
			assert.ErrorContains(t, err, "without "+m.name+" only 1 of 2 voters are alive, and a majority takes 2")
		}
		require.NoError(t, c.mustLead().log.Expel(soon(t), gone.name), "two of two are a majority")
		c.forget(gone)
		left := c.follower()
		require.NoError(t, left.log.Leave(soon(t)))
		left.down()
		c.forget(left)
		last := c.mustLead()
		err := last.log.Leave(soon(t))
		require.ErrorIs(t, err, entries.ErrRefused)
		assert.ErrorContains(t, err, last.name+" is the last voter")
	})
}

func TestOnlyWhatIsGoneIsExpelled(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := gossiping(t, 3)
		other, m := c.members[1], c.members[2]
		for _, alive := range []*member{c.members[0], m} { // the first leads
			err := other.log.Expel(soon(t), alive.name)
			require.ErrorIs(t, err, entries.ErrRefused)
			assert.ErrorContains(t, err, alive.name+" is alive")
		}
		m.kill()
		require.NoError(t, other.log.Expel(soon(t), m.name))
		require.NoError(t, other.log.Expel(soon(t), m.name), "once more does nothing")
		assert.Nil(t, c.server(m.name))
		m.up(false) // it does not know, hears nobody, and asks to be let in again
		c.eventually("it joins again", func() error {
			if m.log.Joined() {
				return nil
			}
			return errors.Join(errors.New("not yet"), m.log.Join(soon(t), []string{other.name}))
		})
		m.write(consensustest.Run(0)...)
		c.check(1)
	})
}

// To leave is for a member to ask, and of others only by one.
func TestAStrangerExpelsNobody(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := gossiping(t, 3)
		m := c.follower()
		m.kill()
		request := entries.AppendBytes([]byte{askLeave}, []byte(m.name))
		assert.ErrorContains(t, c.refused(nil, "stranger", request), "stranger is not a member")
		assert.NotNil(t, c.server(m.name))
	})
}

func TestLeavingEndsWithItsContext(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := gossiping(t, 2)
		c.members[1].kill()
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		c.members[0].write(consensustest.Run(0)...)
		require.ErrorIs(t, c.members[0].log.Leave(ctx), context.DeadlineExceeded, "its outbox can't be applied")
	})
}

func TestRemovalCountsTheLiving(t *testing.T) {
	servers := func(text string) (list []Server, alive func(Server) bool) {
		for i, c := range text {
			list = append(list, Server{ID: string(rune('a'+i)) + ".1", Node: string(rune('a' + i)), Voter: c == 'V' || c == 'v'})
		}
		return list, func(s Server) bool { c := text[s.Node[0]-'a']; return c == 'V' || c == 'R' }
	}
	for _, test := range []struct {
		servers string // V and v: a voter that is alive, or dead; R and r: a replica
		leaves  int
		refused bool
	}{
		{"V", 0, true}, {"VR", 0, true}, {"VR", 1, false}, {"VV", 1, false}, {"Vv", 0, true}, {"Vv", 1, false},
		{"VVv", 0, true}, {"VVv", 2, false}, {"VVV", 0, false}, {"VVVv", 0, false}, {"VVvv", 2, false}, {"Vvv", 1, true},
		{"VVVvv", 0, true}, {"VVVvv", 3, false}, {"VVVrr", 4, false},
	} {
		list, alive := servers(test.servers)
		err := checkRemoval(list, list[test.leaves].ID, alive)
		assert.Equal(t, test.refused, errors.Is(err, entries.ErrRefused), "%s without %d: %v", test.servers, test.leaves, err)
	}
}

// Promise 17: gossip has a node as dead that still answers. Neither the leader nor a follower removes it on that.
func TestPromise17ARemovalNeedsASecondNodesOwnObservation(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := emptyCluster(t, 1)
		var slandered atomic.Bool
		c.gossip = func() []Member {
			return slices.DeleteFunc(c.hearsay(), func(m Member) bool { return m.Node == "n2" && slandered.Load() })
		}
		c.grow(3)
		slandered.Store(true)
		assert.ErrorContains(t, c.members[0].log.Expel(soon(t), "n2"), "no second site confirms")
		assert.ErrorContains(t, c.members[1].log.Expel(soon(t), "n2"), "it answers n0")
		c.members[2].kill()
		require.NoError(t, c.members[0].log.Expel(soon(t), "n2"))
	})
}

func TestPromise17NoMemberLeavesOrJoinsInAnothersName(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := gossiping(t, 3)
		before := c.server("n2")
		impostor := Candidate{Server: Server{ID: "n2.new", Address: before.Address}, Clock: time.Now(), CommandVersion: accounting.Version}
		for _, request := range [][]byte{entries.AppendBytes([]byte{askLeave}, []byte("n2")), impostor.encode()} {
			c.mustLead().log.Answer(t.Context(), "n1", append(entries.AppendBytes([]byte{askRelayed}, []byte("n2")), request...))
			assert.Equal(t, before, c.server("n2"))
		}
	})
}

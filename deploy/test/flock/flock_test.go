package flock

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"starling/consensus/consensustest"
	"starling/federation/identity"
	"starling/node/config"
)

// patience bounds a test that hangs; no claim is made by it.
const patience = 4 * time.Minute

// eventually waits for a condition. It looks less often the longer it waits.
func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for began := time.Now(); time.Since(began) < patience; time.Sleep(20*time.Millisecond + time.Since(began)/20) {
		if holds() {
			return
		}
	}
	t.Fatalf("waited in vain for %s", what)
}

// flock is nodes that belong together.
type flock struct {
	t testing.TB
	*network
	log   *journal
	nodes []*node
}

// inVirtualTime runs a test in a bubble of testing/synctest.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(5 * time.Minute) }) // memberlist and Raft leave goroutines that end with their timers
		test(t)
	})
}

// newFlock starts a federation of so many nodes, called a, b, c…, on a network in memory.
// Edit, if there is one, changes the configuration of the node of a number.
func newFlock(t testing.TB, size int, edit func(i int, c *config.Config)) *flock {
	t.Helper()
	return startFlock(t, newMemoryNetwork(size), consensustest.Dir(t), size, edit)
}

// newLoopbackFlock is newFlock with real sockets and a real disk. Its nodes can't be killed or cut off.
func newLoopbackFlock(t testing.TB, size int, edit func(i int, c *config.Config)) *flock {
	t.Helper()
	return startFlock(t, newLoopbackNetwork(), t.TempDir(), size, edit)
}

// newFive starts the federation of most tests: a, b and c run jobs, d and e have no executors, and three of the five vote.
func newFive(t *testing.T) *flock {
	t.Helper()
	return newFlock(t, 5, func(i int, c *config.Config) {
		c.Federation.Voters = 3
		if i > 2 {
			c.Executors = nil
		}
		if i == 3 {
			c.Placement.Deadline = time.Second // d waits for nobody
		}
	})
}

func startFlock(t testing.TB, network *network, dir string, size int, edit func(i int, c *config.Config)) *flock {
	t.Helper()
	f := &flock{t: t, network: network, log: &journal{}}
	join := ""
	for i := range size {
		n := newNode(f, i, dir, join)
		if edit != nil {
			edit(i, &n.config)
		}
		f.nodes = append(f.nodes, n)
		join = f.nodes[0].config.Federation.Gossip
	}
	t.Cleanup(func() {
		f.end()
		if t.Failed() {
			t.Logf("the nodes' log:\n%s", f.log)
		}
	})
	f.nodes[0].up()
	f.together(f.nodes[1:], (*node).start)
	f.acquainted()
	return f
}

// end stops all nodes at the same time.
func (f *flock) end() {
	var all sync.WaitGroup
	for _, n := range f.nodes {
		all.Go(n.end)
	}
	all.Wait()
}

// together does something with nodes at the same time.
func (f *flock) together(nodes []*node, do func(*node) error) {
	f.t.Helper()
	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() { errs[i] = do(n) })
	}
	all.Wait()
	for i, err := range errs {
		require.NoError(f.t, err, nodes[i].name)
	}
}

// acquainted waits until each living node knows that all the others live, and has
// heard them: in development, nodes gossip the keys by which they are believed.
func (f *flock) acquainted() {
	f.t.Helper()
	for _, n := range f.up() {
		eventually(f.t, n.name+" to know the others", func() bool {
			heard := n.known()
			for _, other := range f.up() {
				if !slices.ContainsFunc(heard, func(k known) bool {
					return k.Name == other.name && k.Member != nil && k.Member.State == "alive" && k.Member.Applied > 0
				}) {
					return false
				}
			}
			return true
		})
	}
}

// known is what a node says of the federation's nodes.
func (n *node) known() []known {
	n.t.Helper()
	var answer struct{ Nodes []known }
	n.get(operator, "/federation/nodes", &answer)
	return answer.Nodes
}

// known is a node as another one knows it.
type known struct {
	Name           string
	Alive          bool
	Free, Capacity struct{ Cores, Memory, Storage int64 }
	Member         *struct {
		State, Role string
		Applied     uint64
	}
}

// up are the nodes that are up.
func (f *flock) up() (up []*node) {
	for _, n := range f.nodes {
		if n.alive() {
			up = append(up, n)
		}
	}
	return up
}

// owner is the node that a UUID names.
func (f *flock) owner(id string) *node {
	u, err := identity.ParseUUID(id)
	if err == nil {
		for _, n := range f.nodes {
			if u.Owner() == identity.NodeName(n.name).Tag() {
				return n
			}
		}
	}
	f.t.Errorf("session %q is no node's", id)
	return f.nodes[0]
}

// but are all nodes but some.
func (f *flock) but(without ...*node) (others []*node) {
next:
	for _, n := range f.nodes {
		for _, w := range without {
			if n == w {
				continue next
			}
		}
		others = append(others, n)
	}
	return others
}

// one is one of some nodes, by chance.
func one[T any](random *rand.Rand, of []T) T { return of[random.IntN(len(of))] }

// await waits until a session is in a phase, as a node tells.
func (f *flock) await(at *node, u user, id, phase string) {
	f.t.Helper()
	eventually(f.t, fmt.Sprintf("%s to be %s, as %s tells", id, phase, at.name), func() bool {
		now := at.phase(u, id)
		if terminal(now) && now != phase {
			f.t.Fatalf("job %s is %s, not %s", id, now, phase)
		}
		return now == phase
	})
}

// ok reports whether something was answered as it should be.
func ok(a answer, err error) bool { return err == nil && a.status == http.StatusOK }

package simulation

import (
	"net/netip"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"starling/accounting"
	"starling/federation/sockets/memnet"
	"starling/node/config"
)

const (
	takeover = time.Minute // sessions.takeover
	// olderLog is the version of the log of release 0.3. It lacks most of what `nodes finalise` turns on.
	olderLog = 5
	// waitTimeout is how long a test waits for a condition, in virtual time.
	waitTimeout = 15 * time.Minute
	// stallTimeout is how long the virtual clock may stand still, in real time.
	stallTimeout = time.Minute
)

// federation is the world of one test.
type federation struct {
	t       *testing.T
	dir     string
	network *memnet.Network
	latency time.Duration // between two sites, one way
	laptop  *memnet.Host  // of all users; no cut affects it
	ctrlC   time.Duration // after which users interrupt a command; 0: commandTimeout
	sites   []*site
	a, b, c *site // the first three
	tokens
	*history
	*witness
}

// simulate runs a test on a new federation whose sites are called a, b, c…
func simulate(t *testing.T, size int, test func(*testing.T, *federation), edits ...func(*config.Config)) {
	simulateWithLog(t, accounting.Version, size, test, edits...)
}

// simulateWithLog is simulate for a federation whose log has an older version, as it has until an upgrade is finalised.
func simulateWithLog(t *testing.T, version, size int, test func(*testing.T, *federation), edits ...func(*config.Config)) {
	t.Parallel()
	var ticks atomic.Int64
	h := newHistory(t)
	defer watchForStall(t.Name(), &ticks)()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, time.March, 2, 0, 0, 0, 0, time.UTC)))
		f := &federation{t: t, dir: filepath.Join(h.root, liveDir), network: memnet.New(), latency: 2 * time.Millisecond, history: h, witness: &witness{failures: map[string][]failure{}}}
		f.laptop = f.network.Host(netip.MustParseAddr("127.1.0.1"))
		for i := range size {
			f.sites = append(f.sites, newSite(f, i, edits))
		}
		first := append(slices.Clip(f.sites), nil, nil)
		f.a, f.b, f.c = first[0], first[1], first[2]
		if f.exchanges() {
			f.startIssuer()
		}
		var clock sync.WaitGroup
		clock.Go(func() {
			for ; t.Context().Err() == nil; time.Sleep(time.Second) {
				ticks.Add(1)
			}
		})
		t.Cleanup(clock.Wait)
		returned := false
		defer func() { f.shutDown(returned) }()
		f.mendLinks()
		if version < accounting.Version {
			f.a.foundWithLog(version)
		}
		for _, s := range f.sites {
			s.start()
		}
		f.settle()
		test(t, f)
		returned = true
	})
}

// watchForStall ends the program with all stacks if the virtual clock stops. It does when a goroutine spins, or waits
// for a mutex whose holder waits for the network or a timer.
func watchForStall(test string, ticks *atomic.Int64) (stop func()) {
	done := make(chan struct{})
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for last := int64(-1); last != ticks.Load(); {
			last = ticks.Load()
			select {
			case <-done:
				return
			case <-time.After(stallTimeout):
			}
		}
		debug.SetTraceback("all")
		panic("the virtual clock of " + test + " has stopped: look for a goroutine that is running, or in sync.Mutex.Lock")
	})
	return func() { close(done); watcher.Wait() }
}

// shutDown ends all processes. A test that hasn't returned has failed, or is in a panic.
func (f *federation) shutDown(returned bool) {
	if strings.Contains(f.history.String(), "a timeline refused a booking") {
		f.t.Error("VIOLATION: a job has no booking, since a timeline refused it")
	}
	if !returned || keepsEvidence(f.t) {
		f.freezeData()
	}
	for _, s := range f.sites {
		s.stopWorker()
		s.abandonNode()
	}
	for _, s := range f.sites {
		s.stopping.Wait()
	}
	f.laptop.Kill()
	time.Sleep(5 * time.Minute) // memberlist and Raft leave goroutines that end with their timers
}

// eventually waits for a condition.
func (f *federation) eventually(what string, holds func() bool) {
	f.t.Helper()
	if !within(waitTimeout, holds) {
		f.t.Fatalf("waited in vain for %s", what)
	}
}

// within reports whether a condition comes true in time. It looks less often the longer it waits.
func within(timeout time.Duration, holds func() bool) bool {
	for began := time.Now(); !holds(); time.Sleep(100*time.Millisecond + time.Since(began)/20) {
		if time.Since(began) > timeout {
			return false
		}
	}
	return true
}

// settle waits until the nodes that are up know each other, a majority can form without any one of them, and their
// outboxes are in the record.
func (f *federation) settle() {
	f.t.Helper()
	for _, s := range f.up() {
		f.eventually(s.name+" to know the others and empty its outbox", func() bool {
			var log struct{ Outbox struct{ Depth int } }
			return s.get(operator, "/federation/log", &log) == nil && log.Outbox.Depth == 0 && (s.config.Federation.Alone() || s.knowsAll())
		})
	}
	time.Sleep(time.Second) // for the followers to apply what is committed
}

func (s *site) knowsAll() bool {
	var known struct {
		Nodes []struct {
			Member struct {
				State, Role string
				Applied     uint64
			}
		}
	}
	if s.get(operator, "/federation/nodes", &known) != nil {
		return false
	}
	alive, voters := 0, 0
	for _, n := range known.Nodes {
		if n.Member.State == "alive" && n.Member.Applied > 0 {
			alive++
		}
		if n.Member.Role == "voter" || n.Member.Role == "leader" {
			voters++
		}
	}
	return alive >= len(s.f.up()) && (voters >= 3 || alive < 3)
}

// up returns the sites whose nodes run.
func (f *federation) up() []*site {
	return slices.DeleteFunc(slices.Clone(f.sites), func(s *site) bool { return s.node == nil })
}

// others returns all sites but some.
func (f *federation) others(without ...*site) []*site {
	return slices.DeleteFunc(slices.Clone(f.sites), func(s *site) bool { return slices.Contains(without, s) })
}

// site returns the site of a name.
func (f *federation) site(name string) *site { return f.sites[name[0]-'a'] }

package node

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/consensus/consensustest"
	"starling/federation/backoff"
	"starling/federation/digest"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/config"
	"starling/node/site"
)

// grid is a flock whose sites also ask each other and gossip, and whose executors run whatever they get.
type grid struct {
	*flock
	field *field
	ctx   context.Context
	tasks sync.WaitGroup

	mu     sync.Mutex
	digest map[identity.NodeName]digest.Known
	gone   map[identity.NodeName]time.Time // since when sites are cut off or dead
	starts map[identity.UUID]int           // how often programs were started
}

const (
	gridCores    = 4
	gridTakeover = 10 * time.Second
	// gossipNotices is how long it takes until a site is known to be unreachable.
	gossipNotices = 3 * time.Second
)

func newGrid(t *testing.T, size int, edit ...func(*site.Options)) *grid {
	ctx, cancel := context.WithCancel(context.Background())
	g := &grid{
		flock: &flock{t: t, network: consensustest.NewNetwork(1)}, field: newField(t, nil), ctx: ctx,
		digest: map[identity.NodeName]digest.Known{}, gone: map[identity.NodeName]time.Time{}, starts: map[identity.UUID]int{},
	}
	consensustest.Dir(t) // is removed after the nodes are down
	t.Cleanup(func() { cancel(); g.tasks.Wait(); g.stop() })
	for i := range size {
		s := g.member(string(rune('a' + i)))
		e := &end{field: g.field, name: s.options.Name}
		e.Peers = &fanout.Peers{Transport: e, Authorizer: e, Base: "http://" + s.name, Now: time.Now, Moved: func(identity.UUID) bool { return true }}
		s.options.Network, s.options.Placement, s.options.Capacity.Cores = gossiping{e, g}, config.Default(true).Placement, gridCores
		s.options.Sessions.Takeover = gridTakeover
		s.options.Delegated = func(identity.Subject) (identity.Caller, error) { return alice, nil }
		for _, e := range edit {
			e(&s.options)
		}
		g.field.worlds[s.options.Name] = s.world
	}
	for i, s := range g.sites {
		s.start(i == 0)
		s.register()
		if i > 0 {
			g.admit(s)
		}
		g.staff(s)
	}
	g.settle()
	time.Sleep(2 * time.Second)
	return g
}

// gossiping knows the other sites by their last digests.
type gossiping struct {
	*end
	grid *grid
}

func (e gossiping) Known() (list []digest.Known) {
	g := e.grid
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(g.digest)) {
		k := g.digest[name]
		k.Self, k.Alive = name == e.name, true
		for _, since := range []time.Time{g.gone[name], g.gone[e.name]} {
			if !k.Self && !since.IsZero() && time.Since(since) >= gossipNotices {
				k.Alive, k.Since = false, since
			}
		}
		list = append(list, k)
	}
	return list
}

// staff has a site gossip and work, until it is killed.
func (g *grid) staff(s *member) {
	b, name, executor := s.Broker, s.options.Name, s.executor
	s.reached.Store(b)
	lives := func() bool { return g.ctx.Err() == nil && s.reached.Load() == b }
	g.tasks.Go(func() {
		for ; lives(); backoff.Sleep(g.ctx, time.Second) {
			fast, slow := b.Digest()
			g.mu.Lock()
			g.digest[name] = digest.Known{Node: name, Said: true, Fast: fast, Slow: &slow}
			g.mu.Unlock()
		}
	})
	g.tasks.Go(func() {
		for lives() {
			if d, _, err := b.Dispatch.Despatch(g.ctx, builtIn, executor, 30*time.Second); d != nil {
				g.tasks.Go(func() { g.perform(b, d, lives) })
			} else if err != nil {
				backoff.Sleep(g.ctx, time.Second)
			}
		}
	})
}

// overbooked is how many seconds a job may be booked for, and not use.
const overbooked = 1200

// perform runs a job for a second less than it is booked for.
func (g *grid) perform(b *Broker, d *despatch.Despatch, lives func() bool) {
	id, _ := identity.ParseUUID(d.Session.UUID)
	attempt, _ := identity.ParseUUID(d.HistoryRef)
	g.mu.Lock()
	g.starts[id]++
	g.mu.Unlock()
	seconds := (int(d.WalltimeSeconds) - 1) % overbooked
	done := despatch.Completion{Fence: d.Fence, Key: "done", Outcome: despatch.Completed, Resources: []despatch.Resource{{Name: "core-seconds", Amount: "30", Unit: "s"}}}
	for n, until := 0, time.Now().Add(time.Duration(seconds)*time.Second); time.Now().Before(until); n++ {
		if !backoff.Sleep(g.ctx, min(2*time.Second, time.Until(until))) || !lives() {
			return
		}
		heartbeat := []despatch.Update{{Key: strconv.Itoa(n), Type: "heartbeat", Time: time.Now()}}
		if answer, err := b.Dispatch.Report(g.ctx, builtIn, attempt, despatch.Updates{Fence: d.Fence, Updates: heartbeat}, 0); err != nil || answer.Stop != nil {
			done.Outcome, done.Failure = despatch.Abandoned, &despatch.Failure{Code: 1, Message: "told to stop"}
			break
		}
	}
	done.Time = time.Now()
	_, _ = b.Dispatch.Complete(g.ctx, builtIn, attempt, done) // the record tells what came of it
}

// submit has a site place a job.
func (g *grid) submit(at *member, cores int64, seconds int, how offers.Asking, edit ...func(*ivoa.ExecutionRequest)) identity.UUID {
	g.t.Helper()
	req := request(cores, append(edit, func(r *ivoa.ExecutionRequest) {
		r.Schedule.Requested.Duration = "PT" + strconv.Itoa(seconds+1) + "S"
	})...)
	s, err := at.Sessions.Direct(g.ctx, alice, req, nil, "", how)
	require.NoError(g.t, err)
	return id(g.t, s)
}

func only(site identity.NodeName) offers.Asking {
	return offers.Asking{Options: submit.Options{Sites: []identity.NodeName{site}}}
}

// cut cuts a site off from all others, or joins it to them again.
func (g *grid) cut(s *member, off bool) {
	g.field.set(func() { g.field.cut[s.options.Name] = off })
	g.mu.Lock()
	defer g.mu.Unlock()
	if off {
		g.gone[s.options.Name] = time.Now()
		g.network.Cut(s.name)
		return
	}
	delete(g.gone, s.options.Name)
	g.network.Join(s.name)
}

// kill ends a site with all its programs.
func (g *grid) kill(s *member) {
	g.cut(s, true)
	s.reached.Store(nil)
	s.stop()
}

func (g *grid) revive(s *member) {
	s.start(false)
	s.register()
	g.cut(s, false)
	g.staff(s)
}

func (g *grid) started(id identity.UUID) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.starts[id]
}

// read reads a session as the API of a site would.
func (g *grid) read(at *member, id identity.UUID) *ivoa.Session {
	g.t.Helper()
	if where := at.Locate(g.ctx, id); !where.Lost {
		at = g.sites[where.Node[0]-'a']
	}
	s, err := at.Sessions.Session(g.ctx, alice, id)
	require.NoError(g.t, err)
	return s
}

func (s *member) moves(id identity.UUID) (moves []accounting.Move) {
	require.NoError(s.t, s.raft.View(context.Background(), func(view accounting.View) error {
		r, err := ledger.FindRelocation(view, id)
		if r != nil {
			moves = r.Moves
		}
		return err
	}))
	return moves
}

// inCustody counts the sessions that a site's record keeps.
func (s *member) inCustody() (count int) {
	require.NoError(s.t, s.raft.View(context.Background(), func(view accounting.View) error {
		for _, node := range ledger.Custodians(view) {
			count += len(ledger.InCustodyOf(view, node, ledger.Page{Limit: 1000}))
		}
		return nil
	}))
	return count
}

// queuedAtA returns a job that waits at site a for ten minutes, while b has just become idle and c is full.
func (g *grid) queuedAtA(edit ...func(*ivoa.ExecutionRequest)) identity.UUID {
	a, b := g.sites[0], g.sites[1]
	g.submit(a, gridCores, 600, only("a"))
	blocker := g.submit(b, gridCores, 1000, only("b"))
	g.submit(g.sites[2], gridCores, 1000, only("c"))
	job := g.submit(a, 1, 5, offers.Asking{}, edit...)
	require.Equal(g.t, a.options.Name.Tag(), job.Owner())
	_, err := b.Sessions.Update(g.ctx, alice, blocker, ivoa.SetPhase(ivoa.SessionCancelled), "")
	require.NoError(g.t, err)
	return job
}

func TestAJobMovesOnlyWhereItMayAndCostsNoMore(t *testing.T) {
	dearer := func(o *site.Options) {
		o.Costs, _ = accounting.NewTariff(accounting.TariffConfig{Currency: "EUR", Rates: map[string]accounting.RateConfig{"core-seconds": {Price: "0.02"}}})
	}
	atMost := func(euros float64) func(*ivoa.ExecutionRequest) {
		return func(r *ivoa.ExecutionRequest) {
			limit := ivoa.NewFloatCost(ivoa.CostMonetary, euros)
			limit.Min = nil
			r.Costs = append(r.Costs, limit)
		}
	}
	for name, c := range map[string]struct {
		b       func(*site.Options)
		request func(*ivoa.ExecutionRequest)
		moves   bool
	}{
		"the same price":           {moves: true},
		"dearer":                   {b: dearer},
		"dearer, within its limit": {b: dearer, request: atMost(10), moves: true},
		"dearer, above its limit":  {b: dearer, request: atMost(0.07)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inTime(t, func(t *testing.T) {
				g := newGrid(t, 3, func(o *site.Options) {
					if o.Name == "b" && c.b != nil {
						c.b(o)
					}
				})
				job := g.queuedAtA(func(r *ivoa.ExecutionRequest) {
					if c.request != nil {
						c.request(r)
					}
				})
				time.Sleep(20 * time.Second)
				assert.Equal(t, c.moves, g.read(g.sites[2], job).Phase == ivoa.SessionCompleted)
				assert.Equal(t, c.moves, len(g.sites[2].moves(job)) == 1)
			})
		})
	}
}

func TestACancelAtASiteThatWasCutOffStopsTheOtherAttempt(t *testing.T) {
	t.Parallel()
	inTime(t, func(t *testing.T) {
		g := newGrid(t, 3)
		a, b := g.sites[0], g.sites[1]
		g.submit(b, gridCores, 5, only("b"))
		g.submit(g.sites[2], gridCores, 5, only("c"))
		job := g.submit(a, 1, 600, offers.Asking{})
		g.settle()
		g.cut(a, true)
		_, err := a.Sessions.Update(g.ctx, alice, job, ivoa.SetPhase(ivoa.SessionCancelled), "")
		require.NoError(t, err)
		time.Sleep(3 * gridTakeover)
		require.Equal(t, 2, g.started(job))
		g.cut(a, false)
		time.Sleep(30 * time.Second)
		for _, s := range g.sites {
			assert.Equal(t, ivoa.SessionCancelled, g.read(s, job).Phase, s.name)
		}
		assert.Zero(t, b.inCustody())
	})
}

func TestAProgramThatMustNotRunTwiceWaitsForItsSite(t *testing.T) {
	t.Parallel()
	inTime(t, func(t *testing.T) {
		g := newGrid(t, 3)
		a, b := g.sites[0], g.sites[1]
		g.submit(b, gridCores, 5, only("b"))
		g.submit(g.sites[2], gridCores, 5, only("c"))
		job := g.submit(a, 1, 20, offers.Asking{Options: submit.Options{NoRestart: true}})
		g.settle()
		g.cut(a, true)
		time.Sleep(4 * gridTakeover)
		assert.True(t, slices.ContainsFunc(g.read(b, job).Meta.Messages, func(m ivoa.Message) bool {
			return m.Text == "it can't move to another site: it must not run twice"
		}))
		g.cut(a, false)
		time.Sleep(30 * time.Second)
		assert.Equal(t, ivoa.SessionCompleted, g.read(b, job).Phase)
		assert.Equal(t, 1, g.started(job))
	})
}

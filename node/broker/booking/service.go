// Package booking connects a node to its scheduler. It describes sessions and executors to
// package scheduling, runs a cycle when something happens, and applies the plan. It also keeps
// the holds of offers and maintenance windows, applies the site's rules and quotas, and places the further starts of jobs.
package booking

import (
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/broker/space"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

// Service keeps the timelines.
type Service struct {
	*site.Node
	Space        *space.Service
	Failed       FailedRules
	billing      *billing.Service
	memory       engine.State[state]
	reconsiderer *worker.Worker[identity.UUID]
	// reweigher reconsiders the jobs that have a hold. They need no allowance, and must not wait behind those that do.
	reweigher *worker.Worker[identity.UUID]
	due       func(*engine.Tx, *Pool)
	preempt   func(*engine.Tx, *store.Session, scheduling.Instant)
	drain     func(*engine.Tx, store.Closure)
	usage     *worker.Worker[struct{}]
}

type state struct {
	steered      scheduling.Instant // when an array last began to avoid a pool
	steeredUntil scheduling.Instant // no array avoids any pool after it

	pools     map[identity.UUID]*Pool
	ordered   []*Pool          // the same by their ids; nil: they have changed
	freed     []*Pool          // that wait for the next backfill
	site      *scheduling.Site // the scheduler's view of them, and of the sessions that wait
	executors map[identity.UUID]*Executor
	dueTimers map[identity.UUID]scheduling.Instant // when each waiting session is next checked for being due
	sets      map[identity.UUID]*store.OfferSet    // with offers that are open
	made      map[identity.UUID]identity.UUID      // those of sets, by the set of another node that they are for
	open      map[string][]*store.OfferSet         // open offer sets by user, the oldest first
	kept      map[identity.UUID]*store.Kept        // storage that outlives its session
	accepted  []identity.UUID                      // since WAITING was last written
	unlogged  []identity.UUID                      // see trackWait
	closures  []store.Closure
	room      roomQueue
	aside     map[identity.UUID]bool // the jobs that wait for an obstacle, and aren't held
	reclose   scheduling.Instant     // when a timer applies the closures next
	tally     *policy.Tally          // what quotas count
	began     scheduling.Instant     // when this state was built
	wake      scheduling.Instant     // when a timer serves the queue next; 0: none is set
	stopping  bool
}

// New returns a service without pools.
func New(node *site.Node, billing *billing.Service) *Service {
	svc := &Service{Node: node, billing: billing, Space: space.New(node)}
	svc.Space.OnMeasured = svc.measured
	svc.reconsiderer = site.NewJobWorker(node, site.ByID, svc.reconsider, worker.Options[identity.UUID]{
		Name: "series", MaxCalls: 1, Retry: backoff.Backoff{Min: storePause, Max: storePause},
	})
	svc.reweigher = site.NewJobWorker(node, site.ByID, svc.reconsider, worker.Options[identity.UUID]{Name: "holds", MaxCalls: 1})
	svc.usage = site.NewWorker(node, (&usageReader{Service: svc}).update, worker.Options[struct{}]{Name: "usage", Pause: usagePause})
	billing.NamePools(svc.PoolName)
	return svc
}

// PoolName is the name of the executor whose own a pool is, "" for the node's.
func (svc *Service) PoolName(tx *engine.Tx, id identity.UUID) string {
	if e := svc.state(tx).executors[id]; e != nil {
		return e.Registration.Name
	}
	return ""
}

// OnDue has a function called when a session has become due in a pool. It is called before
// the first decision.
func (svc *Service) OnDue(due func(*engine.Tx, *Pool)) { svc.due = due }

// OnPreempt sets the function that tells a running session to stop by a deadline. It is called before the first
// transaction.
func (svc *Service) OnPreempt(preempt func(*engine.Tx, *store.Session, scheduling.Instant)) {
	svc.preempt = preempt
}

// ApplyPolicy gives the scheduler the site's present policy.
func (svc *Service) ApplyPolicy(tx *engine.Tx) {
	svc.state(tx).site.SetPolicy(svc.SchedulingPolicy())
	svc.serveQueue(tx)
	svc.reconsiderAll(tx)
}

func (svc *Service) state(tx *engine.Tx) *state { return svc.memory.In(tx) }

// Reset forgets everything, before it is read anew.
func (svc *Service) Reset(tx *engine.Tx) {
	svc.usage.Add(struct{}{})
	*svc.state(tx) = state{
		pools: map[identity.UUID]*Pool{}, site: scheduling.NewSite(), executors: map[identity.UUID]*Executor{},
		dueTimers: map[identity.UUID]scheduling.Instant{},
		sets:      map[identity.UUID]*store.OfferSet{}, made: map[identity.UUID]identity.UUID{}, open: map[string][]*store.OfferSet{},
		kept: map[identity.UUID]*store.Kept{}, tally: policy.NewTally(svc.Policy()), stopping: svc.state(tx).stopping,
		began: tx.Now(), room: newRoomQueue(), aside: map[identity.UUID]bool{},
	}
	svc.Space.Reset(tx)
	svc.ApplyPolicy(tx)
}

// Pools are all pools, by their ids; the node's own is that of the zero UUID.
func (svc *Service) Pools(tx *engine.Tx) map[identity.UUID]*Pool { return svc.state(tx).pools }

// Executors are all registered executors.
func (svc *Service) Executors(tx *engine.Tx) map[identity.UUID]*Executor {
	return svc.state(tx).executors
}

// OpenSets are the offer sets with offers that are open.
func (svc *Service) OpenSets(tx *engine.Tx) map[identity.UUID]*store.OfferSet {
	return svc.state(tx).sets
}

// SetsForPeers are the open offer sets that were made for other nodes', by those.
func (svc *Service) SetsForPeers(tx *engine.Tx) map[identity.UUID]identity.UUID {
	return svc.state(tx).made
}

// OpenSetsOf lists a user's open offer sets, the oldest first.
func (svc *Service) OpenSetsOf(tx *engine.Tx, user string) []*store.OfferSet {
	return svc.state(tx).open[user]
}

// Tally is what quotas count.
func (svc *Service) Tally(tx *engine.Tx) *policy.Tally { return svc.state(tx).tally }

// Stopping reports whether the node is stopping.
func (svc *Service) Stopping(tx *engine.Tx) bool { return svc.state(tx).stopping }

// Stop has every poll answered from now on.
func (svc *Service) Stop(tx *engine.Tx) {
	svc.state(tx).stopping = true
	svc.LetPollsGo(tx)
}

// LetPollsGo answers all polls that are held back.
func (svc *Service) LetPollsGo(tx *engine.Tx) {
	for _, p := range svc.state(tx).pools {
		p.Scatter(tx)
	}
}

// Changed keeps queues and quotas as they must be when a session changes.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	svc.count(tx, was, is)
	svc.trackAside(tx, is)
	svc.trackRoom(tx, was, is)
	svc.updateJob(tx, was, is)
	svc.trackQuarantine(tx, is)
	svc.trackWait(tx, is)
}

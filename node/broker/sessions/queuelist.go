package sessions

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

// QueueFilter selects what a report on the queue or the shares lists.
type QueueFilter struct {
	Sites []identity.NodeName // none: all
	User  string              // "": all that the caller may see
	Limit int                 // for each site
}

// Queue lists what waits at each site. Of other users' jobs, an ordinary user gets only counts.
func (svc *Service) Queue(ctx context.Context, caller identity.Caller, filter QueueFilter) (*ivoa.SiteList[ivoa.SiteQueue], error) {
	user, err := svc.whoseQueue(caller, filter.User)
	if err != nil {
		return nil, err
	}
	return gather(ctx, svc, caller, filter, "queue", func(ctx context.Context, node identity.NodeName, q fanout.QueueQuery) (queue ivoa.SiteQueue, err error) {
		if node != svc.Name {
			return svc.Network.Queue(ctx, caller, node, q)
		}
		svc.Engine.Decide(func(tx *engine.Tx) { queue = svc.ownQueue(tx, user, q.Limit) })
		return queue, nil
	})
}

// Shares lists usage and shares at each site. An ordinary user gets only the accounts on her own paths.
func (svc *Service) Shares(ctx context.Context, caller identity.Caller, filter QueueFilter) (*ivoa.SiteList[ivoa.SiteShares], error) {
	user, err := svc.whoseQueue(caller, filter.User)
	if err != nil {
		return nil, err
	}
	return gather(ctx, svc, caller, filter, "shares", func(ctx context.Context, node identity.NodeName, q fanout.QueueQuery) (ivoa.SiteShares, error) {
		if node != svc.Name {
			return svc.Network.Shares(ctx, caller, node, q)
		}
		return svc.ownShares(user, q.Limit), nil
	})
}

// gather gets a report from each wanted site at once. A peer that asks gets only this site's.
func gather[T any](ctx context.Context, svc *Service, caller identity.Caller, filter QueueFilter, subject string,
	report func(context.Context, identity.NodeName, fanout.QueueQuery) (T, error),
) (*ivoa.SiteList[T], error) {
	if err := svc.offers.CheckSites(caller, filter.Sites); err != nil {
		return nil, err
	}
	alive := map[identity.NodeName]bool{svc.Name: true}
	nodes := []identity.NodeName{svc.Name}
	if svc.offers.AsksOthers(caller) {
		for _, s := range svc.Sites() {
			if !s.Self {
				alive[s.Node], nodes = s.Alive, append(nodes, s.Node)
			}
		}
	}
	nodes = slices.DeleteFunc(nodes, func(node identity.NodeName) bool {
		return len(filter.Sites) > 0 && !slices.Contains(filter.Sites, node)
	})
	slices.Sort(nodes)

	ctx, cancel := context.WithTimeout(ctx, max(svc.Placement.Deadline, fanout.Patience))
	defer cancel()
	query := fanout.QueueQuery{User: filter.User, Limit: min(cmp.Or(filter.Limit, defaultPage), maxPage)}
	reports, failures := make([]T, len(nodes)), make([]error, len(nodes))
	var asking worker.Group
	for i, node := range nodes {
		if failures[i] = errUnreachable; alive[node] {
			asking.Go(func() { reports[i], failures[i] = report(ctx, node, query) })
		}
	}
	asking.Wait()

	list := &ivoa.SiteList[T]{Sites: []T{}}
	for i, node := range nodes {
		if failures[i] == nil {
			list.Sites = append(list.Sites, reports[i])
			continue
		}
		list.Messages = append(list.Messages, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelWarn, MessageMissing,
			"{site} doesn't show its "+subject+": {reason}", "site", string(node), "reason", failures[i].Error()))
	}
	return list, nil
}

var errUnreachable = &fanout.Fault{Kind: fanout.Unreachable, Detail: "it can't be reached at the moment"}

// ownQueue lists the first waiting jobs of a user, or of all if user is "". It doesn't walk through the queue.
func (svc *Service) ownQueue(tx *engine.Tx, user string, limit int) ivoa.SiteQueue {
	scheduler := svc.booking.Scheduler(tx)
	queue := ivoa.SiteQueue{
		Site: string(svc.Name), Running: len(svc.dispatch.Attempts(tx)), Queued: scheduler.QueueLength(), Held: scheduler.HeldJobs(), Jobs: []ivoa.WaitingJob{},
	}
	aside := svc.booking.SetAsideJobs(tx)
	queue.Queued, queue.Held = queue.Queued+aside, queue.Held-aside
	var unplaced []*store.Session // the scheduler doesn't know them
	for _, s := range tx.Resident() {
		isHeld := s.In(store.StageDeferred) && s.Held
		if isHeld {
			queue.Held++
		}
		if (isHeld || s.In(store.Unplaced) && store.ObstacleOf(s) != nil) && (user == "" || string(s.Owners.User.ID) == user) {
			unplaced = append(unplaced, s)
		}
		if s.In(store.StageDeferred) && store.ObstacleOf(s) != nil {
			queue.Queued++
		}
		if s.Array != nil && s.In(store.StageParent) {
			queue.PendingRuns += s.Array.Pending().Count()
		}
	}
	var booked []*store.Session
	for _, p := range svc.booking.Pools(tx) {
		for _, m := range p.Booked.Members {
			s := tx.Session(identity.UUID(m.Job.ID))
			if svc.booking.WaitOf(tx, s).HasSlot {
				queue.Reserved++
			} else {
				queue.Queued++
			}
			if s != nil && (user == "" || string(s.Owners.User.ID) == user) {
				booked = append(booked, s)
			}
		}
	}
	slices.SortFunc(booked, func(a, b *store.Session) int {
		return cmp.Or(cmp.Compare(a.Plan.Start, b.Plan.Start), store.CompareUUIDs(a.ID, b.ID))
	})
	for _, s := range booked[:min(len(booked), limit)] {
		wait := svc.booking.WaitOf(tx, s)
		job := documents.ViewWaiting(s, wait.Reason)
		if !wait.HasSlot {
			job.Start, job.Reserved = ivoa.Time{}, false
		}
		queue.Jobs = append(queue.Jobs, job)
	}

	var first []scheduling.Estimate
	forecast, room, total := scheduler.Forecast(tx.Now()), limit-len(queue.Jobs), scheduler.QueueLength()+scheduler.HeldJobs()
	if user == "" {
		first = forecast.First(room)
	} else {
		first, total = forecast.FirstOf(accountOf(user), room)
	}
	for _, e := range first {
		if s := tx.Session(identity.UUID(e.Job.ID)); s != nil { // read from the store, if it is paged out
			s = booking.WithEstimate(s, e)
			queue.Jobs = append(queue.Jobs, documents.ViewWaiting(s, svc.booking.WaitOf(tx, s).Reason))
		}
	}
	slices.SortFunc(unplaced, func(a, b *store.Session) int { return store.CompareUUIDs(a.ID, b.ID) })
	for _, s := range unplaced[:min(len(unplaced), limit-len(queue.Jobs))] {
		queue.Jobs = append(queue.Jobs, documents.ViewWaiting(s, svc.booking.WaitOf(tx, s).Reason))
	}
	queue.More = len(booked) + total + len(unplaced) - len(queue.Jobs)
	return queue
}

// accountOf is the name of a user's accounts in the tree of shares.
func accountOf(user string) string { return accounting.User(accounting.OwnerID(user)).String() }

// ownShares lists the first accounts on the paths of a user, or all if user is "".
func (svc *Service) ownShares(user string, limit int) ivoa.SiteShares {
	var standings []scheduling.Standing
	svc.Engine.Decide(func(tx *engine.Tx) { standings = svc.booking.Scheduler(tx).Shares(tx.Now()) })
	key := func(path []string) string { return strings.Join(path, "\x00") }
	children, hers := map[string]int{}, map[string]bool{}
	for _, s := range standings {
		last := len(s.Path) - 1
		children[key(s.Path[:last])]++
		for i := 0; i <= last && s.Path[last] == accountOf(user); i++ {
			hers[key(s.Path[:i+1])] = true
		}
	}
	if user != "" {
		standings = slices.DeleteFunc(standings, func(s scheduling.Standing) bool { return !hers[key(s.Path)] })
	}
	shares := ivoa.SiteShares{
		Site: string(svc.Name), HalfLife: store.Duration(svc.booking.SchedulingPolicy().HalfLife), Accounts: []ivoa.AccountShare{}, More: max(0, len(standings)-limit),
	}
	for _, s := range standings[:len(standings)-shares.More] {
		hours := s.Usage.Times(float64(scheduling.Second) / float64(scheduling.Hour))
		shares.Accounts = append(shares.Accounts, ivoa.AccountShare{
			Path: s.Path, Weight: s.Weight, Share: s.Share, Used: s.Used, CoreHours: hours.Cores, MemoryGiBHours: hours.Memory, GPUHours: hours.GPUs,
			Rank: s.Rank, Siblings: children[key(s.Path[:len(s.Path)-1])], RunningCores: s.Running.Cores, Queued: s.Queued,
		})
	}
	return shares
}

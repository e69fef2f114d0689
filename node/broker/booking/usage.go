package booking

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/scheduling"
)

const (
	// usagePause paces the reads of the record for usage at other sites.
	usagePause = 2 * time.Second
	// recently is how far back each reading looks for attempts that have reached the record meanwhile.
	recently = scheduling.Minute
	// rereadEvery is how often a reading looks at the whole history instead, for sites that were cut off.
	rereadEvery = 10 * scheduling.Minute
	// halfLives is how far back the history counts: older usage has decayed to 3 %.
	halfLives = 5
	// usagePage bounds the attempts that are read in one view of the record.
	usagePage = 2048
)

// usageReader follows the record, and tells the scheduler what owners use at other sites, and have used here before
// the node started. The scheduler counts newer attempts of this node itself, so a site that is cut off still knows its own.
type usageReader struct {
	*Service
	site   *scheduling.Site
	began  scheduling.Instant // when the site's state was built
	reread scheduling.Instant
	// newest is the last attempt read of each node. A node's attempts reach the record in order.
	newest  map[identity.Tag]ledger.Opening
	open    map[[16]byte]struct{} // attempts that hadn't ended
	running map[*scheduling.Account]scheduling.Usage
}

// RunUsage keeps the scheduler's usage up to date until ctx ends.
func (svc *Service) RunUsage(ctx context.Context) {
	if svc.Network == nil { // the scheduler counts all new attempts itself
		svc.usage.Run(ctx)
		return
	}
	svc.FollowRecord(ctx, svc.usage)
}

func (r *usageReader) update(ctx context.Context, key struct{}) error {
	r.Engine.Decide(func(tx *engine.Tx) {
		if state := r.state(tx); state.site != r.site {
			*r = usageReader{Service: r.Service, site: state.site, began: state.began, newest: map[identity.Tag]ledger.Opening{}, open: map[[16]byte]struct{}{}}
		}
	})
	err := r.read(ctx, r.Now())
	if err != nil && ctx.Err() == nil {
		r.Log.Warn("usage can't be read from the record: fair share goes on with the usage that it knows", "error", err)
	}
	if len(r.open) > 0 { // their usage grows without a command
		r.usage.Add(key)
	}
	r.usage.AddAfter(key, r.reread.Add(rereadEvery).Sub(r.Now()).Duration())
	return err
}

func (r *usageReader) read(ctx context.Context, now scheduling.Instant) error {
	oldest := now.Add(-halfLives * r.SchedulingPolicy().HalfLife)
	from := now.Add(-recently)
	if now.Sub(r.reread) >= rereadEvery {
		from, r.reread = oldest, now
	}
	// A node that shows up after a silence may have delivered older attempts, too.
	start := from
	err := r.scan(ctx, from, func(o ledger.Opening) {
		if r.isNew(o) {
			start = min(start, max(oldest, scheduling.Instant(r.newest[identity.UUID(o.Ref).Owner()].Time)))
		}
	})
	if err != nil {
		return err
	}
	if err := r.scan(ctx, start, func(o ledger.Opening) {
		if r.isNew(o) {
			r.newest[identity.UUID(o.Ref).Owner()], r.open[o.Ref] = o, struct{}{}
		}
	}); err != nil {
		return err
	}
	return r.charge(ctx, now)
}

// scan visits the attempts that were opened from an instant on.
func (r *usageReader) scan(ctx context.Context, from scheduling.Instant, visit func(ledger.Opening)) error {
	for after := (ledger.Opening{Time: accounting.Instant(from)}); ; {
		var page []ledger.Opening
		if err := r.Record.View(ctx, func(view accounting.View) error {
			page = ledger.Openings(view, after, usagePage)
			return nil
		}); err != nil {
			return err
		}
		for _, o := range page {
			visit(o)
		}
		if len(page) < usagePage {
			return nil
		}
		after = page[len(page)-1]
	}
}

func (r *usageReader) isOwn(ref [16]byte) bool { return identity.UUID(ref).Owner() == r.Name.Tag() }

func (r *usageReader) isNew(o ledger.Opening) bool {
	newest := r.newest[identity.UUID(o.Ref).Owner()]
	return cmp.Or(cmp.Compare(o.Time, newest.Time), bytes.Compare(o.Ref[:], newest.Ref[:])) > 0 &&
		(!r.isOwn(o.Ref) || scheduling.Instant(o.Time) < r.began)
}

// charge reads the open attempts. It charges those that have ended, and reports what the others have used so far.
func (r *usageReader) charge(ctx context.Context, now scheduling.Instant) error {
	running := map[*scheduling.Account]scheduling.Usage{}
	for refs := range slices.Chunk(slices.Collect(maps.Keys(r.open)), usagePage) {
		attempts := make([]ledger.AttemptUsage, len(refs))
		if err := r.Record.View(ctx, func(view accounting.View) (err error) {
			for i := 0; i < len(refs) && err == nil; i++ {
				attempts[i], err = ledger.UsageOf(view, refs[i])
			}
			return err
		}); err != nil {
			return err
		}
		r.Engine.Decide(func(*engine.Tx) {
			for i, a := range attempts {
				r.count(refs[i], a, running, now)
			}
		})
	}
	r.Engine.Decide(func(*engine.Tx) {
		for owner := range r.running {
			r.site.SetElsewhere(owner, scheduling.Usage{})
		}
		for owner, used := range running {
			r.site.SetElsewhere(owner, used)
		}
	})
	r.running = running
	r.open = maps.Collect(maps.All(r.open)) // a map never shrinks, and after a start it has had weeks of attempts
	return nil
}

func (r *usageReader) count(ref [16]byte, a ledger.AttemptUsage, running map[*scheduling.Account]scheduling.Usage, now scheduling.Instant) {
	if a.Phase == "" {
		delete(r.open, ref)
		return
	}
	owner := r.site.Account(AccountPath(a.Owners)...)
	size := scheduling.Resources{Cores: a.Size.Cores, Memory: a.Size.Memory, GPUs: a.Size.GPUs}
	switch ended := scheduling.Instant(cmp.Or(a.Ended, a.Stalled)); {
	case ended == 0 && !r.isOwn(ref):
		// Bounded, since a site that is lost never closes its attempts.
		running[owner] = running[owner].Add(size.For(min(max(0, now.Sub(scheduling.Instant(a.Opened))), r.SchedulingPolicy().HalfLife)))
	case ended != 0:
		delete(r.open, ref)
		if !r.isOwn(ref) || ended <= r.began {
			r.site.Charge(owner, usageOf(a.Resources), ended, now)
		}
	}
}

func usageOf(quantities []accounting.Quantity) (u scheduling.Usage) {
	for _, q := range quantities {
		switch q.Name {
		case accounting.CoreSeconds:
			u.Cores = q.Value()
		case accounting.MemoryGiBSeconds:
			u.Memory = q.Value()
		case accounting.GPUSeconds:
			u.GPUs = q.Value()
		}
	}
	return u
}

// AccountPath returns the payer's path in the tree of shares: TAG, programme, proposal and user, as far as there are any.
func AccountPath(o accounting.Owners) (path []string) {
	for _, owner := range []accounting.Owner{
		{Kind: accounting.KindTAG, ID: o.TAG.ID}, {Kind: accounting.KindProgramme, ID: o.Programme.ID}, accounting.Proposal(o.Proposal.ID),
	} {
		if owner.ID != "" {
			path = append(path, owner.String())
		}
	}
	return append(path, accounting.User(o.User.ID).String())
}

package node

import (
	"cmp"
	"maps"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/scheduling"
	"starling/scheduling/bandwidth"
)

// outlook is how far a digest's profile reaches: what is to start later is decided by
// what a node offers, not by its digest.
const outlook = scheduling.Day

// mostOutlined bounds the pools whose timelines are looked at for one digest.
const mostOutlined = 32

// mostSaid is how long the words of a digest are, in bytes.
const mostSaid = 500

// Digest is what this node tells the others of itself: how it is now (but for the
// hash of the slow part), and what it can do and asks for it. It takes some
// microseconds of the lock.
func (b *Broker) Digest() (digest.Fast, digest.Slow) {
	fast := digest.Fast{Closed: len(b.Ready()) > 0}
	slow := digest.Slow{
		Rates:              b.Billing.RatesAt(b.site.Options.Now()),
		ComputePerformance: b.site.Site.ComputePerformance,
		MaxDuration:        b.site.Offers.MaxDuration.Seconds(),
		Extras:             true,
		Stores:             b.site.Home != "" || len(b.site.Stores) > 0,
	}
	abilities := map[string]bool{} // kinds; true of those that are really run
	schemes := map[string]bool{}
	attributes := map[string]map[string]bool{}
	var machines scheduling.Machines
	clusters := false // some pool is of several machines
	var transfers *bandwidth.Model
	b.site.Engine.Decide(func(tx *engine.Tx) {
		now := tx.Now()
		fast.Closed = fast.Closed || b.booking.NodeClosed(tx)
		for _, c := range b.booking.Closures(tx) {
			if c.Executor.IsZero() {
				slow.Maintenance = text.Line(b.booking.ClosureMessage(c, "", now, ivoa.LevelInfo).Text, mostSaid)
			}
		}
		slow.Trouble, slow.Sick = b.booking.Sickness(tx)
		if slow.Trouble == "" && !fast.Closed && b.booking.WithoutExecutor(tx) > 0 { // no count: each change is gossiped
			slow.Trouble = "jobs wait that no executor can run at present"
		}
		transfers = b.Dispatch.Transfers(tx)
		fast.Running = len(b.Dispatch.Attempts(tx))
		fast.Queue = b.booking.Scheduler(tx).QueueLength()
		var best roomy
		var longest scheduling.Span // that a pool gives a job
		for _, p := range b.booking.Pools(tx) {
			fast.Queue += len(p.Booked.Members)
			alive, given, shunned := 0, scheduling.Resources{}, true
			for _, e := range p.Executors {
				if !e.Alive(now) {
					continue
				}
				alive++
				shunned = shunned && e.Shunned(false, now)
				r := e.Registration
				given = given.Max(scheduling.Resources(r.Capacity))
				for _, k := range r.Kinds {
					abilities[k] = abilities[k] || !r.Simulated
				}
				if len(r.Images) > 0 { // it runs some, and says which when it is asked
					abilities[ivoa.KindDockerContainer] = true
				}
				for _, s := range r.Schemes {
					schemes[s] = true
				}
				for name, values := range r.Attributes {
					if attributes[name] == nil {
						attributes[name] = map[string]bool{}
					}
					for _, value := range values {
						attributes[name][value] = true
					}
				}
				if b.Offers.Locates(r) { // replicas in the site's own elements have URLs
					abilities[ivoa.KindSkaoData] = abilities[ivoa.KindSkaoData] || !r.Simulated
				}
			}
			fast.Executors += alive
			capacity := p.Timeline.Capacity()
			if alive > 0 { // what none of them can give is of no use to anybody
				capacity = capacity.Min(given)
			} else {
				continue
			}
			if clusters = clusters || len(p.Timeline.Machines) > 0; len(p.Timeline.Machines) > 0 {
				machines = append(machines, p.Timeline.Machines...)
			} else {
				machines = append(machines, capacity)
			}
			longest = max(longest, cmp.Or(p.MaxDuration, scheduling.SpanOf(b.site.Offers.MaxDuration)))
			fast.Capacity = fast.Capacity.Add(capacity)
			fast.Largest = fast.Largest.Max(capacity)
			if shunned {
				continue
			}
			free := p.Timeline.Free(now).Min(capacity).Max(scheduling.Resources{})
			fast.Free = fast.Free.Add(free.Add(p.Timeline.Offered(now)).Min(capacity))
			best.consider(p, free)
		}
		if longest > 0 {
			slow.MaxDuration = min(slow.MaxDuration, longest.Duration().Seconds())
		}
		window := now.From(outlook)
		for _, l := range scheduling.Outline(best.lines(), window, digest.MaxPoints) {
			fast.Profile = append(fast.Profile, digest.Point{After: l.At.Sub(window.Start), Free: l.Free.Min(fast.Largest).Max(scheduling.Resources{})})
		}
	})
	for _, e := range b.site.Transfers.Elements {
		if e.Name == bandwidth.Cache {
			continue
		}
		slow.Elements = append(slow.Elements, digest.Element{Name: e.Name, Host: e.Host, Bandwidth: float64(e.Rate)})
	}
	for _, l := range transfers.Links() {
		slow.Links = append(slow.Links, digest.Link{Source: l.Source, Bandwidth: float64(l.Rate), Samples: l.Samples})
	}
	for kind, real := range abilities {
		slow.Kinds = append(slow.Kinds, kind)
		if !real {
			slow.Simulated = append(slow.Simulated, kind)
		}
	}
	for scheme := range schemes {
		slow.Schemes = append(slow.Schemes, scheme)
	}
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		slow.Attributes = append(slow.Attributes, digest.Attribute{Name: name, Values: slices.Sorted(maps.Keys(attributes[name]))})
	}
	if clusters {
		for _, m := range machines {
			slow.Machines = append(slow.Machines, despatch.Capacity(m))
		}
		slices.SortFunc(slow.Machines, func(a, b despatch.Capacity) int { // so that the same are told in the same words
			return cmp.Or(cmp.Compare(b.Cores, a.Cores), cmp.Compare(b.Memory, a.Memory), cmp.Compare(b.Storage, a.Storage), cmp.Compare(b.GPUs, a.GPUs))
		})
		slow.Machines = slices.Compact(slow.Machines)
	}
	slices.Sort(slow.Kinds)
	slices.Sort(slow.Simulated)
	slices.Sort(slow.Schemes)
	return fast, slow
}

// roomy chooses the timelines to tell of: of each resource, those with the most of it
// free now. Where many are alike, none of them is missed for long.
type roomy struct {
	few [4][]candidate // of each resource the best, who has most first
}

type candidate struct {
	line *scheduling.Timeline
	free [4]int64
	pool identity.UUID
}

// consider takes a pool in, if it is among the best.
func (r *roomy) consider(p *booking.Pool, free scheduling.Resources) {
	c := candidate{line: p.Timeline, free: [4]int64{free.Cores, free.Memory, free.Storage, free.GPUs}, pool: p.ID}
	for i := range r.few {
		few := r.few[i]
		at, _ := slices.BinarySearchFunc(few, c, func(x, y candidate) int {
			return cmp.Or(cmp.Compare(y.free[i], x.free[i]), slices.Compare(x.pool[:], y.pool[:]))
		})
		if at == mostOutlined/len(r.few) {
			continue
		}
		few = slices.Insert(few, at, c)
		r.few[i] = few[:min(len(few), mostOutlined/len(r.few))]
	}
}

func (r *roomy) lines() (lines []*scheduling.Timeline) {
	for _, few := range r.few {
		for _, c := range few {
			if !slices.Contains(lines, c.line) {
				lines = append(lines, c.line)
			}
		}
	}
	return lines
}

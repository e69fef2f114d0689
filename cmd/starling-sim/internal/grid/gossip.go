package grid

import (
	"slices"
	"strconv"

	"starling/federation/digest"
	"starling/federation/identity"
	"starling/federation/shortlist"
	"starling/scheduling"
)

// As in a node.
const (
	outlook     = scheduling.Day         // how far a digest's profile reaches
	repeatEvery = 15 * scheduling.Second // how often an unchanged digest is sent again
	digestBytes = 600
)

const jobKind = "urn:starling:executable:process-1.0"

// gossip is what the sites know of each other. A site publishes its digest at most once in each refresh interval, at
// its own phase, and all others have it at once. Digests are therefore up to one interval old.
type gossip struct {
	sim         *simulation
	known       []digest.Known // by site
	peers       []peer         // by site
	byName      map[identity.NodeName]*site
	unconfirmed []*shortlist.Unconfirmed // by the site that has sent the jobs
}

// peer is the state of a site's gossip.
type peer struct {
	phase scheduling.Span    // within the refresh interval
	made  scheduling.Instant // when its digest was made, or repeated
	stale bool               // the site has changed since
}

func newGossip(sim *simulation) *gossip {
	g := &gossip{sim: sim, byName: map[identity.NodeName]*site{}}
	slow := &digest.Slow{Kinds: []string{jobKind}}
	for _, s := range sim.sites {
		name := identity.NodeName("site-" + strconv.Itoa(s.index))
		g.byName[name] = s
		g.known = append(g.known, digest.Known{Node: name, Alive: true, Said: true, Fast: s.digest(), Slow: slow})
		g.peers = append(g.peers, peer{phase: scheduling.Span(sim.random.Int64N(int64(sim.refresh))), made: sim.now})
		g.unconfirmed = append(g.unconfirmed, shortlist.NewUnconfirmed())
	}
	return g
}

// digest is what a node's Digest method returns for such a site.
func (s *site) digest() digest.Fast {
	line, now := s.pool.Timeline, s.sim.now
	fast := digest.Fast{
		Capacity: line.Capacity(), Largest: line.Capacity(), Free: line.Free(now),
		Queue: len(s.pool.Booked.Members) + s.QueueLength(), Running: s.running, Executors: 1,
	}
	for _, l := range scheduling.Outline([]*scheduling.Timeline{line}, now.From(outlook), digest.MaxPoints) {
		fast.Profile = append(fast.Profile, digest.Point{After: l.At.Sub(now), Free: l.Free})
	}
	return fast
}

// nextTick returns the first instant after now of a clock with a period and a phase.
func nextTick(now scheduling.Instant, period, phase scheduling.Span) scheduling.Instant {
	return now.Add(period - (scheduling.Span(now)+period-phase%period)%period)
}

func (g *gossip) changed(s *site) {
	if p := &g.peers[s.index]; !p.stale {
		g.repeat(s.index)
		p.stale = true
		g.sim.timers.set(timer{digestDue, s.index}, nextTick(g.sim.now, g.sim.refresh, p.phase))
	}
}

func (g *gossip) publish(s *site) error {
	fast, err := digest.Decode(s.digest().Encode(digestBytes))
	if err != nil {
		return err
	}
	g.known[s.index].Fast = fast
	g.peers[s.index].made, g.peers[s.index].stale = g.sim.now, false
	if g.sim.strategy == Moves && oneCore.Fits(fast.Free) {
		g.sim.roomAppeared(s)
	}
	return nil
}

// repeat catches up with the repetitions of an unchanged site's digest. It shifts the profile, which is much cheaper
// than a timer and a new digest for each.
func (g *gossip) repeat(site int) {
	p, every := &g.peers[site], max(repeatEvery, g.sim.refresh)
	age := g.sim.now.Sub(p.made)
	if p.stale || age < every {
		return
	}
	shift := age - age%every
	p.made = p.made.Add(shift)
	profile := g.known[site].Fast.Profile
	for len(profile) > 1 && profile[1].After <= shift {
		profile = profile[1:]
	}
	for i := range profile {
		profile[i].After = max(0, profile[i].After-shift)
	}
	g.known[site].Fast.Profile = profile
}

// showsRoom reports whether the digest of a site other than the viewer and the excluded ones shows a free core.
func (g *gossip) showsRoom(viewer int, excluded []int) bool {
	for i := range g.known {
		if g.known[i].Fast.Free.Cores > 0 && i != viewer && !slices.Contains(excluded, i) {
			return true
		}
	}
	return false
}

// shortList returns the other sites that a viewer asks for offers.
func (g *gossip) shortList(viewer int, demand scheduling.Demand, excluded []int) (sites []*site) {
	for i := range g.known {
		g.repeat(i)
		k := &g.known[i]
		k.Age, k.Self = g.sim.now.Sub(g.peers[i].made).Duration(), i == viewer
	}
	for _, i := range excluded {
		g.known[i].Self = true // so that Choose skips it
	}
	chosen, _ := shortlist.Choose(shortlist.Request{Demand: demand, Kind: jobKind, Now: g.sim.now}, g.known, g.unconfirmed[viewer], g.sim.random.IntN)
	for _, c := range chosen {
		sites = append(sites, g.byName[c.Node])
	}
	return sites
}

// sent lets a site remember the slot that it has taken at another, whose digest doesn't show it yet.
func (g *gossip) sent(from, job int, o offer) {
	g.unconfirmed[from].Sent(g.known[o.site.index].Node, entry(job), o.Slot, g.sim.now)
}

package grid

import (
	"starling/scheduling"
	"starling/scheduling/placement"
)

// Strategy is a way to decide where a job runs. All strategies use the same scheduler within a site.
type Strategy string

// The strategies.
const (
	Alone   Strategy = "alone"   // at the site that the log names
	Random  Strategy = "random"  // at the site of a random core
	Offers  Strategy = "offers"  // at the site with the best offer, of its own and those on the short list
	Moves   Strategy = "moves"   // as Offers, and waiting jobs move
	Central Strategy = "central" // from one queue for all cores
)

// Strategies lists all strategies.
func Strategies() []Strategy { return []Strategy{Alone, Random, Offers, Moves, Central} }

func (s Strategy) readsDigests() bool { return s == Offers || s == Moves }

// submit places a job that has just arrived.
func (sim *simulation) submit(i int) error {
	demand, home := sim.demandOf(i), sim.jobs[i].home
	var asked []*site
	switch sim.strategy {
	case Alone:
		asked = []*site{sim.sites[home]}
	case Random:
		asked = []*site{sim.randomSite()}
	case Central:
		asked = sim.sites
	default:
		asked = append(sim.gossip.shortList(home, demand, nil), sim.sites[home])
	}
	best, err := sim.bestOffer(i, demand, asked)
	if err != nil {
		return err
	}
	return sim.accept(i, home, demand, best)
}

func (sim *simulation) demandOf(i int) scheduling.Demand {
	return scheduling.Demand{Min: oneCore, Max: oneCore, Duration: sim.jobs[i].booked}
}

// randomSite draws a site in proportion to its size. A uniform draw would flood the small sites.
func (sim *simulation) randomSite() *site {
	core, i := sim.random.Int64N(sum(sim.sizes)), 0
	for ; core >= sim.sizes[i]; i++ {
		core -= sim.sizes[i]
	}
	return sim.sites[i]
}

// offer is a live offer of a site.
type offer struct {
	scheduling.Proposal
	site  *site
	start scheduling.Instant // of the program
}

// bestOffer asks some sites, at least one, and ranks their offers by the default policy.
func (sim *simulation) bestOffer(i int, demand scheduling.Demand, asked []*site) (offer, error) {
	offers, options := make([]offer, len(asked)), make([]placement.Option, len(asked))
	for n, s := range asked {
		proposal, err := s.offer(i, demand)
		if err != nil {
			return offer{}, err
		}
		start := proposal.Slot.Start.Add(demand.Preparing)
		offers[n] = offer{proposal, s, start}
		options[n] = placement.Option{Asked: sim.now, Start: start, End: start.Add(demand.Duration), Resources: demand.Min}
	}
	if len(offers) == 1 {
		return offers[0], nil
	}
	policy, err := placement.ByName(placement.Default)
	if err != nil {
		return offer{}, err
	}
	return offers[placement.Rank(policy, options, sim.random.IntN)[0].Option], nil
}

// accept accepts an offer on behalf of the site that asked for it.
func (sim *simulation) accept(i, from int, demand scheduling.Demand, o offer) error {
	if sim.gossip != nil && o.site.index != from {
		sim.gossip.sent(from, i, o)
	}
	if sim.strategy == Moves {
		sim.planMoves(o.site, 0)
	}
	return o.site.accept(i, demand, o.Proposal)
}

package lake

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"starling/scheduling"
	"starling/scheduling/bandwidth"
	"starling/scheduling/placement"
)

// Result is what came of one way to place requests.
type Result struct {
	Placement string `json:"placement"`
	// Moved are the bytes that came from one site to another, of Read that programs have read.
	Moved int64 `json:"moved"`
	Read  int64 `json:"read"`
	// Completion is the mean from the request to the end, in seconds.
	Completion float64 `json:"completionSeconds"`
}

// Play places the same requests twice: by who doesn't look where data are, and as nodes do.
func Play(o Options) ([]Result, error) {
	w := newWorld(o)
	blind, err := w.play(false)
	if err != nil {
		return nil, err
	}
	ours, err := w.play(true)
	return []Result{blind, ours}, err
}

// cache are the datasets that a site has kept, the latest used last.
type cache struct {
	kept []int
	size int64
}

func (w *world) play(sees bool) (result Result, err error) {
	result.Placement = "blind to data"
	if sees {
		result.Placement = placement.Default
	}
	policy, err := placement.ByName(placement.Default)
	if err != nil {
		return result, err
	}
	draw := rand.New(rand.NewPCG(w.Seed, 2))
	lines, caches := make([]*scheduling.Timeline, w.Sites), make([]cache, w.Sites)
	for i := range lines {
		if lines[i], err = scheduling.NewTimeline(scheduling.Resources{Cores: w.Cores}); err != nil {
			return result, err
		}
	}
	total := 0.0
	for n, r := range w.requests {
		options, plans := make([]placement.Option, w.Sites), make([]bandwidth.Plan, w.Sites)
		for site := range options {
			lines[site].Prune(r.at - 1)
			plans[site] = w.models[site].Estimate([]bandwidth.Item{w.item(r.data, site, &caches[site])})
			options[site] = w.option(lines[site], site, r, plans[site], sees)
		}
		site := placement.Rank(policy, options, draw.IntN)[0].Option
		plan := plans[site]
		// Cores are booked while data come: nobody else can use them.
		window, need := plan.Span+r.run, scheduling.Resources{Cores: r.cores}
		slot, _ := lines[site].EarliestFit(scheduling.Query{Need: need, Duration: window, NotBefore: r.at, NotAfter: scheduling.Forever})
		var id scheduling.EntryID
		binary.BigEndian.PutUint64(id[8:], uint64(n))
		if err := lines[site].Book(scheduling.Booking{ID: id, Slot: scheduling.Slot{Window: slot.Start.From(window), Resources: need}, NotBefore: r.at}); err != nil {
			return result, err
		}
		result.Moved, result.Read = result.Moved+plan.Moved, result.Read+plan.Bytes
		total += slot.Start.Add(window).Sub(r.at).Duration().Seconds()
		w.keep(&caches[site], site, r.data)
	}
	result.Completion = total / float64(len(w.requests))
	return result, nil
}

// item is a dataset as a site knows it: its own copy first, if there is one.
func (w *world) item(data, site int, c *cache) bandwidth.Item {
	item := bandwidth.Item{Bytes: w.data[data].bytes}
	for _, at := range w.data[data].at {
		item.Sources = append(item.Sources, element(at))
	}
	if slices.Contains(c.kept, data) {
		item.Sources = append(item.Sources, element(site))
	}
	return item
}

// option is what a site offers; who doesn't see data takes it for granted that they are there.
func (w *world) option(line *scheduling.Timeline, site int, r request, plan bandwidth.Plan, sees bool) placement.Option {
	if !sees {
		plan = bandwidth.Plan{}
	}
	need, window := scheduling.Resources{Cores: r.cores}, plan.Span+r.run
	slot, _ := line.EarliestFit(scheduling.Query{Need: need, Duration: window, NotBefore: r.at, NotAfter: scheduling.Forever})
	return placement.Option{
		Site: element(site), Asked: r.at, Start: slot.Start.Add(plan.Span), End: slot.Start.Add(window), Transfer: plan.Span, Moved: plan.Moved, Bytes: plan.Bytes, Resources: need,
		Quote: scheduling.Quote{Costs: []scheduling.Amount{{Type: "urn:cost:monetary", Value: window.Duration().Hours() * float64(r.cores) * w.prices[site]}}},
	}
}

// keep has a site keep what it has read, if that isn't its own.
func (w *world) keep(c *cache, site, data int) {
	if slices.Contains(w.data[data].at, site) || float64(w.data[data].bytes) > w.Cache {
		return
	}
	if i := slices.Index(c.kept, data); i >= 0 {
		c.kept = append(slices.Delete(c.kept, i, i+1), data)
		return
	}
	c.kept, c.size = append(c.kept, data), c.size+w.data[data].bytes
	for float64(c.size) > w.Cache {
		c.size -= w.data[c.kept[0]].bytes
		c.kept = c.kept[1:]
	}
}

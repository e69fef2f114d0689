package lake

import (
	"fmt"
	"math"
	"math/rand/v2"

	"starling/scheduling"
	"starling/scheduling/bandwidth"
)

const (
	begin = scheduling.Instant(1_800_000_000_000) // any time will do
	gb    = 1e9
	local = 2 * gb // bytes a second that a site reads of its own data
)

// Options say what is played.
type Options struct {
	Sites, Requests, Data int
	// Cores are those of each site; Load is the part of all that programs alone keep busy.
	Cores int64
	Load  float64
	// Cache is how many bytes each site keeps of what has come to it, the latest used.
	Cache float64
	Seed  uint64
}

// dataset is something that programs read.
type dataset struct {
	bytes int64
	at    []int // the sites that have it for good
}

// request is a program that reads a dataset.
type request struct {
	at    scheduling.Instant
	data  int
	cores int64
	run   scheduling.Span
}

// world is what both ways to place requests find.
type world struct {
	Options
	models   []*bandwidth.Model // of each site
	prices   []float64          // of an hour of a core
	data     []dataset
	requests []request
}

func element(site int) string { return fmt.Sprintf("SITE%d_STORM", site+1) }

// newWorld draws sites, data and requests. Few datasets are read by most: the n-th best liked 1/n
// times as often as the best liked (Zipf).
func newWorld(o Options) *world {
	draw := rand.New(rand.NewPCG(o.Seed, 1))
	w := &world{Options: o}
	for i := range o.Sites {
		site := bandwidth.Default()
		site.Elements = []bandwidth.Element{{Name: element(i), Rate: local}}
		for j := range o.Sites {
			if j != i {
				site.Links = append(site.Links, bandwidth.Link{Source: element(j), Rate: bandwidth.Rate(0.05*gb + 0.45*gb*draw.Float64())})
			}
		}
		w.models = append(w.models, bandwidth.New(site))
		w.prices = append(w.prices, 0.01+0.04*draw.Float64())
	}
	shares, total := make([]float64, o.Data), 0.0
	for i := range o.Data {
		first := draw.IntN(o.Sites)
		w.data = append(w.data, dataset{
			bytes: int64(min(max(20*gb*math.Exp(1.2*draw.NormFloat64()), gb), 1000*gb)),
			at:    []int{first, (first + 1 + draw.IntN(o.Sites-1)) % o.Sites},
		})
		total += 1 / float64(i+1)
		shares[i] = total
	}
	area := 0.0
	for range o.Requests {
		r := request{cores: 1 << draw.IntN(5), run: scheduling.Span(min(max(1800*math.Exp(draw.NormFloat64()), 60), 12*3600)) * scheduling.Second}
		for point := draw.Float64() * total; shares[r.data] < point; {
			r.data++
		}
		area += float64(r.cores) * r.run.Duration().Seconds()
		w.requests = append(w.requests, r)
	}
	between := area / float64(o.Requests) / (float64(o.Sites) * float64(o.Cores) * o.Load)
	at := 0.0
	for i := range w.requests {
		at += draw.ExpFloat64() * between
		w.requests[i].at = begin.Add(scheduling.Span(at * float64(scheduling.Second)))
	}
	return w
}

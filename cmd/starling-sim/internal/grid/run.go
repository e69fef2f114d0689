package grid

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"starling/federation/shortlist"
	"starling/scheduling"
	"starling/scheduling/workload"
)

// Options say which replays to make: one for each load and strategy and, if that reads digests, each refresh interval.
type Options struct {
	// Loads are the jobs' core time as a part of the capacity. 0 stands for the processors in the log's header.
	Loads      []float64
	Strategies []Strategy
	// Refresh are the intervals at which a site publishes its digest.
	Refresh []time.Duration
	// Retry is how soon a site tries again to move jobs if it has learned nothing new.
	Retry time.Duration
	// First limits the log to the jobs that were submitted within this time; 0: all.
	First time.Duration
	Seed  uint64
	// Progress gets a line for each replay. May be nil.
	Progress io.Writer
}

// Report holds the results of all replays.
type Report struct {
	Jobs    int      `json:"jobs"`
	Users   int      `json:"users"`
	Sites   int      `json:"sites"`
	Days    float64  `json:"days"` // from the first submission to the last
	Results []Result `json:"results"`
}

// Result is the outcome of one replay. Times are in seconds.
type Result struct {
	Load     float64  `json:"load"`
	Cores    int64    `json:"cores"`
	Strategy Strategy `json:"strategy"`
	Refresh  float64  `json:"refresh,omitempty"`
	MeanWait float64  `json:"meanWait"`
	P95Wait  float64  `json:"p95Wait"`
	// Slowdown is the mean of (wait + run) / max(run, 10 s), at least 1.
	Slowdown float64 `json:"meanBoundedSlowdown"`
	// Utilisation is the busy part of all cores between the first submission and the last.
	Utilisation float64 `json:"utilisation"`
	Moves       int     `json:"moves,omitempty"`
	MoveAsks    int     `json:"moveAsks,omitempty"` // requests to the short list for a waiting job
}

// Run replays a log in all the ways that the options ask for.
func Run(ctx context.Context, trace *workload.Trace, o Options) (Report, error) {
	if err := o.check(); err != nil {
		return Report{}, err
	}
	in, err := newInput(trace, scheduling.SpanOf(o.First))
	if err != nil {
		return Report{}, err
	}
	setups, err := o.setups(in, trace.MaxProcs)
	if err != nil {
		return Report{}, err
	}
	report := Report{Jobs: len(in.jobs), Users: in.users, Sites: len(in.work), Days: inSeconds(in.span()) / inSeconds(scheduling.Day)}
	for _, s := range setups {
		begun := time.Now()
		sim, err := newSimulation(in, s)
		if err == nil {
			err = sim.run(ctx)
		}
		if err != nil {
			return Report{}, fmt.Errorf("strategy %s: %w", s.strategy, err)
		}
		r := sim.result()
		report.Results = append(report.Results, r)
		if o.Progress != nil {
			fmt.Fprintf(o.Progress, "load %.2f, %s: slowdown %.2f (took %s)\n", r.Load, r.label(), r.Slowdown, time.Since(begun).Round(time.Second))
		}
	}
	return report, nil
}

func (o Options) check() error {
	if len(o.Loads) == 0 || len(o.Strategies) == 0 || len(o.Refresh) == 0 {
		return errors.New("at least one load, strategy and refresh interval are needed")
	}
	for _, load := range o.Loads {
		if load != 0 && !(load >= 0.001 && load <= 2) {
			return fmt.Errorf("load %v: must be from 0.001 to 2, or 0 for the log's own", load)
		}
	}
	for _, s := range o.Strategies {
		if !slices.Contains(Strategies(), s) {
			return fmt.Errorf("unknown strategy %q: one of %v", s, Strategies())
		}
	}
	for _, refresh := range o.Refresh {
		if limit := shortlist.MaxAge.Duration(); refresh < time.Second || refresh > limit {
			return fmt.Errorf("refresh interval %s: must be from 1s to %s", refresh, limit)
		}
	}
	if o.Retry < moveTick.Duration() {
		return fmt.Errorf("retry interval %s: must be at least %s", o.Retry, moveTick.Duration())
	}
	return nil
}

func (o Options) setups(in *input, logCores int64) (all []setup, err error) {
	for _, load := range o.Loads {
		cores := logCores
		if load > 0 {
			cores = int64(math.Round(in.demand() / load))
		} else if cores == 0 {
			return nil, fmt.Errorf("%w: name a load", workload.ErrNoMachine)
		}
		sizes, err := in.divide(cores)
		if err != nil {
			return nil, err
		}
		for _, strategy := range o.Strategies {
			s := setup{strategy: strategy, sizes: sizes, retry: scheduling.SpanOf(o.Retry), seed: o.Seed}
			if !strategy.readsDigests() {
				all = append(all, s)
				continue
			}
			for _, refresh := range o.Refresh {
				s.refresh = scheduling.SpanOf(refresh)
				all = append(all, s)
			}
		}
	}
	return all, nil
}

// shortRun is the threshold of the bounded slowdown, in seconds, as in package workload.
const shortRun = 10

func (sim *simulation) result() Result {
	cores, last := sum(sim.sizes), epoch.Add(sim.span())
	waits, slowdowns, busy := make([]float64, len(sim.jobs)), 0.0, 0.0
	for i, j := range sim.jobs {
		start, run := sim.tasks[i].start, inSeconds(j.run)
		waits[i] = inSeconds(start.Sub(j.submit))
		slowdowns += max(1, (waits[i]+run)/max(run, shortRun))
		busy += inSeconds(max(0, min(j.run, last.Sub(start))))
	}
	slices.Sort(waits)
	n := float64(len(waits))
	return Result{
		Load: sim.demand() / float64(cores), Cores: cores, Strategy: sim.strategy, Refresh: inSeconds(sim.refresh),
		MeanWait: sum(waits) / n, P95Wait: waits[int(math.Ceil(0.95*n))-1], Slowdown: slowdowns / n,
		Utilisation: busy / (float64(cores) * inSeconds(sim.span())), Moves: sim.moves, MoveAsks: sim.moveAsks,
	}
}

// Package bench measures how fast a node is on the machine at hand, or compares two programs.
//
// A node is `starling serve` in a process of its own, with a new data directory on disk, asked
// over HTTP. Only what is released is used of it, so that programs of different ages can be
// compared: they take turns every hundred requests, and whatever else the machine does slows
// both. The number of requests is fixed, not the time: a faster program would otherwise have
// more in its store than a slower one.
package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Options say what to measure, and how.
type Options struct {
	Programs  []string
	Times     int // requests of each kind
	Clients   int
	Executors int       // that are registered beside the one that gets the work
	Only      []string  // kinds of requests; none is all
	Dir       string    // where data directories are made; "": the system's place for temporary files
	Progress  io.Writer // is told what is being done
}

// batch is how many requests a program answers before it is the other's turn.
const batch = 100

// kinds are what is measured, in this order: what was asked for is accepted, and what was accepted
// is polled for. A session is all of it. Direct requests and tasks are accepted at once, and wait
// for nobody; a page lists the latest tasks. Programs are tasks that the node itself runs, seen
// through to their end; one program at a time tells how long each takes. Busy asks are for offers
// while programs compute, and busy directs accept at once then; submissions are the programs that
// run meanwhile. Commands are `starling accept`, lists `starling sessions --all-pages`, and
// history `starling history --all-pages`, both of 10,000 sessions, from the start of the process to
// its end. Reads are of a session, at its node and at another.
var kinds = []struct {
	name  string
	do    func(*node, context.Context) error
	at    site                                // where it is done
	tes   bool                                // it needs GA4GH's Task Execution Service, which the first releases don't have
	alone bool                                // by one client
	busy  bool                                // while programs compute
	few   bool                                // a batch of them is enough
	first func(*node, context.Context) error  // as often, and not measured
	slurm func(*slurm, context.Context) error // does the same in a Slurm, if there is one
}{
	{name: "asks", do: (*node).askForLater},
	{name: "accepts", do: (*node).acceptNext},
	{name: "polls", do: func(n *node, ctx context.Context) error { _, err := n.poll(ctx); return err }},
	{name: "sessions", do: (*node).session},
	{name: "direct", do: (*node).direct},
	{name: "one direct", do: (*node).direct, alone: true},
	{name: "commands", do: (*node).acceptByCommand, first: (*node).askForLater, alone: true, few: true, slurm: (*slurm).hold},
	{name: "lists", do: (*node).list, at: grown, alone: true, few: true},
	{name: "history", do: (*node).listAttempts, at: grown, alone: true, few: true},
	{name: "tasks", do: (*node).task, tes: true},
	{name: "pages", do: (*node).page, tes: true},
	{name: "programs", do: (*node).program, at: running, tes: true, slurm: (*slurm).program},
	{name: "one program", do: (*node).programAlone, at: running, tes: true, alone: true, slurm: (*slurm).program},
	{name: "submissions", do: (*node).directToRun, at: full, slurm: (*slurm).submit},
	{name: "busy asks", do: (*node).askToRun, at: full, tes: true, busy: true},
	{name: "busy direct", do: (*node).directToRun, at: full, tes: true, busy: true},
	{name: "reads", do: (*node).read, at: paired, alone: true},
	{name: "reads elsewhere", do: (*node).readElsewhere, at: paired, alone: true},
}

// Kinds are the names of what can be measured.
func Kinds() (names []string) {
	for _, kind := range kinds {
		names = append(names, kind.name)
	}
	return names
}

// Run measures the programs in turn.
func Run(ctx context.Context, o Options) (r Report, err error) {
	if o.Times < batch || o.Clients < 1 || o.Executors < 0 {
		return r, fmt.Errorf("--times must be %d or more, --clients 1 or more, and --executors 0 or more", batch)
	}
	for _, name := range o.Only {
		if !slices.Contains(Kinds(), name) {
			return r, fmt.Errorf("--only %s: want some of %s", name, strings.Join(Kinds(), ", "))
		}
	}
	r = Report{Options: o, Machine: machine(o.Dir)}
	sites := map[site][]*node{}
	cluster, absent := (*slurm)(nil), error(nil)
	defer func() {
		if cluster != nil {
			cluster.stop()
		}
		for _, nodes := range sites {
			err = errors.Join(err, stopAll(nodes))
		}
	}()
	for _, kind := range kinds {
		if kind.at != full { // or what was submitted there runs on, beside what is measured next
			nodes := sites[full]
			delete(sites, full)
			if err := stopAll(nodes); err != nil {
				return r, err
			}
		}
		if len(o.Only) > 0 && !slices.Contains(o.Only, kind.name) {
			continue
		}
		nodes, there := sites[kind.at]
		for i := 0; !there && i < len(o.Programs); i++ {
			n, err := kind.at.start(ctx, o.Programs[i], o)
			if err != nil {
				return r, fmt.Errorf("start %s: %w", o.Programs[i], err)
			}
			nodes = append(nodes, n)
			sites[kind.at] = nodes
		}
		if kind.tes && slices.ContainsFunc(nodes, func(n *node) bool { return n.page(ctx) != nil }) {
			fmt.Fprintf(o.Progress, "leaving out %s: not all programs take tasks\n", kind.name)
			continue
		}
		fmt.Fprintf(o.Progress, "measuring %s\n", kind.name)
		how := o
		if kind.alone {
			how.Clients = 1
		}
		if kind.few {
			how.Times = batch
		}
		if kind.first != nil {
			if _, err := how.measure(ctx, o.rivals(nodes, kind.first)); err != nil {
				return r, fmt.Errorf("prepare %s: %w", kind.name, err)
			}
		}
		if kind.slurm != nil && cluster == nil && absent == nil {
			if cluster, absent = startSlurm(o.Progress); absent != nil {
				fmt.Fprintln(o.Progress, "leaving out Slurm:", absent)
			}
		}
		rivals := o.rivals(nodes, kind.do)
		if kind.slurm != nil && cluster != nil {
			rivals = append(rivals, rival{cluster.Version, func(ctx context.Context) error { return kind.slurm(cluster, ctx) }, cluster.Daemons()})
		}
		var samples []sample
		if kind.busy {
			samples, err = how.measureBusy(ctx, nodes, rivals)
		} else {
			samples, err = how.measure(ctx, rivals)
		}
		if err != nil {
			return r, fmt.Errorf("measure %s: %w", kind.name, err)
		}
		r.samples, r.kinds = append(r.samples, samples), append(r.kinds, kind.name)
	}
	return r, nil
}

func stopAll(nodes []*node) (err error) {
	for _, n := range nodes {
		err = errors.Join(err, n.stop())
	}
	return err
}

// rival is who does something in turn with others.
type rival struct {
	name      string
	do        func(context.Context) error
	processes []int // whose time counts
}

// rivals are the nodes, which all do the same.
func (o Options) rivals(nodes []*node, do func(*node, context.Context) error) (rivals []rival) {
	for i, n := range nodes {
		rivals = append(rivals, rival{o.Programs[i], n.does(do), n.processes()})
	}
	return rivals
}

// measureBusy measures one node after the other, each while its programs compute.
func (o Options) measureBusy(ctx context.Context, nodes []*node, rivals []rival) (all []sample, err error) {
	for i, n := range nodes {
		stop, err := n.compute(ctx)
		if err != nil {
			return nil, fmt.Errorf("have programs compute: %w", err)
		}
		samples, err := o.measure(ctx, rivals[i:i+1])
		if err := errors.Join(err, stop()); err != nil {
			return nil, err
		}
		all = append(all, samples...)
	}
	return all, nil
}

// measure has all do the same, a batch at a time.
func (o Options) measure(ctx context.Context, rivals []rival) ([]sample, error) {
	samples := make([]sample, len(rivals))
	for i, r := range rivals {
		used, err := processorTime(r.processes...)
		if err != nil {
			return nil, err
		}
		samples[i] = sample{name: r.name, core: -used}
	}
	for turn := range o.Times / batch {
		for i := range rivals {
			if turn%2 == 1 { // nobody is always the first
				i = len(rivals) - 1 - i
			}
			s, err := o.put(ctx, rivals[i].do)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", rivals[i].name, err)
			}
			samples[i].each, samples[i].all = append(samples[i].each, s.each...), samples[i].all+s.all
		}
	}
	for i, r := range rivals {
		used, err := processorTime(r.processes...)
		if err != nil {
			return nil, err
		}
		samples[i].core += used
	}
	return samples, nil
}

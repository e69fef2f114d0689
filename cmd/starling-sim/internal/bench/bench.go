// Package bench measures how fast a node is on the machine at hand, or compares two programs.
//
// A node is `starling serve` in a process of its own, with a new data directory on disk, asked
// over HTTP. Only what is released is used of it, so that programs of different ages can be
// compared: they take turns every hundred requests, and whatever else the machine does slows
// both. The number of requests is fixed, not the time: a faster program would otherwise have
// more in its store than a slower one. Whoever is measured is stopped as soon as no row needs it:
// what it was given to do would run on, at the cost of the next.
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
	Queued    int       // sessions in the long queue
	Cores     []int     // sizes of the sites that are compared
	Only      []string  // kinds of requests; none is all
	Dir       string    // where data directories are made; "": the system's place for temporary files
	Progress  io.Writer // is told what is being done
}

// batch is how many requests a program answers before it is the other's turn.
const batch = 100

// Run measures the programs in turn.
func Run(ctx context.Context, o Options) (r Report, err error) {
	if o.Times < batch || o.Clients < 1 || o.Executors < 0 {
		return r, fmt.Errorf("--times must be %d or more, --clients 1 or more, and --executors 0 or more", batch)
	}
	if o.Queued < shortQueue {
		return r, fmt.Errorf("--queued must be %d or more", shortQueue)
	}
	if slices.ContainsFunc(o.Cores, func(cores int) bool { return cores < executorCores || cores%executorCores != 0 }) {
		return r, fmt.Errorf("--cores must be multiples of %d, the size of an executor", executorCores)
	}
	for _, name := range o.Only {
		if !slices.Contains(Kinds(), name) {
			return r, fmt.Errorf("--only %s: want some of %s", name, strings.Join(Kinds(), ", "))
		}
	}
	r = Report{Options: o, Machine: machine(o.Dir)}
	chosen := slices.DeleteFunc(slices.Clone(kinds), func(k kind) bool { return len(o.Only) > 0 && !slices.Contains(o.Only, k.name) })
	sites := sites{}
	defer func() { err = errors.Join(err, sites.keepFor(nil)) }()
	for i, k := range chosen {
		fmt.Fprintf(o.Progress, "measuring %s\n", k.name)
		var samples []sample
		if k.at == full {
			samples, err = o.oneByOne(ctx, k)
		} else {
			samples, err = o.inTurn(ctx, k, sites)
		}
		switch {
		case err == errNoTasks:
			fmt.Fprintf(o.Progress, "leaving out %s: %v\n", k.name, err)
		case err != nil:
			return r, fmt.Errorf("measure %s: %w", k.name, err)
		default:
			r.samples, r.kinds = append(r.samples, samples), append(r.kinds, k.name)
		}
		if err := sites.keepFor(chosen[i+1:]); err != nil {
			return r, err
		}
	}
	if o.begins(shortKind) {
		if r.short, err = o.measureShortJobs(ctx); err != nil {
			return r, fmt.Errorf("measure %s: %w", shortKind, err)
		}
	}
	if o.begins(retriesKind) {
		if r.retries, err = o.measureRetries(ctx); err != nil {
			return r, fmt.Errorf("measure %s: %w", retriesKind, err)
		}
	}
	if o.begins(requirementsKind) {
		if r.packages, err = o.measureRequirements(ctx); err != nil {
			return r, fmt.Errorf("measure %s: %w", requirementsKind, err)
		}
	}
	if o.begins(filesKind) {
		if r.moves, err = o.measureFiles(ctx); err != nil {
			return r, err
		}
	}
	if o.begins(copiesKind) {
		if r.copies, err = o.measureCopies(ctx); err != nil {
			return r, fmt.Errorf("measure %s: %w", copiesKind, err)
		}
	}
	if o.begins(distanceKind) {
		if r.distance, err = o.measureDistance(ctx); err != nil {
			return r, fmt.Errorf("measure %s: %w", distanceKind, err)
		}
	}
	if o.begins(queueKind) {
		if r.queue, err = o.measureQueue(ctx); err != nil {
			return r, fmt.Errorf("measure %s: %w", queueKind, err)
		}
	}
	if len(o.Only) == 0 || slices.Contains(o.Only, scaleKind) {
		if r.scale, err = o.measureScale(ctx); err != nil {
			return r, fmt.Errorf("measure %s: %w", scaleKind, err)
		}
	}
	return r, err
}

// begins reports whether a table is wanted, and announces it.
func (o Options) begins(kind string) bool {
	wanted := len(o.Only) == 0 || slices.Contains(o.Only, kind)
	if wanted {
		fmt.Fprintf(o.Progress, "measuring %s\n", kind)
	}
	return wanted
}

var errNoTasks = errors.New("not all programs take tasks")

// inTurn measures all side by side.
func (o Options) inTurn(ctx context.Context, k kind, sites sites) ([]sample, error) {
	nodes, err := sites.nodes(ctx, k.at, o)
	if err != nil {
		return nil, err
	}
	if k.tes && slices.ContainsFunc(nodes, func(n *node) bool { return n.page(ctx) != nil }) {
		return nil, errNoTasks
	}
	if k.alone {
		o.Clients = 1
	}
	if k.few {
		o.Times = batch
	}
	if k.first != nil {
		if _, err := o.measure(ctx, o.rivals(nodes, k.first)); err != nil {
			return nil, fmt.Errorf("prepare: %w", err)
		}
	}
	return o.withSlurm(ctx, k, o.rivals(nodes, k.do))
}

// oneByOne gives each the machine to itself. That is for kinds in which programs run on when the
// requests are answered: in turn, each would be measured beside the programs of the others.
func (o Options) oneByOne(ctx context.Context, k kind) (all []sample, err error) {
	for _, program := range o.Programs {
		n, err := k.at.start(ctx, program, o)
		if err != nil {
			return nil, fmt.Errorf("start %s: %w", program, err)
		}
		samples, err := o.alone(ctx, k, n, program)
		if err == nil {
			err = n.awaitIdle(ctx, o.Times)
		}
		if failed := n.stop(); failed != nil {
			err = errors.Join(err, failed)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, samples...)
	}
	samples, err := o.withSlurm(ctx, k, nil)
	return append(all, samples...), err
}

func (o Options) alone(ctx context.Context, k kind, n *node, program string) (samples []sample, err error) {
	if k.tes && n.page(ctx) != nil {
		return nil, errNoTasks
	}
	if k.busy {
		stop, failed := n.compute(ctx)
		if failed != nil {
			return nil, fmt.Errorf("have programs compute: %w", failed)
		}
		defer func() { err = errors.Join(err, stop()) }()
	}
	return o.measure(ctx, []rival{{program, n.does(k.do), n.processes()}})
}

// withSlurm measures rivals and a Slurm, if it is installed and does the same.
func (o Options) withSlurm(ctx context.Context, k kind, rivals []rival) ([]sample, error) {
	if k.slurm == nil {
		return o.measure(ctx, rivals)
	}
	cluster, err := startSlurm(o.Progress)
	if err != nil {
		fmt.Fprintln(o.Progress, "leaving out Slurm:", err)
		return o.measure(ctx, rivals)
	}
	defer cluster.stop()
	do := func(ctx context.Context) error { return k.slurm(cluster, ctx) }
	return o.measure(ctx, append(rivals, rival{cluster.Version, do, cluster.Daemons()}))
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

package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"starling/deploy/test/launch"
	"starling/federation/backoff"
)

// FederationOptions describe a federation and its load.
type FederationOptions struct {
	Program     string
	Nodes, Jobs int
	Rate        int    // jobs a second
	Network     string // the nodes' federation.network
	Dir         string // see Options
}

// Federation measures what a job costs all nodes together, and writes a table.
func Federation(ctx context.Context, o FederationOptions, out io.Writer) (err error) {
	dir, err := os.MkdirTemp(o.Dir, "starling-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var f federation
	defer f.kill()
	if err := f.start(ctx, o, dir); err != nil {
		return err
	}
	backoff.Sleep(ctx, settleTime)
	started := f.usage()
	backoff.Sleep(ctx, settleTime)
	idle, began := f.usage(), time.Now()
	if err := f.run(ctx, o); err != nil {
		return err
	}
	took := time.Since(began)
	backoff.Sleep(ctx, 2*time.Second) // for the last records to reach every node
	busy := f.usage()

	fmt.Fprintf(out, "%s\n%d nodes (%s), %d jobs, %.1f a second\n\n", machine(dir), o.Nodes, o.Network, o.Jobs, float64(o.Jobs)/took.Seconds())
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\tCPU OF ALL\tWRITTEN AT A NODE: MEDIAN\tMOST")
	fmt.Fprintf(table, "an idle second\t%s\n", idle.since(started, settleTime.Seconds()))
	fmt.Fprintf(table, "a job\t%s\n", busy.since(idle, float64(o.Jobs)))
	return errors.Join(table.Flush(), ctx.Err())
}

// federation is nodes that each have a user and an executor.
type federation []*node

func (f *federation) start(ctx context.Context, o FederationOptions, dir string) error {
	var members launch.Federation
	for i := range o.Nodes {
		name := fmt.Sprintf("site%d", i+1)
		m, err := members.AddNamed(name, o.Program, dir, append([]string{"--executors", "", "--set", "federation.network=" + o.Network}, usual...)...)
		if err != nil {
			return err
		}
		n := newNode(m.Node, "", Options{Clients: o.Rate})
		if err := n.start(ctx); err != nil {
			return fmt.Errorf("start %s: %w", name, err)
		}
		*f = append(*f, n)
		if n.token, err = tokenOf(n.Data, "user-of-"+name); err != nil {
			return err
		}
		registered, err := n.despatch.Register(ctx, worker)
		if err != nil {
			return err
		}
		n.executor = registered.UUID
	}
	return nil
}

func (f *federation) kill() {
	for _, n := range *f {
		n.Kill()
	}
}

// run submits the jobs, and returns when all are completed.
func (f federation) run(ctx context.Context, o FederationOptions) error {
	group, ctx := errgroup.WithContext(ctx)
	// Each node has some executors' worth of polls, since jobs may gather at one.
	const polls = 4
	group.SetLimit(polls*len(f) + o.Rate)
	polling, stop := context.WithCancel(ctx)
	defer stop()
	var completed atomic.Int64
	for _, n := range slices.Repeat(f, polls) {
		group.Go(func() error {
			for {
				work, _, err := n.despatch.Despatch(polling, n.executor, patience/2)
				if work != nil {
					if err = n.complete(ctx, work); err == nil && completed.Add(1) == int64(o.Jobs) {
						stop()
					}
				}
				if polling.Err() != nil {
					return ctx.Err()
				}
				if err != nil {
					return err
				}
			}
		})
	}
	pace := rate.NewLimiter(rate.Limit(o.Rate), 1+o.Rate/10)
	for i := 0; i < o.Jobs && pace.Wait(ctx) == nil; i++ {
		group.Go(func() error { return f[i%len(f)].direct(ctx) })
	}
	return group.Wait()
}

// usage is what the nodes have used since they started.
type usage struct {
	processor time.Duration
	written   []float64 // bytes to files and connections, by node
}

func (f federation) usage() (u usage) {
	for _, n := range f {
		// Not write_bytes, which counts a whole folio of the page cache, up to megabytes, for each page.
		_, count, _ := strings.Cut(read(fmt.Sprintf("/proc/%d/io", n.Pid())), "wchar:")
		var written float64
		_, _ = fmt.Sscan(count, &written) // 0 where the system doesn't say
		u.processor, u.written = u.processor+n.processorTime(), append(u.written, written)
	}
	return u
}

// since is the cells of a row: the increase, divided by a number of jobs or seconds.
func (u usage) since(before usage, divisor float64) string {
	kB := make([]float64, len(u.written))
	for i := range kB {
		kB[i] = (u.written[i] - before.written[i]) / 1e3 / divisor
	}
	slices.Sort(kB)
	return fmt.Sprintf("%s\t%.0f kB\t%.0f kB", showTime((u.processor-before.processor).Seconds()/divisor), kB[len(kB)/2], kB[len(kB)-1])
}

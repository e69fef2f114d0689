package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
)

// Growth is how a node gets slower, and larger, the more sessions it has.
type Growth struct {
	Machine  string
	Program  string
	sessions []int
	rows     []growing
	closing  closing
}

// growing is one thing that may grow, measured at each number of sessions.
type growing struct {
	name   string
	values []float64
	show   func(float64) string
}

// growths are what is measured: the median of some requests by one client.
var growths = []struct {
	name string
	do   func(*node, context.Context) error
	few  bool // of those that take all sessions
}{
	{name: "ask", do: func(n *node, ctx context.Context) error { _, err := n.ask(ctx, request); return err }},
	{name: "session, from ask to end", do: (*node).session},
	{name: "page of sessions", do: func(n *node, ctx context.Context) error { return n.get(ctx, "/sessions") }},
	{name: "page of the history", do: func(n *node, ctx context.Context) error { return n.get(ctx, "/history") }},
	{name: "statement", do: func(n *node, ctx context.Context) error { return n.get(ctx, "/statements?limit=1") }},
	{name: "budgets", do: func(n *node, ctx context.Context) error { return n.get(ctx, "/budgets") }},
	{name: "starling jobs --all-pages", do: (*node).list, few: true},
}

// Grow has a node run sessions, and measures it each time that it has ten times as many, until it
// has as many as are wanted. Then it closes their period.
func Grow(ctx context.Context, o Options, most int) (g Growth, err error) {
	g = Growth{Machine: machine(o.Dir), Program: o.Programs[0]}
	n, err := startGrower(ctx, g.Program, o)
	if err != nil {
		return g, err
	}
	defer func() { err = errors.Join(err, n.stop()) }()
	for _, growth := range growths {
		g.rows = append(g.rows, growing{name: growth.name, show: showTime})
	}
	g.rows = append(g.rows, growing{name: "memory", show: showBytes})
	cluster, err := startSlurm(o.Progress)
	if err != nil {
		fmt.Fprintln(o.Progress, "leaving out Slurm:", err)
	} else {
		defer cluster.stop()
		g.rows = append(g.rows, growing{name: "squeue --array --states=all", show: showTime})
	}
	has, held := batch, 0
	for _, size := range sizesUpTo(most) {
		fmt.Fprintf(o.Progress, "running sessions, until there are %d\n", size)
		for ; has < size; has += batch {
			if _, err := o.put(ctx, n.does((*node).session)); err != nil {
				return g, err
			}
		}
		g.sessions = append(g.sessions, size)
		for i, growth := range growths {
			took, err := median(ctx, n.does(growth.do), map[bool]int{false: often, true: 5}[growth.few])
			if err != nil {
				return g, fmt.Errorf("%s: %w", growth.name, err)
			}
			g.add(i, took.Seconds())
		}
		has += often // the sessions that were timed
		g.add(len(growths), memory(n.Pid(), "RssAnon"))
		if cluster == nil {
			continue
		}
		for ; held < size; held += 1000 {
			if err := cluster.holdMany(); err != nil {
				return g, err
			}
		}
		took, err := median(ctx, cluster.list, 5)
		if err != nil {
			return g, err
		}
		g.add(len(growths)+1, took.Seconds())
	}
	g.closing, err = n.closePeriod(ctx, has)
	return g, err
}

// often is how many requests a median is of.
const often = 101

// sizesUpTo lists the powers of ten from 1,000 on that are below a number, and the number.
func sizesUpTo(most int) (sizes []int) {
	for size := 1000; size < most; size *= 10 {
		sizes = append(sizes, size)
	}
	return append(sizes, most)
}

// add adds a value to a row.
func (g *Growth) add(row int, value float64) { g.rows[row].values = append(g.rows[row].values, value) }

func showTime(seconds float64) string { return millis(time.Duration(seconds * 1e9)) }

// median is how long something takes that is done so often.
func median(ctx context.Context, do func(context.Context) error, times int) (time.Duration, error) {
	each := make([]time.Duration, times)
	for i := range each {
		from := time.Now()
		if err := do(ctx); err != nil {
			return 0, err
		}
		each[i] = time.Since(from)
	}
	slices.Sort(each)
	return each[times/2], nil
}

// get reads what a path leads to.
func (n *node) get(ctx context.Context, path string) error {
	_, err := n.call(ctx, http.MethodGet, path, "", http.StatusOK)
	return err
}

// memory is a process's resident memory in bytes: RssAnon is its own, and RssFile the cached
// pages of files that it has mapped.
func memory(pid int, kind string) float64 {
	for line := range strings.Lines(read(fmt.Sprintf("/proc/%d/status", pid))) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == kind+":" {
			kilobytes, _ := strconv.ParseFloat(fields[1], 64)
			return kilobytes * 1024
		}
	}
	return math.NaN()
}

// exponent is the k for which values grow as sizes to the power of k, fitted.
func exponent(sizes []int, values []float64) float64 {
	var x, y, xx, xy float64
	for i, size := range sizes {
		a, b := math.Log(float64(size)), math.Log(values[i])
		x, y, xx, xy = x+a, y+b, xx+a*a, xy+a*b
	}
	n := float64(len(sizes))
	return (n*xy - x*y) / (n*xx - x*x)
}

// Write writes a table with a column for each number of sessions.
func (g Growth) Write(out io.Writer) error {
	fmt.Fprintf(out, "%s\n%s, with this many sessions that have ended; medians\n\n", g.Machine, g.Program)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, size := range g.sessions {
		fmt.Fprintf(table, "\t%d", size)
	}
	fmt.Fprintln(table, "\tEXPONENT")
	for _, row := range g.rows {
		fmt.Fprint(table, row.name)
		for _, value := range row.values {
			fmt.Fprintf(table, "\t%s", row.show(value))
		}
		fmt.Fprintf(table, "\t%.2f\n", exponent(g.sessions, row.values))
	}
	return errors.Join(table.Flush(), g.closing.write(out))
}

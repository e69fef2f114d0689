package bench

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"starling/accounting"
	"starling/deploy/test/launch"
)

// A grower is the node that runs the sessions of Grow, and the federation that it has begun.
type grower struct {
	*node
	federation *launch.Federation
	options    Options
	joined     []*node
}

// startGrower starts the first node of a federation, with an executor.
func startGrower(ctx context.Context, program string, o Options) (*grower, error) {
	dir, err := os.MkdirTemp(o.Dir, "starling-bench-")
	if err != nil {
		return nil, err
	}
	federation, err := launch.NewFederation(program, dir, 3, append([]string{"--executors", ""}, usual...)...)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	g := &grower{node: newNode(federation.Nodes[0].Node, dir, o), federation: federation, options: o}
	if err := g.start(ctx); err != nil {
		return nil, err
	}
	if g.token, err = tokenOf(g.Data, "bench"); err == nil {
		err = g.takeWork(ctx, o)
	}
	if err != nil {
		return nil, errors.Join(err, g.stop())
	}
	return g, nil
}

func (g *grower) stop() (err error) {
	for _, n := range g.joined {
		err = errors.Join(err, n.stop())
	}
	return errors.Join(err, g.node.stop())
}

// A footprint is what a federation's record costs at one time.
type footprint struct {
	state, store, log, archive float64 // bytes on the disk of the node that ran the sessions
	copied                     float64 // of state.db at a node that has joined
	memory                     float64 // after a start
	start, join                timing
}

// A timing is by the clock, which a busy machine stretches, and the processor time of the node concerned.
type timing struct{ clock, processor time.Duration }

func (t timing) String() string {
	return fmt.Sprintf("%.1f s (%.1f s CPU)", t.clock.Seconds(), t.processor.Seconds())
}

// closing is what closing a period has cost and freed.
type closing struct {
	attempts      int
	before, after footprint
	took          timing
}

// closePeriod measures the federation, closes the period, has the sessions and audit records expire, and measures again.
func (g *grower) closePeriod(ctx context.Context, attempts int) (c closing, err error) {
	c.attempts = attempts
	fmt.Fprintln(g.options.Progress, "starting again, and having a node join")
	if c.before, err = g.measure(ctx); err != nil {
		return c, err
	}
	period := string(accounting.PeriodAt(time.Now()))
	fmt.Fprintln(g.options.Progress, "closing", period)
	began, used := time.Now(), g.processorTime()
	for _, n := range []*node{g.node, g.joined[0]} {
		operator := *n
		operator.token = "" // which a development node takes for an operator
		if err := operator.run(ctx, "close", period, "--early"); err != nil {
			return c, err
		}
	}
	c.took = timing{time.Since(began), g.processorTime() - used}

	fmt.Fprintln(g.options.Progress, "expiring sessions and audit records")
	g.Arguments = append(g.Arguments, "--set", "retention.sessions=1s", "--set", "retention.audit=1s")
	if _, err := g.restart(ctx); err != nil {
		return c, err
	}
	for _, list := range []string{"/sessions?limit=1&phase=COMPLETED", "/audit?limit=1&user=bench"} {
		if err := g.until(ctx, list, func(answer []byte) bool { return !strings.Contains(string(answer), `"bench"`) }); err != nil {
			return c, err
		}
	}
	c.after, err = g.measure(ctx)
	return c, err
}

// settleTime is more than a node lets pass between two rounds of its housekeeping.
const settleTime = 6 * time.Second

// measure starts the node again, and has one more join.
func (g *grower) measure(ctx context.Context) (f footprint, err error) {
	g.settle(ctx)
	if f.start, err = g.restart(ctx); err != nil {
		return f, err
	}
	g.settle(ctx)
	f.memory = memory(g.Pid(), "RssAnon")
	f.state, f.store, f.log, f.archive = onDisk(g.Data, "state.db"), onDisk(g.Data, "sessions.db"), onDisk(g.Data, "raft.db"), onDisk(g.Data, "archive")
	var target struct{ Applied uint64 }
	status, err := g.callAs(ctx, "", http.MethodGet, "/federation/log", "", http.StatusOK)
	if err == nil {
		err = json.Unmarshal(status, &target, json.MatchCaseInsensitiveNames(true))
	}
	if err != nil {
		return f, err
	}
	joiner, began := newNode(g.federation.Nodes[1+len(g.joined)].Node, "", g.options), time.Now()
	if err := joiner.start(ctx); err != nil {
		return f, err
	}
	g.joined = append(g.joined, joiner)
	err = joiner.until(ctx, "/federation/log", func(status []byte) bool {
		var has struct{ Applied uint64 }
		return json.Unmarshal(status, &has, json.MatchCaseInsensitiveNames(true)) == nil && has.Applied >= target.Applied
	})
	f.join = timing{time.Since(began), joiner.processorTime()}
	joiner.settle(ctx)
	f.copied = onDisk(joiner.Data, "state.db")
	return f, err
}

func (n *node) restart(ctx context.Context) (timing, error) {
	n.http.CloseIdleConnections()
	if err := n.Stop(patience); err != nil {
		return timing{}, err
	}
	began := time.Now()
	if err := n.start(ctx); err != nil {
		return timing{}, err
	}
	return timing{time.Since(began), n.processorTime()}, nil
}

// settle waits until the node has been all but idle for a round of its housekeeping.
func (n *node) settle(ctx context.Context) {
	for used := -time.Hour; ctx.Err() == nil; time.Sleep(settleTime) {
		now := n.processorTime()
		if now-used < settleTime/30 {
			return
		}
		used = now
	}
}

// until asks as an operator, again and again, until the answer is as wanted.
func (n *node) until(ctx context.Context, path string, wanted func(answer []byte) bool) error {
	ctx, cancel := context.WithTimeout(ctx, time.Hour)
	defer cancel()
	for ; ; time.Sleep(lookAgain) {
		answer, err := n.callAs(ctx, "", http.MethodGet, path, "", http.StatusOK)
		if err != nil || wanted(answer) {
			return err
		}
	}
}

// onDisk is the space that a file or a directory takes, as du counts it.
func onDisk(dir, name string) (bytes float64) {
	_ = filepath.Walk(filepath.Join(dir, name), func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			bytes += 512 * float64(info.Sys().(*syscall.Stat_t).Blocks)
		}
		return nil
	})
	return bytes
}

func (c closing) write(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "\n%d attempts\tKEPT\tEACH\tCLOSED AND EXPIRED\n", c.attempts)
	b, a := c.before, c.after
	for _, row := range []struct {
		name          string
		before, after float64
	}{
		{"state.db", b.state, a.state}, {"state.db of a new node", b.copied, a.copied}, {"sessions.db", b.store, a.store},
	} {
		fmt.Fprintf(table, "%s\t%s\t%.1f kB\t%s\n", row.name, showBytes(row.before), row.before/1e3/float64(c.attempts), showBytes(row.after))
	}
	fmt.Fprintf(table, "raft.db\t%s\t\t%s\n", showBytes(b.log), showBytes(a.log))
	fmt.Fprintf(table, "archive\t\t\t%s\n", showBytes(a.archive))
	fmt.Fprintf(table, "memory after a start\t%s\t\t%s\n", showBytes(b.memory), showBytes(a.memory))
	fmt.Fprintf(table, "start\t%s\t\t%s\n", b.start, a.start)
	fmt.Fprintf(table, "join\t%s\t\t%s\n", b.join, a.join)
	fmt.Fprintf(table, "closing, by two sites\t\t\t%s\n", c.took)
	return table.Flush()
}

func showBytes(bytes float64) string { return fmt.Sprintf("%.0f MB", bytes/1e6) }

// processorTime is 0 where the system doesn't say.
func (n *node) processorTime() time.Duration {
	used, _ := timeOf(n.Pid())
	return used
}

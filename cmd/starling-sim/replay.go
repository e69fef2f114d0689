package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/scheduling/workload"
)

// replayFlags is what the user says of a replay.
type replayFlags struct {
	policy, cpus, trace, output string
	procs                       int64
	executors                   int
}

// report is a result with what only the command knows.
type report struct {
	workload.Result
	Trace   string  `json:"trace"`
	Elapsed float64 `json:"elapsed"` // seconds of real time, reading the log included
}

func replayCommand() *cobra.Command {
	var flags replayFlags
	cmd := &cobra.Command{
		Use:   "replay --trace FILE.swf[.gz]",
		Short: "replay a workload log through a timeline, in virtual time",
		Long: `Replay a log in the Standard Workload Format (https://www.cs.huji.ac.il/labs/parallel/workload) through the
timeline that the broker books with, in virtual time, and print how long the jobs waited. Times are in seconds.
The slowdown of a job is (wait + run) / max(run, 10 s), at least 1. A job that ran longer than it had requested is
stopped at that time. Jobs without processors or a run time, or with more processors than there are, are left out;
the report says how many, and why.

The policy "fair" is a node's own scheduler with its defaults: each user of the log has an equal share, and accepts
the best offer at once. Light users are those with the least core time, who together use at most a tenth of it.

With --executors the processors are those of several executors of one site, each with a timeline of its own. With the
policies "fair" and "conservative", jobs move between them as sessions do at a node; with the others, each begins at
the fullest executor that has room for it.`,
		Example: "  starling-sim replay --policy conservative --cpus allocated --trace KTH-SP2.swf.gz -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return replay(cmd.Context(), cmd.InOrStdin(), cmd.OutOrStdout(), flags)
		},
	}
	f := cmd.Flags()
	f.StringVar(&flags.policy, "policy", string(workload.Conservative), "fair, fcfs, conservative, easy or easy-sjbf")
	f.StringVar(&flags.cpus, "cpus", string(workload.Requested), "processors that a job takes: requested or allocated")
	f.StringVar(&flags.trace, "trace", "", "log to replay, plain or gzip; - for standard input")
	f.Int64Var(&flags.procs, "procs", 0, "processors of the machine (default: MaxProcs of the log's header)")
	f.IntVar(&flags.executors, "executors", 1, "executors that share the processors")
	f.StringVarP(&flags.output, "output", "o", "table", "json or table")
	_ = cmd.MarkFlagRequired("trace") // fails only if there is no such flag
	choices(cmd, "policy", workload.Policies())
	choices(cmd, "cpus", []workload.CPUs{workload.Requested, workload.Allocated})
	choices(cmd, "output", []string{"json", "table"})
	return cmd
}

// choices teaches the shell's completion what a flag can be.
func choices[S ~string](cmd *cobra.Command, flag string, values []S) {
	words := make([]string, len(values))
	for i, v := range values {
		words[i] = string(v)
	}
	_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp))
}

func replay(ctx context.Context, stdin io.Reader, out io.Writer, flags replayFlags) error {
	begun := time.Now()
	write, err := writer(flags.output)
	if err != nil {
		return err
	}
	options := workload.Options{
		Policy: workload.Policy(flags.policy), CPUs: workload.CPUs(flags.cpus), Procs: flags.procs,
		Executors: flags.executors, Stop: func() bool { return ctx.Err() != nil },
	}
	if err := options.Check(); err != nil {
		return err
	}
	trace, err := open(stdin, flags.trace)
	if err != nil {
		return err
	}
	result, err := workload.Replay(trace, options)
	if errors.Is(err, workload.ErrNoMachine) {
		return fmt.Errorf("%s: %w: say it with --procs", flags.trace, err)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", flags.trace, err)
	}
	return write(out, report{result, flags.trace, time.Since(begun).Seconds()})
}

// open reads the log of that name.
func open(stdin io.Reader, name string) (*workload.Trace, error) {
	from := stdin
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		from = file
	}
	trace, err := workload.Read(from)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return trace, nil
}

// writer returns what writes a report in the form asked for.
func writer(form string) (func(io.Writer, report) error, error) {
	switch form {
	case "json":
		return writeJSON, nil
	case "table":
		return writeTable, nil
	}
	return nil, fmt.Errorf("unknown output %q: json or table", form)
}

func writeJSON(out io.Writer, r report) error {
	e := json.NewEncoder(out)
	e.SetIndent("", "  ")
	return e.Encode(r)
}

func writeTable(out io.Writer, r report) error {
	var b strings.Builder
	line := func(name, form string, values ...any) {
		fmt.Fprintf(&b, "%-22s"+form+"\n", append([]any{name}, values...)...)
	}
	line("trace", "%s", r.Trace)
	line("policy", "%s", r.Policy)
	line("processors", "%d (%s)", r.Procs, r.CPUs)
	if r.Executors > 1 {
		line("executors", "%d", r.Executors)
	}
	line("jobs", "%d", r.Jobs)
	line("mean wait", "%.3f s", r.MeanWait)
	line("longest wait", "%.0f s", r.MaxWait)
	line("mean bounded slowdown", "%.6f", r.MeanBoundedSlowdown)
	if r.Executors > 1 {
		line("as one machine", "%.6f", r.AsOneMachine)
	}
	if light := r.Light; light.Jobs > 0 {
		line("light users", "%d, with %d jobs", light.Users, light.Jobs)
		line("  mean wait", "%.3f s", light.MeanWait)
		line("  longest wait", "%.0f s", light.MaxWait)
		line("  mean slowdown", "%.6f", light.MeanBoundedSlowdown)
	}
	line("makespan", "%.0f s", r.Makespan)
	line("utilisation", "%.2f %%", 100*r.Utilisation)
	line("elapsed", "%.3f s", r.Elapsed)
	line("left out", "%d", r.Skipped)
	for _, reason := range slices.Sorted(maps.Keys(r.SkippedFor)) {
		line("  "+string(reason), "%d", r.SkippedFor[reason])
	}
	_, err := io.WriteString(out, b.String())
	return err
}

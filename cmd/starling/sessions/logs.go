package sessions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
)

func NewLogs(a *cli.App) *cobra.Command {
	var follow, stderr, all bool
	cmd := &cobra.Command{
		Use:   "logs JOB",
		Short: "Print the output of a job",
		Long: `Print the standard output of a job. For an array this is the output of all runs, each
line after the index of its run; JOB_INDEX is one run.

The output is that of the last attempt. --all-attempts prints the earlier ones first.`,
		Args:              cli.One("a job"),
		ValidArgsFunction: completeSessions(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			output := client.Stdout
			if stderr {
				output = client.Stderr
			}
			found, err := a.FindWithAttempt(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			if found.Attempt != nil && (!follow || !found.Attempt.Ended.IsZero()) {
				return c.CopyAttemptOutput(cmd.Context(), found.ID, found.AttemptID(), output, a.Out)
			}
			var array *runs
			if !found.Plain {
				if found.ID, err = runToRead(a, cmd.Context(), c, found.ID, follow); err != nil {
					return err
				}
				if array, err = runsOf(a, cmd.Context(), c, found.ID); err != nil {
					return err
				}
			}
			earlier := earlierAttempts(cmd.Context(), c, found.ID, array)
			if all {
				err = earlier.print(cmd.Context(), a, c, output)
			} else if n := len(earlier.list); n > 0 {
				cli.Say(a.Err, "earlier attempts: %d; `starling logs --all-attempts %s` prints their output too", n, args[0])
			}
			if array != nil {
				return errors.Join(err, array.print(cmd.Context(), output, follow))
			}
			return errors.Join(err, c.CopyOutput(cmd.Context(), found.ID, output, follow, a.Out))
		},
	}
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "continue until the job ends")
	cmd.Flags().BoolVar(&stderr, "stderr", false, "print the standard error instead of the standard output")
	cmd.Flags().BoolVar(&all, "all-attempts", false, "print the output of earlier attempts too")
	return cmd
}

// attemptList has attempts in the order of their starts.
type attemptList struct {
	list   []accounting.HistoryEntry
	labels map[string]string // of the lines of runs, by their ids
	err    error             // why it is incomplete
}

// earlierAttempts lists all attempts but the last of a job, or of each run if it is an array.
func earlierAttempts(ctx context.Context, c *client.Client, id string, array *runs) attemptList {
	found := attemptList{labels: map[string]string{}}
	if array != nil {
		found.list = array.attempts(ctx)
		for _, run := range array.list {
			if found.list == nil && !run.Started.IsZero() {
				found.err = errors.New("the history of the runs can't be read, so earlier attempts may be missing")
			}
			if run.Part != "" {
				found.labels[run.UUID()] = run.Part + ": "
			}
		}
	} else {
		history, err := c.History(ctx, client.HistoryFilter{Session: id}, true)
		found.list, found.err = history.History, err
	}
	slices.SortFunc(found.list, func(a, b accounting.HistoryEntry) int {
		return cmp.Or(cmp.Compare(a.Opened, b.Opened), cmp.Compare(a.Attempt, b.Attempt))
	})
	last := map[accounting.SessionID]accounting.Ref{}
	for _, h := range found.list {
		last[h.Session] = h.HistoryRef
	}
	found.list = slices.DeleteFunc(found.list, func(h accounting.HistoryEntry) bool { return last[h.Session] == h.HistoryRef })
	return found
}

// print prints an output of each attempt, and headings on the standard error. It goes on after one that is lost.
func (l attemptList) print(ctx context.Context, a *cli.App, c *client.Client, output string) error {
	read := func(ctx context.Context, h accounting.HistoryEntry) func(io.Writer) error {
		return func(w io.Writer) error {
			return c.CopyAttemptOutput(ctx, string(h.Session), string(h.HistoryRef), output, w)
		}
	}
	_ = client.InOrder(ctx, l.list, client.JobsAtOnce, func(ctx context.Context, h accounting.HistoryEntry) *earlyOutput {
		return readEarly(read(ctx, h))
	}, func(h accounting.HistoryEntry, early *earlyOutput) error {
		lines := &labelled{to: a.Out, label: l.labels[string(h.Session)]}
		name := fmt.Sprintf("%sattempt %d at %s", lines.label, h.Attempt, h.Node)
		cli.Say(a.Err, "%s:", name)
		err := early.copyTo(lines, read(ctx, h))
		if client.NotFound(err) {
			err = errors.New("its output has expired, or the job has left that site")
		}
		if err = errors.Join(err, lines.end()); err != nil {
			l.err = errors.Join(l.err, fmt.Errorf("%s: %w", name, err))
		}
		return nil
	})
	if len(l.list) > 0 {
		cli.Say(a.Err, "the last attempt:")
	}
	return l.err
}

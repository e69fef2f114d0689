package sessions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
)

func NewLogs(a *cli.App) *cobra.Command {
	var l logs
	cmd := &cobra.Command{
		Use:   "logs JOB",
		Short: "Print the output of a job",
		Long: `Print the standard output of a job. For an array, each line begins with the index of
its run. To see a single run, add the run's index to the array's name (JOB_INDEX), as in
fit_17.

At a terminal, JOB defaults to your newest job. If the job has failed or its standard
output is empty, the last lines of its standard error are shown too (only at a terminal).

If the job was started more than once, you see the output of the last attempt.
--all-attempts prints the output of the earlier attempts first.`,
		Args:              jobOrNone(a),
		ValidArgsFunction: completeSessions(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			typed, err := namedOrNewest(cmd.Context(), a, c, args)
			if err != nil {
				return err
			}
			return l.print(cmd.Context(), a, c, typed)
		},
	}
	cmd.Flags().BoolVarP(&l.follow, "follow", "f", false, "keep printing new output until the job ends")
	cmd.Flags().BoolVar(&l.stderr, "stderr", false, "print the standard error instead of the standard output")
	cmd.Flags().BoolVar(&l.all, "all-attempts", false, "print the output of earlier attempts too")
	cmd.Flags().Var(cli.Positive(&l.tail), "tail", "print only this many lines from the end of the output. For an array, the lines come from the last runs; to choose a run, name it, as in fit_17")
	cmd.MarkFlagsMutuallyExclusive("tail", "follow")
	cmd.MarkFlagsMutuallyExclusive("tail", "all-attempts")
	return cmd
}

// logs is one `starling logs`.
type logs struct {
	follow, stderr, all bool
	tail                int
}

func (l logs) print(ctx context.Context, a *cli.App, c *client.Client, typed string) error {
	output, out := client.Stdout, &tailWriter{to: a.Out, limit: l.tail}
	if l.stderr {
		output = client.Stderr
	}
	a = a.WithTables(out, a.OutWidth)
	found, err := a.FindWithAttempt(ctx, c, typed)
	if err != nil {
		return err
	}
	if found.Attempt != nil && (!l.follow || !found.Attempt.Ended.IsZero()) {
		return errors.Join(c.CopyAttemptOutput(ctx, found.ID, found.AttemptID(), output, out), out.flush())
	}
	var array *runs
	if !found.Plain {
		if found.ID, err = runToRead(a, ctx, c, found.ID, l.follow); err != nil {
			return err
		}
		if array, err = runsOf(a, ctx, c, found.ID); err != nil {
			return err
		}
	}
	earlier := earlierAttempts(ctx, c, found.ID, array)
	if l.all {
		err = earlier.print(ctx, a, c, output)
	} else if n := len(earlier.list); n > 0 {
		cli.Say(a.Err, "earlier attempts: %d; `starling logs --all-attempts %s` prints their output too", n, typed)
	}
	if array != nil {
		err = errors.Join(err, array.print(ctx, output, l.follow), out.flush())
	} else {
		err = errors.Join(err, c.CopyOutput(ctx, found.ID, output, l.follow, out), out.flush())
	}
	if out.inLine && a.OutWidth > 0 {
		fmt.Fprintln(a.Err)
	}
	switch {
	case err != nil || l.stderr:
	case array == nil && !out.hasText && isInstalling(ctx, c, found.ID):
		cli.Say(a.Err, "the job's packages are being installed:")
		return c.CopyOutput(ctx, found.ID, client.Stderr, false, a.Err)
	case a.OutWidth == 0:
	case array != nil && !out.hasText && array.job.Array.Failed == 0:
		cli.Say(a.Err, "the runs have no standard output; try `starling logs --stderr %s` or `starling explain %[1]s`", array.of)
	case array != nil:
		array.tellFailure(ctx, client.Stderr)
	case !out.hasText || hasFailed(ctx, c, found.ID):
		if !tellLastLines(a, ctx, c, found.ID, strings.Replace(typed, found.ID, shortID(a, found.ID), 1), client.Stderr) && !out.hasText {
			cli.Say(a.Err, "the job has printed nothing; `starling explain %s` says what happened to it", typed)
		}
	}
	return err
}

func isInstalling(ctx context.Context, c *client.Client, id string) bool {
	job, err := c.Session(ctx, id)
	return err == nil && slices.ContainsFunc(messagesOf(&job.Component), ivoa.Message.IsInstalling)
}

func hasFailed(ctx context.Context, c *client.Client, id string) bool {
	job, err := c.Session(ctx, id)
	return err == nil && job.Phase == ivoa.SessionFailed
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

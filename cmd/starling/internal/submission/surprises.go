package submission

import (
	"context"
	"slices"
	"strings"
	"time"

	"starling/api/client"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// Warnings, before a job is submitted, for users who expect a cluster's shared disk.

// warnOfTurns is for an array of one run at a time, which on a cluster lets each go on where the last has stopped.
func (q *Request) warnOfTurns(a *cli.App) {
	if indices, err := ivoa.ParseIndices(q.Wish.Array); err == nil && indices.AtOnce == 1 && indices.Count > 1 && q.Wish.Workdir != "" {
		q.warn(a, "the runs of an array don't see each other's changes, even if they run one at a time;\nto pass changes on, submit separate jobs with --after or --dependency;\n%s", ivoa.WorkAtSite)
	}
}

// warnOfIdleShell is for `run -- bash`, which completes at once.
func (q *Request) warnOfIdleShell(a *cli.App) {
	w := q.Wish
	if w.Stdin == nil && w.Line.Is("run") && len(w.Command) == 1 && slices.Contains([]string{"bash", "sh", "zsh", "python", "python3", "ipython"}, w.Command[0]) {
		q.warn(a, "%s gets no input, and ends at once; for a terminal, use `starling exec -- %[1]s`", w.Command[0])
	}
}

// warnOfUnchanged is for a job that reads the results of another with :rw inputs. Building the request reports errors.
func (q *Request) warnOfUnchanged(ctx context.Context, a *cli.App) {
	seen := map[string]bool{}
	for _, data := range slices.Concat(q.Wish.Data, q.Wish.Each) {
		job, is := jobOf(data)
		if !is || seen[job] {
			continue
		}
		seen[job] = true
		if c, err := a.Connect(); err == nil {
			for _, warning := range unchangedIn(ctx, c, job) {
				q.warn(a, "%s: %s", job, warning)
			}
		}
	}
}

func unchangedIn(ctx context.Context, c *client.Client, job string) []string {
	found, err := c.Find(ctx, job)
	if err != nil || found.ID == "" {
		return nil
	}
	s, err := c.Session(ctx, found.ID)
	if err != nil || !hasVolume(s, ivoa.Copy) {
		return nil
	}
	runs := &ivoa.SessionList{Sessions: []*ivoa.Session{s}}
	if s.Array != nil && client.Terminal(s.Phase) {
		runs, err = c.Parts(ctx, found.ID, time.Time{})
	}
	if err != nil || !client.Terminal(s.Phase) {
		return []string{"that job passes on only the :rw inputs that it changes; :rw,keep passes on all of them"}
	}
	return RunWarnings(runs.Sessions, despatch.UnchangedInputs)
}

// RunWarnings returns the first few different warnings that begin with a prefix, of the executors of some runs.
func RunWarnings(runs []*ivoa.Session, prefix string) (warnings []string) {
	const maxWarnings = 3
	seen := map[string]bool{"": true}
	for _, run := range runs {
		for _, m := range run.NeedMeta().Messages {
			if text := m.Values["warning"]; !seen[text] && strings.HasPrefix(text, prefix) {
				warnings, seen[text] = append(warnings, text), true
			}
		}
	}
	if more := len(warnings) - maxWarnings; more > 0 {
		return append(warnings[:maxWarnings], "and "+display.Many(more, "more such warning")+": `starling jobs JOB_INDEX` shows a run's warnings")
	}
	return warnings
}

package sessions

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewExplain(a *cli.App) *cobra.Command {
	var user string
	cmd := &cobra.Command{
		Use:   "explain JOB",
		Short: "Say why a job has failed or is waiting",
		Long: `Say why a job has failed or is waiting, and what you can do. With --verbose, or in a pipe, a timeline then shows how
long the job was in each phase, and why. You can ask any node, even long after the job
has ended. At a terminal, JOB defaults to your newest job.`,
		Example: `  starling explain 019a9c1e-6e2b-8000-8000-3f1c0a9b7d21
  starling explain 019a9c1e-6e2b-8000-8000-3f1c0a9b7d21 -o json | jq .waitedSeconds`,
		Args:              jobOrNone(a),
		ValidArgsFunction: completeSessions(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			id, err := findOfUser(cmd.Context(), a, c, user, args)
			if err != nil {
				return err
			}
			told, err := c.Explanation(cmd.Context(), id)
			if err != nil {
				return err
			}
			if !a.ForPrograms() {
				namePredecessors(cmd.Context(), c, told)
			}
			return printExplanation(a, told)
		},
	}
	cmd.Flags().StringVar(&user, "user", "", "look for the name JOB among this user's jobs (for operators). If JOB is an id, you don't need --user")
	verboseFlag(a, cmd, "also show the jobs ahead of it, and its timeline")
	return cmd
}

// findOfUser finds a job of the caller, or by its name a job of another user.
func findOfUser(ctx context.Context, a *cli.App, c *client.Client, user string, args []string) (string, error) {
	if user != "" {
		return newestJob(ctx, a, c, client.SessionFilter{Owner: user, Name: strings.Join(args, "")})
	}
	typed, err := namedOrNewest(ctx, a, c, args)
	if err != nil {
		return "", err
	}
	return a.Find(ctx, c, typed)
}

// answerText is the node's answer, set for the terminal.
func answerText(a *cli.App, told *wire.Explanation) string {
	answer := strings.ReplaceAll(told.Answer, told.Session, display.Ids([]string{told.Session})[0])
	return strings.Join(display.Fold(display.Clean(display.Local(answer, a.Now())), a.OutWidth), "\n")
}

// printAnswer writes the node's answer and the jobs in the way, at a terminal.
func printAnswer(a *cli.App, told *wire.Explanation) error {
	if a.OutWidth == 0 || told.Answer == "" {
		return nil
	}
	fmt.Fprintln(a.Out, answerText(a, told))
	defer fmt.Fprintln(a.Out)
	if len(told.Ahead) == 0 {
		return nil
	}
	t := display.NewTable(
		display.Column{Name: "job ahead", Short: display.Ids},
		display.Column{Name: "name", Flexible: true, Optional: true},
		display.Column{Name: "user", Flexible: true},
		display.Column{Name: "phase"},
		display.Column{Name: "cores", Right: true},
		display.Column{Name: "ends by", Right: true},
	)
	for _, j := range told.Ahead {
		t.Add(j.Session, j.Name, j.User, j.Phase, fmt.Sprint(j.Cores), display.Instant(j.Until.Time(), a.Now()))
	}
	cli.Say(a.Out, "\nRunning or booked jobs that you may see (`starling queue` has the queued jobs):")
	return a.WriteTable(t, "")
}

// leadWithAnswer does that for a job that has failed or waits. A colleague gets no explanation, and reads the job's messages.
func leadWithAnswer(ctx context.Context, a *cli.App, c *client.Client, job *ivoa.Session) error {
	isStalled := job.Array != nil && job.Array.Stalled != ""
	if a.OutWidth == 0 || a.ForPrograms() || isColleagues(job) || job.Phase != ivoa.SessionFailed && job.Phase != ivoa.SessionWaiting && !isStalled {
		return nil
	}
	told, err := c.Explanation(ctx, job.UUID())
	if err != nil {
		return nil
	}
	namePredecessors(ctx, c, told)
	return printAnswer(a, told)
}

// namePredecessors replaces the ids of the jobs that one waits for by their names, which the job's own node may not be
// able to ask for. An id stays if its site is slow to answer, or if the name would be ambiguous.
func namePredecessors(ctx context.Context, c *client.Client, told *wire.Explanation) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	job, err := c.Session(ctx, told.Session)
	if err != nil {
		return
	}
	idsByName := map[string][]string{}
	for _, id := range client.Predecessors(job) {
		if before, err := c.Session(ctx, id); err == nil && before.Name() != "" {
			idsByName[before.Name()] = append(idsByName[before.Name()], id)
		}
	}
	var pairs []string
	for name, ids := range idsByName {
		if len(ids) == 1 {
			pairs = append(pairs, "job "+ids[0], "job "+name, "run of "+ids[0], "run of "+name) // commands keep their ids
		}
	}
	names := strings.NewReplacer(pairs...)
	told.Answer, told.Summary = names.Replace(told.Answer), names.Replace(told.Summary)
	for _, chapter := range told.Chapters {
		for i, m := range chapter.Reasons {
			chapter.Reasons[i].Text = names.Replace(m.Text)
		}
	}
}

// printExplanation tells people what became of a session.
func printExplanation(a *cli.App, told *wire.Explanation) error {
	if a.ForPrograms() {
		return a.WriteDocument(told)
	}
	if a.OutWidth > 0 && !a.Verbose && told.Answer != "" {
		short := display.Ids([]string{told.Session})[0]
		cli.Say(a.Out, "%s\n`starling explain -v %s` shows the details", answerText(a, told), short)
		return nil
	}
	if err := printAnswer(a, told); err != nil {
		return err
	}
	fmt.Fprintf(a.Out, "job %s at %s: %s\n", display.Clean(told.Session), display.Clean(string(told.Node)), display.Clean(told.Phase))
	for _, line := range display.Wrap(display.Local(display.Clean(told.Summary), a.Now()), a.HelpWidth()) {
		fmt.Fprintln(a.Out, line)
	}
	if len(told.Chapters) > 0 {
		fmt.Fprintln(a.Out)
		if err := a.WriteTable(chapterTable(told.Chapters, a.Now()), ""); err != nil {
			return err
		}
	}
	for _, m := range told.Unknown {
		for _, line := range display.Wrap("unknown: "+display.Clean(m.Text), a.HelpWidth()) {
			fmt.Fprintln(a.Out, line)
		}
	}
	if told.Accepted != "" {
		fmt.Fprintf(a.Out, "trace %s (accepted)\n", display.Clean(string(told.Accepted)))
	}
	if told.Asked != "" && told.Asked != told.Accepted {
		fmt.Fprintf(a.Out, "trace %s (asked)\n", display.Clean(string(told.Asked)))
	}
	return nil
}

// chapterTable has a line for each chapter, and its reasons beneath.
func chapterTable(chapters []wire.Chapter, now time.Time) *display.Table {
	t := display.NewTable(
		display.Column{Name: "phase"},
		display.Column{Name: "from", Right: true},
		display.Column{Name: "for", Right: true},
		display.Column{Name: "attempt", Right: true, Optional: true},
	)
	for i, c := range chapters {
		lasted, attempt := display.Duration(time.Duration(c.Seconds*float64(time.Second))), ""
		if c.Until == 0 {
			lasted = ""
			if c.Seconds > 0 {
				lasted = display.Duration(time.Duration(c.Seconds*float64(time.Second))) + " so far"
			}
		}
		if c.Attempt > 0 && (i == 0 || chapters[i-1].Attempt != c.Attempt) {
			attempt = fmt.Sprint(c.Attempt)
		}
		t.Add(c.Phase, display.Instant(c.From.Time(), now), lasted, attempt)
		for _, m := range c.Reasons {
			t.Below(display.Local(m.Text, now))
		}
	}
	return t
}

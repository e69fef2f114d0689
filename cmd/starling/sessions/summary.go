package sessions

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/api/cost"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/submission"
	"starling/node/data/tree"
)

// Unless --verbose is given, the end of a job takes four lines at most: outcome and cost, usage, advice, and files.
// Warnings and errors come on top of that.

func verboseFlag(a *cli.App, cmd *cobra.Command, help string) {
	cmd.Flags().BoolVarP(&a.Verbose, "verbose", "v", false, help)
}

// summarise tells how a job ended. outputShown says that the user has seen its standard error.
func summarise(a *cli.App, ctx context.Context, end *endReader, told *story, outputShown bool, results destination) {
	c, session, id, paid := end.client, end.session, end.id, ""
	if !told.running.IsZero() && !isColleagues(session) {
		attempts, err := end.attempts, error(nil)
		recorded := lastHasEnded(attempts) || await(a, ctx, func() bool {
			attempts, err = attemptsOf(ctx, c, id)
			return lastHasEnded(attempts)
		})
		if err == nil {
			paid = costText(a, cost.Of(cost.Facts{Job: session, Attempts: attempts, LacksHistory: !recorded}))
		}
	}
	tellEnd(a, session, told, paid)
	if session.Phase == ivoa.SessionFailed && !outputShown {
		tellLastLines(a, ctx, c, id, display.Ids([]string{id})[0], client.Stderr, client.Stdout)
	}
	tellReadOnly(a, session)
	tellNotableUsage(a, session.Phase, session)
	if a.Verbose || end.results == nil {
		tellResults(a, ctx, c, session, results)
		return
	}
	tellListed(a, id, end.results, results)
}

// tellNotableUsage leaves out, at a terminal, the usage of programs that were too short to be measured.
func tellNotableUsage(a *cli.App, phase ivoa.SessionPhase, jobs ...*ivoa.Session) {
	if a.ErrWidth == 0 || a.Verbose || !usageOf(jobs...).brief {
		tellUsage(a, phase, jobs...)
	}
}

// tellReadOnly gives a hint if any of the jobs has failed by writing to an input.
func tellReadOnly(a *cli.App, jobs ...*ivoa.Session) {
	for _, job := range jobs {
		messages := job.NeedMeta().Messages
		switch i := slices.IndexFunc(messages, saysReadOnly); {
		case job.Phase != ivoa.SessionFailed || i < 0:
		case strings.Contains(messages[i].Text, ivoa.OwnDirectory+"/"):
			point(a, "hint", "the packages and your own project are read-only: write to the working directory")
			return
		case len(job.Data) > 0:
			point(a, "hint", "to change a copy of an input, add :rw, as in --data obs.ms:rw")
			return
		}
	}
}

// saysReadOnly finds a write to an input. The node itself advises on the local files beside a site's directory.
func saysReadOnly(m ivoa.Message) bool {
	return strings.Contains(m.Text, "Read-only file system") && !strings.Contains(m.Text, ivoa.LocalFilesDir)
}

// costText continues the line with the outcome; "" where nothing has a price.
func costText(a *cli.App, spent cost.Cost) string {
	all, complete := spent.Total, spent.Final
	charged := money(all.Charges)
	if sums := only(all.Charges, accounting.Monetary); a.ErrWidth > 0 && !a.Verbose && len(sums) == 1 && sums[0].Value() > 0 && sums[0].Value() < 0.01 {
		charged = "under 0.01 " + string(sums[0].Unit)
	}
	switch {
	case charged == "" && !complete:
		return ", cost not known yet"
	case !complete:
		return ", cost " + charged + " so far"
	case charged != "":
		return ", cost " + charged
	case money(all.Estimate) != "":
		return ", cost nothing"
	}
	return ""
}

// tellResults says where a job's files are, unless they are being downloaded, and which were not kept.
func tellResults(a *cli.App, ctx context.Context, c *client.Client, job *ivoa.Session, to destination) {
	if a.Verbose {
		tellAttempts(a, ctx, c, job)
		return
	}
	tellWritten(a, ctx, c, job.UUID(), to)
}

// tellWritten is the short form of that.
func tellWritten(a *cli.App, ctx context.Context, c *client.Client, id string, to destination) {
	if results, err := c.Results(ctx, id, ""); err == nil {
		tellListed(a, id, results, to)
	}
}

func tellListed(a *cli.App, id string, results *client.Results, to destination) {
	var omitted []string
	for _, o := range results.Others {
		if o.Kind != tree.Link.String() && o.Kind != tree.Directory.String() {
			omitted = append(omitted, otherText(o))
		}
	}
	for _, text := range omitted[:min(len(omitted), maxNamed)] {
		printMessages(a, []ivoa.Message{{Level: ivoa.LevelWarn, Text: text}})
	}
	if more := len(omitted) - maxNamed; more > 0 {
		printMessages(a, []ivoa.Message{{Level: ivoa.LevelWarn, Text: display.Many(more, "more file") + " not kept: `starling files " + id + "` lists them"}})
	}
	if _, count, bytes := writtenFiles(results); count+len(results.Others) > len(omitted) && to.dir == "" && to.sync == nil {
		point(a, "files", display.Many(count, "file")+", "+display.Size(bytes)+": `starling files "+display.Ids([]string{id})[0]+" --all -d DIR`")
	}
}

// summarise tells how the runs of an array ended, and how to get at their results.
func (r *runs) summarise(ctx context.Context, array *ivoa.Session, told *story, results destination) {
	a := r.app
	spent := r.spent(ctx)
	cli.Say(a.Err, "%s: %s%s", array.Phase, arrayText(array.Array), costText(a, spent))
	printMessages(a, r.withFoldedFailures(told.unsaid(array)))
	for _, warning := range submission.RunWarnings(r.list, "") {
		printMessages(a, []ivoa.Message{{Level: ivoa.LevelWarn, Text: warning}})
	}
	printMessages(a, r.packageMessages())
	r.tellFailure(ctx, client.Stderr, client.Stdout)
	tellReadOnly(a, r.list...)
	tellNotableUsage(a, array.Phase, r.list...)
	switch {
	case len(r.list) == 0:
	case r.lone():
		tellResults(a, ctx, r.client, r.list[0], results)
	case a.Verbose:
		tellSpent(a, spent)
		point(a, "runs", "`starling jobs --part-of "+r.of+"` lists them")
		point(a, "output", "`starling logs "+r.of+"` shows what they printed, `starling logs "+r.of+"_INDEX` that of one")
		point(a, "files", "`starling files "+r.of+" --download DIR` fetches them, each run's into DIR/INDEX")
	case array.Phase == ivoa.SessionFailed:
		point(a, "next", "`starling logs "+r.of+"_INDEX [--stderr]`, `starling rerun "+r.of+" --failed`")
	case results.dir != "":
		point(a, "output", "`starling logs "+r.of+"`")
	default:
		point(a, "results", "`starling logs "+r.of+"`, `starling files "+r.of+"`")
	}
}

// tellFailure shows the last lines of the first failed run that has printed any.
func (r *runs) tellFailure(ctx context.Context, streams ...string) {
	failed := slices.DeleteFunc(slices.Clone(r.list), func(run *ivoa.Session) bool { return run.Phase != ivoa.SessionFailed })
	for _, run := range failed[:min(len(failed), fewRuns)] {
		if tellLastLines(r.app, ctx, r.client, run.UUID(), strings.TrimSuffix(r.of+"_"+run.Part, "_"), streams...) {
			return
		}
	}
	if len(failed) > 0 && r.app.ErrWidth > 0 {
		point(r.app, "failed", display.Many(len(failed), "run")+": `starling explain "+r.of+"` says why")
	}
}

// tellDetails is what `starling jobs ID` adds to the description of a job.
func tellDetails(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session) error {
	ended := client.Terminal(session.Phase)
	if session.Array == nil {
		tellUsage(a, session.Phase, session)
		if _, isWorkflow := session.Executable.(*ivoa.Workflow); ended && isWorkflow {
			tellWorkflowDetails(a, ctx, c, session)
		} else if ended {
			tellAttempts(a, ctx, c, session)
		}
		return nil
	}
	all, err := runsOf(a, ctx, c, session.UUID())
	if all == nil {
		return err
	}
	printMessages(a, all.packageMessages())
	tellUsage(a, session.Phase, all.list...)
	if ended {
		spent := all.spent(ctx)
		tellSpent(a, spent)
	}
	return err
}

package sessions

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"starling/api/client"
	"starling/api/cost"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/request/workflow"
	"starling/node/data/tree"
)

// watchWorkflow follows the run of a workflow, with a line for each of its steps as it begins
// and ends, and prints the outputs.
func watchWorkflow(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session, dir string) error {
	id := session.UUID()
	session, told, err := followWorkflow(a, ctx, c, session)
	if errors.Is(err, context.Canceled) {
		cli.Say(a.Err, "the workflow continues in the background\n`starling watch %s` follows it\n`starling cancel %[1]s` stops it and its steps", shortID(a, id))
	}
	if err != nil {
		return err
	}
	if a.ForPrograms() {
		err = a.WriteIVOA(session)
	} else {
		tellWorkflowEnd(a, ctx, c, session, told)
		if w, is := session.Executable.(*ivoa.Workflow); !is || !strings.EqualFold(w.Type, workflow.SMK) { // Snakemake's outputs are all its files
			err = tellOutputs(a, ctx, c, id)
		}
		tellWritten(a, ctx, c, id, destination{dir: dir})
	}
	if dir != "" { // also if the outputs couldn't be shown
		err = errors.Join(err, download(a, ctx, c, id, "", dir))
	}
	if err == nil && session.Phase != ivoa.SessionCompleted {
		return cli.ErrSaid
	}
	return err
}

// followWorkflow reports on a run and its steps, and returns it when it has ended.
func followWorkflow(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session) (*ivoa.Session, *story, error) {
	id, line := session.UUID(), a.NewProgress()
	steps := newSteps(a, c, id, line)
	within, stop := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() { defer close(done); steps.follow(within) }()
	told, err := followSession(a, ctx, c, session, line, nil)
	stop()
	<-done
	if err != nil {
		return nil, nil, err
	}
	steps.look(ctx)
	told.failedStep = steps.failed
	session, err = c.Session(ctx, id)
	return session, told, err
}

func tellWorkflowEnd(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session, told *story) {
	cost := ""
	if !isColleagues(session) {
		spent, steps := workflowSpent(a, ctx, c, session)
		if cost = costText(a, spent); steps > 0 && money(spent.Total.Charges) != "" {
			cost += " with " + display.Many(steps, "step")
		}
	}
	tellEnd(a, session, told, cost)
	if id := session.UUID(); session.Phase == ivoa.SessionFailed {
		tellStderr(a, ctx, c, id)
		cli.Say(a.Err, "`starling run --resume %s` continues without repeating the finished steps", id)
	}
}

// workflowSpent is what a workflow's engine and its steps have booked and cost.
func workflowSpent(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session) (spent cost.Cost, steps int) {
	all := &runs{app: a, client: c, since: session.NeedMeta().Created.Add(-skew), job: session, lacksSite: true}
	if parts, err := c.Parts(ctx, session.UUID(), time.Time{}); err == nil {
		all.parts, all.lacksSite = parts.Sessions, len(warnings(parts.Messages)) > 0
	}
	return all.spent(ctx), len(all.parts)
}

// tellWorkflowDetails is tellAttempts for a workflow with its steps.
func tellWorkflowDetails(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session) {
	spent, steps := workflowSpent(a, ctx, c, session)
	if steps > 0 {
		point(a, "steps", display.Many(steps, "job")+", included below: `starling jobs --part-of "+session.UUID()+"`")
	}
	tellSpent(a, spent)
	if results, err := c.Results(ctx, session.UUID(), ""); err == nil {
		tellFiles(a, session.UUID(), results)
	}
}

// withoutUploads places the results of a job, except the uploads that a failed workflow has kept for --resume.
func withoutUploads(ctx context.Context, results *client.Results) func(*tree.Writer, *tree.Entry) string {
	skipped := sync.OnceValue(func() map[string]bool {
		list, _ := results.Read(ctx, engineDirectory+ivoa.UnchangedFile) // without it, all is downloaded
		names := map[string]bool{}
		for name := range strings.SplitSeq(string(list), "\x00") {
			names[name] = true
		}
		return names
	})
	return func(_ *tree.Writer, e *tree.Entry) string {
		if name, inside := strings.CutPrefix(e.Path, engineDirectory); inside && skipped()[name] {
			return ""
		}
		return filepath.Clean(e.Path)
	}
}

// tellOutputs prints the outputs of a workflow as JSON, as CWL's runners do.
func tellOutputs(a *cli.App, ctx context.Context, c *client.Client, id string) error {
	outputs, err := c.WorkflowOutputs(ctx, id)
	if client.NotFound(err) { // the node is of an earlier release, and the run was another's
		return nil
	}
	if err == nil && len(outputs.Values) > 0 {
		err = a.WriteDocument(outputs.Values)
	}
	if err == nil && outputs.Incomplete != "" {
		return fmt.Errorf("%s; `starling logs %s` shows what the engine printed", outputs.Incomplete, id)
	}
	return err
}

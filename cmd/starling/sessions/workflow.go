package sessions

import (
	"context"
	"errors"
	"fmt"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// watchWorkflow follows the run of a workflow, with a line for each of its steps as it begins
// and ends, and prints the outputs.
func watchWorkflow(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session, dir string) error {
	id := session.UUID()
	session, told, err := followWorkflow(a, ctx, c, session)
	if errors.Is(err, context.Canceled) {
		cli.Say(a.Err, "the workflow goes on\n`starling watch %s` follows it\n`starling cancel %s` stops it and its steps", id, id)
	}
	if err != nil {
		return err
	}
	if a.ForPrograms() {
		err = a.WriteIVOA(session)
	} else {
		tellWorkflowEnd(a, ctx, c, session, told)
		err = tellOutputs(a, ctx, c, id)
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
	id, line := session.UUID(), display.NewProgress(a.Err, a.ErrWidth > 0, a.ErrWidth)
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
	tellEnd(a, session, told, "")
	if id := session.UUID(); session.Phase == ivoa.SessionFailed {
		tellStderr(a, ctx, c, id)
		cli.Say(a.Err, "`starling run --resume %s` goes on after the finished steps", id)
	}
}

// tellOutputs prints the outputs of a workflow as JSON, as CWL's runners do.
func tellOutputs(a *cli.App, ctx context.Context, c *client.Client, id string) error {
	outputs, err := c.WorkflowOutputs(ctx, id)
	if client.NotFound(err) { // the node is of an earlier release, and the run was another's
		cli.Say(a.Err, "`starling files %s --all -d DIR` fetches the files", id)
		return nil
	}
	if err == nil && len(outputs.Values) > 0 {
		err = a.WriteDocument(outputs.Values)
		cli.Say(a.Err, "`starling files %s --all -d DIR` fetches the files", id)
	}
	if err == nil && outputs.Incomplete != "" {
		return fmt.Errorf("%s; `starling logs %s` shows what the engine printed", outputs.Incomplete, id)
	}
	return err
}

package batch

import (
	"context"

	"starling/api/shell"
	"starling/node/executor"
)

// ShellRunner is a System that can run a user's command inside a running job.
type ShellRunner interface {
	System
	// Shell is a shell.Runner for one job.
	Shell(ctx context.Context, job *Job, c shell.Command) (int, error)
}

// offerShell lets the job's owner run commands in it until watching is done, if the system can.
func (w *watch) offerShell(watching context.Context, order *Job) {
	system, can := w.System.(ShellRunner)
	if !can {
		return
	}
	defer executor.OfferShell(watching, func(ctx context.Context, c shell.Command) (int, error) {
		return system.Shell(ctx, order, c)
	})()
	<-watching.Done()
}

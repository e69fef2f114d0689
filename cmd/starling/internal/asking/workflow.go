package asking

import (
	"context"

	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/client"
	"starling/cmd/starling/internal/request/workflow"
	"starling/cmd/starling/internal/sending"
)

// forCommands are the flags that say something of a command, and nothing of a workflow.
var forCommands = []string{"image", "storage", "data", "workdir", "output", "env", "array", "after"}

// workflow makes a request of the workflow that -f names.
func (q *Request) workflow(a *cli.App, cmd *cobra.Command) (client.Request, error) {
	for _, name := range forCommands {
		if cmd.Flags().Changed(name) {
			return client.Request{}, cli.Usage("--%s is for commands; the steps of a workflow say themselves what they need", name)
		}
	}
	sender := newSender(a)
	source := workflow.Source{File: q.file, Parameters: q.parameters, Send: sender.Send, Warn: func(what string) { q.warn(a, "%s", what) }}
	if q.Print {
		source.Send = func(_ context.Context, p sending.Parcel) (string, error) { return "file:" + p.Label, nil }
	}
	w, err := source.Read(cmd.Context())
	if err != nil {
		return client.Request{}, err
	}
	w.Engine = q.engine
	q.Wish.Workflow, q.Wish.Now = w, a.Now()
	req, err := q.Wish.Build(cmd.Context())
	if err != nil {
		return req, cli.Usage("%v", err)
	}
	return req, nil
}

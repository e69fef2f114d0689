package submission

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request/workflow"
	"starling/cmd/starling/internal/upload"
)

// forCommands are the flags that say something of a command, and nothing of a workflow.
var forCommands = []string{"stdin", "script-only", "image", "data", "output", "env", "array", "each", "max-failures", "after", "after-any", "after-each"}

// WorkflowFlags declares those flags of a request that make sense for a workflow named by NameCWL.
func (q *Request) WorkflowFlags(cmd *cobra.Command) {
	all := &cobra.Command{}
	q.Flags(all)
	for _, name := range []string{"engine", "workdir", "name", "cores", "memory", "storage", "for", "site", "priority", "max-cost"} {
		f := all.Flags().Lookup(name)
		f.Usage, _, _ = strings.Cut(f.Usage, " (default") // those are the defaults for a command
		cmd.Flags().AddFlag(f)
	}
	cmd.Flags().StringVar(&q.defaultContainer, "default-container", "", "container image for steps that have no image, so that every step runs as a job")
}

// NameCWL makes the request one for a CWL workflow, whatever its file is called.
func (q *Request) NameCWL(file, parameters string) {
	q.file, q.parameters, q.language = file, parameters, workflow.CWL
}

// isWorkflow reports whether the request is for one.
func (q *Request) isWorkflow() bool {
	return q.language != "" || workflow.Language(q.file) != "" || q.Earlier != nil && q.file == ""
}

// workflow makes a request of the workflow that -f names.
func (q *Request) workflow(a *cli.App, cmd *cobra.Command) (client.Request, error) {
	for _, name := range forCommands {
		if cmd.Flags().Changed(name) {
			return client.Request{}, cli.Usage("--%s is for commands; a workflow's steps declare their own needs", name)
		}
	}
	if q.file == "" && (q.parameters != "" || q.Wish.Workdir != "") {
		return client.Request{}, cli.Usage("--params and --workdir change the resumed workflow: name the workflow's file with -f, too")
	}
	if q.site != nil {
		return client.Request{}, cli.Usage("--workdir %s is for commands: a workflow's steps have directories of their own", q.Wish.Site.Name)
	}
	if q.Wish.Sync != nil {
		return client.Request{}, cli.Usage("--sync is for commands; --download fetches the results of a workflow")
	}
	sender := newSender(a)
	source := workflow.Source{
		File: q.file, Parameters: q.parameters, Language: q.language, Workdir: q.Wish.Workdir, Earlier: q.Earlier,
		Send: sender.Send, Warn: func(what string) { q.warn(a, "%s", what) },
	}
	if q.Print {
		source.Send = func(_ context.Context, parcels []upload.Parcel) (locations []ivoa.Location, _ error) {
			for _, p := range parcels {
				locations = append(locations, ivoa.ParseLocation("file:"+p.Label))
			}
			return locations, nil
		}
	}
	w, err := source.Read(cmd.Context())
	if err != nil {
		return client.Request{}, err
	}
	w.Engine, q.Wish.Workdir = cmp.Or(q.engine, w.Engine), ""
	if q.defaultContainer != "" {
		w.Containers, w.Images = ivoa.ContainersRequired, append(w.Images, q.defaultContainer)
		q.arguments = []string{"--default-container=" + q.defaultContainer}
	}
	if err := workflow.SetArguments(w, q.arguments); err != nil {
		return client.Request{}, cli.Usage("the arguments after --: %v", err)
	}
	q.Wish.Workflow, q.Wish.Now = w, a.Now()
	req, err := q.Wish.Build(cmd.Context())
	if err != nil {
		return req, cli.Usage("%v", err)
	}
	req.Body = []byte(sender.Relocate().Replace(string(req.Body)))
	return req, nil
}

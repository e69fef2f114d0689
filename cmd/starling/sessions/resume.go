package sessions

import (
	"context"
	"fmt"
	"io"
	"strings"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request/workflow"
	"starling/node/data/tree"
)

// engineDirectory is where an engine's files are among the results of its session.
const engineDirectory = "workflow/"

// earlierRun fetches the files of a workflow that has failed into dir. They pass through this
// machine, so that any site can go on with them.
func earlierRun(a *cli.App, ctx context.Context, typed, dir string) (*workflow.Earlier, error) {
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	id, err := a.Find(ctx, c, typed)
	if err != nil {
		return nil, err
	}
	session, err := c.Session(ctx, id)
	if err != nil {
		return nil, err
	}
	w, isWorkflow := session.Executable.(*ivoa.Workflow)
	switch {
	case isColleagues(session):
		return nil, fmt.Errorf("job %s is shared with you for reading; only its owner, %s, can resume it", id, session.Row().User)
	case !isWorkflow:
		return nil, fmt.Errorf("job %s is not a workflow, so it can't be resumed", id)
	case session.Phase != ivoa.SessionFailed && session.Phase != ivoa.SessionCancelled:
		return nil, fmt.Errorf("run %s is %s: only a workflow that has failed or was cancelled can be resumed", id, session.Phase)
	}
	files, err := fetchBelow(a, ctx, c, id, engineDirectory, dir)
	if err == nil && files == 0 {
		err = fmt.Errorf("run %s left no files to resume from: start it again without --resume", id)
	}
	return &workflow.Earlier{Workflow: w, Dir: dir}, err
}

// fetchBelow downloads one directory of a session's results, and counts its files. It speaks
// only if something goes wrong.
func fetchBelow(a *cli.App, ctx context.Context, c *client.Client, id, prefix, dir string) (files int64, err error) {
	results, err := finalResults(a, ctx, c, id, "")
	if err != nil {
		return 0, err
	}
	var said strings.Builder
	d := &downloader{app: a.WithNotes(&said, 0), dir: dir, place: func(_ *tree.Writer, e *tree.Entry) string {
		if path, inside := strings.CutPrefix(e.Path, prefix); inside {
			return path
		}
		return ""
	}}
	if err = d.run(ctx, results); err != nil {
		_, _ = io.WriteString(a.Err, said.String())
	}
	return d.done.Files, err
}

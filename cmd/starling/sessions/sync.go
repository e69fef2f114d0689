package sessions

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/asking"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request"
	"starling/cmd/starling/internal/sending"
	"starling/node/data/tree"
)

// destination says where the results of a session go when it has ended.
type destination struct {
	dir  string   // of --download; "": none
	sync *workdir // of --sync; nil: none
}

// fetch brings the results of a session that has ended.
func (d destination) fetch(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session) (err error) {
	if d.sync != nil {
		err = d.sync.writeBack(a, ctx, c, session)
	}
	if d.dir != "" {
		err = errors.Join(err, download(a, ctx, c, session.UUID(), "", d.dir))
	}
	return err
}

// workdir is a directory of this machine that was sent to a session.
type workdir struct {
	name string // as it was typed
	sent *sending.Tree
	// inherited says that the session began with the changes of others, which aren't here either.
	inherited bool
}

// writeBack writes what a session has made or changed in its working directory into the original.
func (w *workdir) writeBack(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session) error {
	id := session.UUID()
	fetch := "`starling files " + id + " --download DIR` fetches the job's files"
	// A program that was interrupted may have left its data half written. A notebook saves whole files.
	if session.Phase != ivoa.SessionCompleted && !isNotebook(session) {
		cli.Say(a.Err, "%s stays as it is, since the job is %s; %s", w.name, session.Phase, fetch)
		return nil
	}
	if w.inherited {
		return syncChain(a, ctx, c, session)
	}
	results, err := finalResults(a, ctx, c, id, "")
	if err == nil {
		err = (&downloader{app: a, dir: w.name, place: w.localPath, mayReplace: w.mayReplace}).run(ctx, results)
	}
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%s is not up to date: %w; %s", w.name, err, fetch)
	}
	if err == nil {
		markSynced(a, ctx, c, session)
	}
	return err
}

// markSynced notes that later jobs needn't inherit from a job that was written back. If it has deleted files, which
// are still here, or if that is unknown, they go on inheriting.
func markSynced(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session) {
	if room, err := c.Uploads(ctx); err != nil || !room.Layers {
		return
	}
	list := c.Changes(ctx, session)
	defer list.Close()
	for e, err := range tree.ReadChanges(list) {
		if err != nil || e.Kind == tree.Omitted {
			return
		}
	}
	if chain, err := asking.NewChain(a); err == nil {
		chain.Jobs = []string{session.UUID()}
		_ = chain.MarkSynced()
	}
}

// localPath is where a result belongs in the directory. It is empty for one that lies outside, or is unchanged.
func (w *workdir) localPath(into *tree.Writer, e *tree.Entry) string {
	path, inside := strings.CutPrefix("/"+e.Path, request.Workdir+"/")
	if !inside {
		return ""
	}
	e.Partial = false // the rest is here
	sent, _, wasSent := w.sent.Sent(path)
	same := wasSent && sent.Kind == e.Kind && sent.Mode == e.Mode
	if same && e.Kind != tree.Directory && sent.Size == e.Size && sent.Modified.Equal(e.Modified) && sent.Target == e.Target && w.mayReplace(into, path) != nil {
		return "" // listed since it was delivered, and changed here alone
	}
	if here, err := into.Lookup(path); err == nil && e.Kind == tree.Directory && (same || !wasSent) {
		e.Mode = here.Mode() // the session has not changed it
	}
	return path
}

// mayReplace refuses to write over anything but what the session was given.
func (w *workdir) mayReplace(into *tree.Writer, path string) error {
	here, err := into.Lookup(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	switch sent, changed, wasSent := w.sent.Sent(path); {
	case !wasSent:
		return errors.New("a local file of that name exists, and was not uploaded")
	case sent.Kind == tree.File && here.Kind() == tree.Link:
		return errors.New("here it is a link to a file outside of the directory")
	case !here.Changed().Equal(changed):
		return errors.New("it was changed here meanwhile")
	}
	return nil
}

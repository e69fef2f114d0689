package sessions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request"
	"starling/cmd/starling/internal/submission"
	"starling/cmd/starling/internal/upload"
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
	sent *upload.Tree
	// inherited says that the session began with the changes of others, which aren't here either.
	inherited bool
}

// writeBack writes what a session has made or changed in its working directory into the original.
func (w *workdir) writeBack(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session) error {
	if mayBeHalfWritten(session) {
		cli.Say(a.Err, "%s stays as it is, since the job is %s; `starling files %s --download DIR` fetches the job's files", w.name, session.Phase, session.UUID())
		return nil
	}
	y := newSyncer(a, c)
	y.merge.DeleteNothing = true
	if w.inherited {
		y.asked = w.name
		return y.syncChain(ctx, session)
	}
	if err := checkExists(w.name, session.UUID()); err != nil {
		return err
	}
	y.dir, y.failed = w.name, session.Phase != ivoa.SessionCompleted
	err := w.writeResults(ctx, y, session)
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%s is not up to date: %w\nunlike --sync, `starling sync` also deletes what the job has deleted", w.name, err)
	}
	return err
}

// writeResults deletes nothing. It goes by the job's results, since not every executor lists changes.
func (w *workdir) writeResults(ctx context.Context, y *syncer, session *ivoa.Session) (err error) {
	job, omitted := calledInMerge(session), 0
	if y.results[job], err = finalResults(y.app, ctx, y.client, session.UUID(), ""); err != nil {
		return err
	}
	dir, err := tree.NewWriter(w.name)
	if err != nil {
		return err
	}
	defer dir.Close()
	refused := 0
	refuse := func(path string, why any) {
		if refused++; refused <= maxSaid {
			cli.Say(y.app.Err, "%s/%s is not saved: %v", request.Workdir[1:], tree.Printable(path), why)
		}
	}
	for e, err := range y.results[job].Entries(ctx) {
		if err != nil {
			return err
		}
		switch e.Path = w.localPath(dir, &e); {
		case e.Path == "":
		case e.Kind == tree.Omitted:
			omitted++
			refuse(e.Path, e.Reason)
		default:
			y.merge.AddEntry(job, e)
		}
	}
	originals, deleted := originalsOf(ctx, y.client, session)
	y.merge.MayReplace = func(here, change tree.Entry) bool {
		err := w.mayReplace(dir, here.Path)
		switch sent, _, wasSent := w.sent.Sent(here.Path); {
		case here.Kind == tree.File && change.Kind == tree.File && originals[here.Path] == here.SHA256: // the job began with these bytes
			return true
		case here.Kind == 0 && wasSent && change.Partial: // the changes alone would be half a table
			err = errors.New("it was moved or deleted locally after the upload")
		case err != nil || here.Kind == 0:
		case (here.Kind == tree.Directory) != (change.Kind == tree.Directory):
			err = fmt.Errorf("the local version is a %s, which --sync won't delete", here.Kind)
		case tree.IsChecksum(originals[here.Path]) && originals[here.Path] != here.SHA256 && sent.Size == here.Size: // times can miss a write
			err = errChangedHere
		}
		if err != nil {
			refuse(here.Path, tree.Cause(err))
		}
		return err == nil
	}
	if _, err := y.write(ctx, session.UUID()); err != nil || omitted > 0 {
		return cmp.Or(err, fmt.Errorf("%d of the results could not be saved", omitted))
	}
	y.tellKept(deleted, session.UUID())
	// Later jobs go on inheriting from one that has deleted files, which are still here.
	if chain, err := submission.NewChain(y.app); err == nil && originals != nil && len(deleted) == 0 {
		chain.Jobs = []string{session.UUID()}
		_ = chain.MarkSynced(nil)
	}
	return nil
}

// originalsOf returns the versions that a job has changed, and the paths that it has deleted; nil if that is unknown.
func originalsOf(ctx context.Context, c *client.Client, session *ivoa.Session) (originals map[string]string, deleted []string) {
	if room, err := c.Uploads(ctx); err != nil || !room.Layers {
		return nil, nil
	}
	list := c.Changes(ctx, session)
	defer list.Close()
	originals = map[string]string{}
	for e, err := range tree.ReadChanges(list) {
		if err != nil {
			return nil, nil
		}
		if originals[e.Path] = e.Was; e.Kind == tree.Omitted && e.Was != "" {
			deleted = append(deleted, e.Path)
		}
	}
	return originals, deleted
}

// localPath is where a result belongs in the directory. It is empty for one that lies outside, or is unchanged.
func (w *workdir) localPath(into *tree.Writer, e *tree.Entry) string {
	path, inside := strings.CutPrefix("/"+e.Path, request.Workdir+"/")
	if !inside {
		return ""
	}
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

var errChangedHere = errors.New("it was changed here meanwhile")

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
		return errors.New("the local version is a link to a file outside the directory")
	case !here.Changed().Equal(changed):
		return errChangedHere
	}
	return nil
}

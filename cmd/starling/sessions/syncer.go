package sessions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/request"
	"starling/cmd/starling/internal/upload"
	"starling/node/data/tree"
)

// syncer writes jobs' changes into a user's own directory. It plans, fetches everything, and only then changes it.
type syncer struct {
	app            *cli.App
	client         *client.Client
	dir            string
	failed, dryRun bool // the flags
	// asked is the directory that `run --sync` has named. With a repeated key, the job may have come from another.
	asked string
	// printsChanges is for `sync -o`. With `run --sync`, the document on standard output is the job's.
	printsChanges bool
	synced        func(job string) bool

	merge      tree.Merge
	results    map[string]*client.Results // by what the merge calls their jobs
	inChain    map[string]string          // what the chain calls those jobs, or their arrays
	unfinished *ivoa.Session              // a job with changes that may be half written
}

func newSyncer(a *cli.App, c *client.Client) *syncer {
	return &syncer{
		app: a, client: c, synced: func(string) bool { return false },
		merge: tree.Merge{UsersOwn: true}, results: map[string]*client.Results{}, inChain: map[string]string{},
	}
}

// plannedChange is a line of --dry-run, or an entry of the document of -o.
type plannedChange struct {
	Action tree.Action `json:"action"`
	Path   string      `json:"path"`
}

func changesOf(update *tree.Update) []plannedChange {
	plan := []plannedChange{}
	for _, c := range update.Changes {
		if c.Action != tree.Touch {
			plan = append(plan, plannedChange{c.Action, tree.Printable(c.Path)})
		}
	}
	return plan
}

func (y *syncer) writeDocument(update *tree.Update) error {
	return y.app.WriteDocument(map[string]any{"directory": tree.Printable(y.dir), "changes": changesOf(update)})
}

func (y *syncer) printPlan(ctx context.Context) error {
	dir, err := tree.NewWriter(y.dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	update, err := y.merge.Plan(ctx, dir)
	if err != nil {
		return err
	}
	if y.app.ForPrograms() {
		return errors.Join(y.writeDocument(update), update.Conflicts())
	}
	for _, c := range changesOf(update) {
		fmt.Fprintf(y.app.Out, "%-9s %s\n", c.Action, display.Clean(c.Path))
	}
	cli.Say(y.app.Err, "a sync would make %s in %s", display.Many(len(update.Paths(tree.Create, tree.Replace, tree.Delete)), "change"), y.dir)
	return update.Conflicts()
}

// write updates the directory. Its errors say how to go on with the jobs of some ids.
func (y *syncer) write(ctx context.Context, ids string) (update *tree.Update, err error) {
	dir, err := tree.NewWriter(y.dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	if err := y.lock(ctx, dir); err != nil {
		return nil, err
	}
	if update, err = y.merge.Plan(ctx, dir); err != nil {
		return nil, err
	}
	staging, err := dir.Stage(upload.IgnoreFile)
	if err == nil {
		defer staging.Close()
		err = y.fetch(ctx, update)
	}
	if err == nil {
		err = staging.Prepare(ctx, update)
	}
	if y.failed {
		ids = "--failed " + ids
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		err = errors.Join(fmt.Errorf("%w; a sync needs enough space for both the old and the new files", err), dir.RemoveAll(tree.StagingDir))
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nnothing was changed; `starling sync %s` tries again", err, ids)
	}
	if err := staging.Commit(update); err != nil {
		return nil, fmt.Errorf("%w\nthe directory is partly updated; `starling sync %s` does the rest", err, ids)
	}
	return update, y.report(update, ids)
}

func (y *syncer) lock(ctx context.Context, dir *tree.Writer) error {
	for told := false; !dir.TryLock(); told = true {
		if !told {
			cli.Say(y.app.Err, "waiting for another sync of %s", y.dir)
		}
		if err := y.app.Sleep(ctx, 200*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// fetch downloads the files of an update into the staging directory.
func (y *syncer) fetch(ctx context.Context, update *tree.Update) error {
	files := update.Files()
	stage := func(ctx context.Context, a *cli.App, job string) error {
		d := &downloader{app: a, dir: filepath.Join(y.dir, tree.StagingDir), staged: true, place: func(_ *tree.Writer, e *tree.Entry) string {
			path, inside := strings.CutPrefix("/"+e.Path, request.Workdir+"/")
			if wanted, is := files[job][path]; inside && is && e.Kind == tree.File && e.SHA256 == wanted.SHA256 {
				e.Mode = 0o600
				return tree.StagedName(wanted)
			}
			return ""
		}}
		if err := d.run(ctx, y.results[job]); err != nil {
			return err
		}
		if d.done.Files != int64(len(files[job])) {
			return fmt.Errorf("some files of %s are no longer kept", job)
		}
		return nil
	}
	return client.InOrder(ctx, slices.Sorted(maps.Keys(files)), client.JobsAtOnce, func(ctx context.Context, job string) *earlyWork {
		if len(files) == 1 || y.results[job].TotalBytes > maxEarlyResults {
			return &earlyWork{err: errNotEarly}
		}
		return tryEarly(y.app, func(a *cli.App) error { return stage(ctx, a, job) })
	}, func(job string, early *earlyWork) error {
		return early.finish(y.app, func() error { return stage(ctx, y.app, job) })
	})
}

// report says what was done, and fails if there was a conflict.
func (y *syncer) report(update *tree.Update, ids string) error {
	say := func(what string, paths []string) {
		if len(paths) > 0 {
			cli.Say(y.app.Err, "%s: %s", what, tree.Printable(display.Some(paths, 5)))
		}
	}
	say("created", update.Paths(tree.Create))
	say("replaced", update.Paths(tree.Replace))
	say("deleted", update.Paths(tree.Delete))
	var outside []string
	for _, c := range update.Changes {
		if c.Kind == tree.Link && (c.Action == tree.Create || c.Action == tree.Replace) && !tree.StaysInside(c.Entry) {
			outside = append(outside, c.Path)
		}
	}
	tellOutside(y.app, outside)
	if update.Conflicts() == nil {
		say("directories kept because they contain other files", update.Paths(tree.Skip))
		var kept []string
		for _, c := range update.Kept {
			kept = append(kept, c.Path)
		}
		y.tellKept(kept, ids)
		return nil
	}
	say("left unchanged", update.Skipped)
	return fmt.Errorf("%w\nnothing was deleted; `starling sync --dry-run %s` lists what is left, and `starling files JOB` has each job's versions", update.Conflicts(), ids)
}

// tellKept names the deletions that --sync leaves to `starling sync`.
func (y *syncer) tellKept(paths []string, ids string) {
	if len(paths) > 0 {
		cli.Say(y.app.Err, "kept locally, although the jobs deleted them: %s\n`starling sync %s` would delete them here", tree.Printable(display.Some(paths, 5)), ids)
	}
}

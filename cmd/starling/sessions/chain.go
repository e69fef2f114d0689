package sessions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/asking"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/request"
	"starling/federation/identity"
	"starling/node/data/tree"
)

func NewSync(a *cli.App) *cobra.Command {
	var failed bool
	cmd := &cobra.Command{
		Use:   "sync JOB…",
		Short: "Copy a job's changes back into your local --workdir",
		Long: `Update the directory that a job was submitted from with what the job, and all
jobs whose directory it inherited, have written, changed and deleted there.

A file that you have changed too stays as it is, and the exit status is 1.`,
		Example:           "  starling sync image",
		ValidArgsFunction: completeSessions(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usage("name a job: the last one of its chain")
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			var jobs []*ivoa.Session
			for _, typed := range args {
				id, err := a.Find(cmd.Context(), c, typed)
				if err != nil {
					return err
				}
				s, err := c.Session(cmd.Context(), id)
				if err != nil {
					return err
				}
				if client.Terminal(s.Phase) && s.Phase != ivoa.SessionCompleted && !failed {
					return fmt.Errorf("job %s is %s, and may have left its data half written; --failed takes them all the same", typed, s.Phase)
				}
				jobs = append(jobs, s)
			}
			return syncChain(a, cmd.Context(), c, jobs...)
		},
	}
	cmd.Flags().BoolVar(&failed, "failed", false, "also if the job has failed or was cancelled")
	return cmd
}

// syncChain writes the changes of some jobs, and of those before them, into their directory on this machine.
func syncChain(a *cli.App, ctx context.Context, c *client.Client, last ...*ivoa.Session) error {
	chain, err := asking.NewChain(a)
	if err != nil {
		return err
	}
	y := &syncer{app: a, client: c, results: map[string]*client.Results{}, synced: chain.Synced}
	for _, s := range last {
		dir, err := chain.Workdir(ctx, s)
		switch y.dir = cmp.Or(y.dir, dir); {
		case err != nil:
			return err
		case dir == "":
			return fmt.Errorf("job %s was not submitted with --workdir on this machine; `starling files %[1]s --download DIR` fetches its files", s.UUID())
		case dir != y.dir:
			return fmt.Errorf("the jobs have different directories, %s and %s: sync them one by one", y.dir, dir)
		}
		if err := chain.Add(ctx, s); err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(chain.Jobs, func(job string) bool { return !chain.Synced(job) }) { // she wants it once more
		y.synced = func(string) bool { return false }
	}
	for _, job := range chain.Jobs {
		if err := y.addJob(ctx, job); err != nil {
			return err
		}
	}
	if err := y.write(ctx); err != nil {
		return fmt.Errorf("%s is not up to date: %w; `starling files JOB` has each job's versions", y.dir, err)
	}
	cli.Say(a.Err, "%s has the changes of %s", y.dir, display.Many(len(y.results), "job"))
	return chain.MarkSynced()
}

type syncer struct {
	app     *cli.App
	client  *client.Client
	dir     string
	synced  func(job string) bool
	merge   tree.Merge
	results map[string]*client.Results // by what the merge calls their jobs
}

// addJob reads the changes of a job, or of all runs of an array.
func (y *syncer) addJob(ctx context.Context, id string) error {
	if y.synced(id) {
		return nil
	}
	s, err := y.client.Session(ctx, id)
	switch {
	case err != nil:
		return err
	case !client.Terminal(s.Phase):
		return fmt.Errorf("job %s has not ended; `starling wait %s` waits for it", cmp.Or(s.Name(), id), id)
	case s.Array == nil:
		return y.addSession(ctx, s)
	}
	array, err := runsOf(y.app, ctx, y.client, id)
	if err != nil || array == nil {
		return cmp.Or(err, fmt.Errorf("the runs of %s can't be listed", id))
	}
	for _, run := range array.list {
		if err := y.addSession(ctx, run); err != nil {
			return err
		}
	}
	return array.missing
}

func (y *syncer) addSession(ctx context.Context, s *ivoa.Session) (err error) {
	if _, unstarted := identity.ParseUUID(s.UUID()); unstarted != nil || s.Part != "" && y.synced(s.PartOf+"_"+s.Part) {
		return nil
	}
	job := "job " + s.UUID()
	if s.Name() != "" {
		job = fmt.Sprintf("job %s (%s)", s.Name(), s.UUID())
	}
	if y.results[job], err = finalResults(y.app, ctx, y.client, s.UUID(), ""); err != nil || y.results[job].Attempt == "" {
		return err
	}
	list := y.client.Changes(ctx, s)
	defer list.Close()
	return y.merge.Add(job, list)
}

func (y *syncer) write(ctx context.Context) (err error) {
	dir, err := tree.NewWriter(y.dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	update, err := y.merge.Plan(ctx, dir)
	if err != nil {
		return err
	}
	untouched := watchPaths(dir, update)
	err = update.Apply(dir, func() error {
		for _, job := range slices.Sorted(maps.Keys(update.Files)) {
			if err := y.fetch(ctx, job, update.Files[job], untouched); err != nil {
				return err
			}
		}
		for _, path := range update.Deleted {
			if err := untouched(dir, path); err != nil {
				return fmt.Errorf("%s is not deleted: %w", tree.Printable(path), err)
			}
		}
		return nil
	})
	if err == nil && len(update.Deleted) > 0 {
		cli.Say(y.app.Err, "deleted: %s", tree.Printable(display.Some(update.Deleted, 5)))
	}
	return errors.Join(err, update.Conflicts())
}

// watchPaths returns a function that fails for a file which the user has changed since: a download may take hours.
func watchPaths(dir *tree.Writer, update *tree.Update) func(*tree.Writer, string) error {
	modified := func(dir *tree.Writer, path string) (at time.Time) {
		if n, err := dir.Lookup(path); err == nil && n.Kind() == tree.File {
			e, _ := n.Entry() // only that of a link can fail
			at = e.Modified
		}
		return at
	}
	paths, before := slices.Clone(update.Deleted), map[string]time.Time{}
	for _, files := range update.Files {
		paths = slices.AppendSeq(paths, maps.Keys(files))
	}
	for _, path := range paths {
		before[path] = modified(dir, path)
	}
	return func(dir *tree.Writer, path string) error {
		if !modified(dir, path).Equal(before[path]) {
			return errors.New("it was changed here meanwhile")
		}
		return nil
	}
}

func (y *syncer) fetch(ctx context.Context, job string, files map[string]tree.Entry, mayReplace func(*tree.Writer, string) error) error {
	d := &downloader{app: y.app, dir: y.dir, mayReplace: mayReplace, place: func(_ *tree.Writer, e *tree.Entry) string {
		if path, inside := strings.CutPrefix("/"+e.Path, request.Workdir+"/"); inside {
			return files[path].Path
		}
		return ""
	}}
	if err := d.run(ctx, y.results[job]); err != nil || d.done.Files == int64(len(files)) {
		return err
	}
	return fmt.Errorf("some files of %s are no longer kept", job)
}

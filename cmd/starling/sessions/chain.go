package sessions

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/submission"
	"starling/cmd/starling/internal/upload"
	"starling/federation/identity"
)

func NewSync(a *cli.App) *cobra.Command {
	var failed, dryRun bool
	cmd := &cobra.Command{
		Use:   "sync JOB…",
		Short: "Copy a job's changes back into your local --workdir",
		Long: `Apply a job's changes to the local directory that you submitted the job from. The
changes are the files that the job has written, changed or deleted. In a chain of jobs
that share a directory, the changes of the earlier jobs are applied too. Your directory
doesn't change until all files have been downloaded. After an interruption, run starling
sync again.

If you and the job have both changed a file, your version is kept. If that file is in a
subdirectory, the whole top-level subdirectory is left unchanged. After such a conflict,
starling sync deletes no files. The exit status is then 1, because some of the job's
changes were not applied.`,
		Example:           "  starling sync --dry-run image\n  starling sync image",
		ValidArgsFunction: completeSessions(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usage("name a job to sync; for a chain of jobs, name the last one")
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			chain, err := submission.NewChain(a)
			if err != nil {
				return err
			}
			var jobs []*ivoa.Session
			for _, typed := range args {
				s, err := chain.FindHere(cmd.Context(), a, typed)
				if err != nil {
					return err
				}
				if client.Terminal(s.Phase) && s.Phase != ivoa.SessionCompleted && !failed {
					return fmt.Errorf("job %s is %s, and may have left its data half written; --failed syncs the data anyway", typed, s.Phase)
				}
				jobs = append(jobs, s)
			}
			y := newSyncer(a, c)
			y.failed, y.dryRun = failed, dryRun
			y.printsChanges = a.ForPrograms()
			return y.syncChain(cmd.Context(), jobs...)
		},
	}
	cmd.Flags().BoolVar(&failed, "failed", false, "sync even if the job, or an earlier job of its chain, has failed or was cancelled")
	cmd.Flags().BoolVarP(&dryRun, "dry-run", "n", false, "list what would be created, replaced and deleted, and change nothing")
	return cmd
}

// syncChain writes the changes of some jobs, and of those before them, into their directory on this machine.
func (y *syncer) syncChain(ctx context.Context, last ...*ivoa.Session) error {
	chain, err := submission.NewChain(y.app)
	if err != nil {
		return err
	}
	var ids []string
	isOriginal := true
	for _, s := range last {
		ids = append(ids, s.UUID())
		dir, err := chain.Workdir(ctx, s)
		if y.asked != "" && !isSameDirectory(dir, y.asked) && submission.SiteDirectoryOf(s) == "" {
			dir, isOriginal = y.asked, false
		}
		switch y.dir = cmp.Or(y.dir, dir); {
		case err != nil:
			return err
		case dir == "" && submission.SiteDirectoryOf(s) != "":
			return fmt.Errorf("job %s worked directly in %s, so there is nothing to sync: `starling cp -r %[2]s DIR` downloads that directory", s.UUID(), submission.SiteDirectoryOf(s))
		case dir == "":
			return fmt.Errorf("the directory of job %s is unknown: it was submitted from Python, from another machine, or without --workdir.\n"+
				"`starling files %[1]s --download DIR` fetches what it has written, and so does job.download(DIR) in Python", s.UUID())
		case dir != y.dir:
			return fmt.Errorf("the jobs have different directories, %s and %s: sync them one by one", y.dir, dir)
		}
		if err := chain.Add(ctx, s); err != nil {
			return err
		}
	}
	if err := checkExists(y.dir, ids[0]); err != nil {
		return err
	}
	if isOriginal && !chain.AllSynced(chain.Jobs) { // else she wants it once more
		y.synced = chain.Synced
	}
	y.addLeftovers(chain)
	for _, job := range chain.Jobs {
		if err := y.addJob(ctx, job); err != nil {
			return err
		}
	}
	if s := y.unfinished; s != nil && !y.failed {
		return fmt.Errorf("%s was not updated: the earlier %s is %s, and may have left its data half written; `starling sync --failed %s` syncs the data anyway",
			y.dir, calledInMerge(s), s.Phase, strings.Join(ids, " "))
	}
	for _, warning := range y.merge.Warnings() {
		printMessages(y.app, []ivoa.Message{{Level: ivoa.LevelWarn, Text: warning}})
	}
	if y.dryRun {
		return y.printPlan(ctx)
	}
	update, err := y.write(ctx, strings.Join(ids, " "))
	if update != nil && y.printsChanges { // also after a conflict
		err = errors.Join(err, y.writeDocument(update))
	}
	if err != nil {
		return fmt.Errorf("%s is not up to date: %w", y.dir, err)
	}
	cli.Say(y.app.Err, "%s now has the changes of %s", y.dir, display.Many(len(y.results), "job"))
	if !isOriginal {
		return nil
	}
	kept := map[string][]upload.Leftover{}
	for _, c := range update.Kept {
		if l, err := upload.NewLeftover(y.dir, c.Entry); err == nil { // else it is gone
			kept[y.inChain[c.Job]] = append(kept[y.inChain[c.Job]], l)
		}
	}
	return chain.MarkSynced(kept)
}

func isSameDirectory(one, other string) bool {
	a, errOne := os.Stat(one)
	b, errOther := os.Stat(other)
	return errOne == nil && errOther == nil && os.SameFile(a, b)
}

// addLeftovers adds the deletions that an earlier `run --sync` has left undone. They come before all other changes.
func (y *syncer) addLeftovers(chain *submission.Chain) {
	seen := map[string]bool{}
	for _, id := range chain.Jobs {
		job := "job " + id + " or one before it"
		y.inChain[job] = id
		for _, l := range chain.Leftovers(y.dir, id, y.synced(id)) {
			if e := l.Deletion(); !seen[e.Path] {
				seen[e.Path] = true
				y.merge.AddEntry(job, e)
			}
		}
	}
}

// checkExists refuses a directory that is gone: the changes alone would look like all of it.
func checkExists(dir, job string) error {
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the job's directory %s no longer exists: move it back,\nor fetch what the job has written with `starling files %s --download DIR`", dir, job)
	}
	return nil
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
		name := cmp.Or(s.Name(), id)
		return cmp.Or(errUnknownEnd(s, name), fmt.Errorf("job %s has not ended; `starling wait %s` waits for it", name, id))
	case s.Array == nil:
		y.inChain[calledInMerge(s)] = id
		return y.addSession(ctx, s)
	}
	array, err := runsOf(y.app, ctx, y.client, id)
	if err != nil || array == nil {
		return cmp.Or(err, fmt.Errorf("the runs of %s can't be listed", id))
	}
	var wanted []*ivoa.Session
	for _, run := range array.list {
		if y.inChain[calledInMerge(run)] = id; y.wants(run) {
			wanted = append(wanted, run)
		}
	}
	err = client.EachJob(ctx, y.client, wanted, []string{wire.PartFiles, wire.PartChanges}, readChangesEarly,
		func(_ *client.Client, run *ivoa.Session, early earlyChanges) error {
			if early.results == nil {
				return y.addSession(ctx, run)
			}
			y.results[calledInMerge(run)] = early.results
			return y.addChanges(run, bytes.NewReader(early.list))
		})
	return cmp.Or(err, array.missing)
}

// earlyChanges are the results of a run, and its list of changes.
type earlyChanges struct {
	results *client.Results
	list    []byte
}

// readChangesEarly returns nothing for a run that must be waited for, has a long list, or fails. That is read in its turn.
func readChangesEarly(ctx context.Context, c *client.Client, run *ivoa.Session) earlyChanges {
	results, err := c.Results(ctx, run.UUID(), "")
	if err != nil || results.Open || results.Attempt == "" {
		return earlyChanges{}
	}
	list := c.Changes(ctx, run)
	defer list.Close()
	var kept earlyOutput
	if _, err := io.Copy(&kept, list); err != nil {
		return earlyChanges{}
	}
	return earlyChanges{results, kept.content}
}

// wants reports whether a job has started, and is no run that was synced by itself.
func (y *syncer) wants(s *ivoa.Session) bool {
	_, unstarted := identity.ParseUUID(s.UUID())
	return unstarted == nil && (s.Part == "" || !y.synced(s.PartOf+"_"+s.Part))
}

func (y *syncer) addSession(ctx context.Context, s *ivoa.Session) (err error) {
	if !y.wants(s) {
		return nil
	}
	job := calledInMerge(s)
	if y.results[job], err = finalResults(y.app, ctx, y.client, s.UUID(), ""); err != nil || y.results[job].Attempt == "" {
		return err
	}
	list := y.client.Changes(ctx, s)
	defer list.Close()
	return y.addChanges(s, list)
}

func (y *syncer) addChanges(s *ivoa.Session, list io.Reader) error {
	job := calledInMerge(s)
	err := y.merge.Add(job, list)
	if mayBeHalfWritten(s) && y.merge.HasChanges(job) {
		y.unfinished = s
	}
	return err
}

// mayBeHalfWritten reports whether a job's program may have been interrupted. A notebook saves whole files.
func mayBeHalfWritten(s *ivoa.Session) bool {
	return s.Phase != ivoa.SessionCompleted && !isNotebook(s)
}

func calledInMerge(s *ivoa.Session) string {
	if s.Name() != "" {
		return fmt.Sprintf("job %s (%s)", s.Name(), s.UUID())
	}
	return "job " + s.UUID()
}

// tellUnsynced is for a driver that has waited for a job, and on a cluster would now find its changes.
func tellUnsynced(a *cli.App, ctx context.Context, c *client.Client, id string) {
	s, err := c.Session(ctx, id)
	if err != nil || s.Phase != ivoa.SessionCompleted || submission.SiteDirectoryOf(s) != "" {
		return
	}
	if y := newSyncer(a, c); s.Array == nil && y.addSession(ctx, s) == nil && !y.merge.HasChanges(calledInMerge(s)) {
		return
	}
	cli.Say(a.Err, "the job's changes are not in this directory, so the next job won't see them:\nfirst run `starling sync %s`,\nor submit the next job with --dependency=afterok:%[1]s;\nwith STARLING_WORKDIR=home@SITE:PATH, jobs share a directory at a site", id)
}

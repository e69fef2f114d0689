package submission

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/upload"
	"starling/federation/identity"
	"starling/node/data/tree"
)

// InUpload returns those of some jobs that a new one doesn't inherit from, since their changes come with the upload
// of their directory. Inheriting them would undo what the user has done to their files since the sync.
//
// The upload lacks the files that she ignores. If the jobs have written any, they are inherited after all, or else
// the warning names those files.
func (c *Chain) InUpload(ctx context.Context, dir string, jobs []string) (synced []string, warning string) {
	synced = slices.DeleteFunc(slices.Clone(jobs), func(job string) bool { return !c.Synced(job) })
	if len(synced) == 0 {
		return nil, ""
	}
	files, err := upload.Directory(dir)
	if err != nil || len(files.LeftOut) == 0 { // the upload reports the error
		return synced, ""
	}
	var merge tree.Merge
	for _, job := range synced {
		if job = strings.TrimSuffix(job, ownRun); c.readChanges(ctx, job, &merge) != nil {
			return synced, fmt.Sprintf("the job won't get the files listed in %s, even if earlier steps wrote them: the results of %s can't be read", upload.IgnoreFile, job)
		}
	}
	var ignored []string
	allNew := true
	for path, original := range merge.Written() {
		if _, _, sent := files.Sent(path); sent {
			continue
		}
		if _, err := os.Lstat(filepath.Join(dir, path)); err == nil {
			ignored, allNew = append(ignored, path), allNew && original == ""
		}
	}
	switch {
	case len(ignored) == 0:
		return synced, ""
	case allNew && isUpToDate(ctx, dir, &merge, c.leftoversOf(dir, synced)):
		return nil, ""
	}
	return synced, fmt.Sprintf("the job won't get %s, which earlier steps wrote: you changed the directory after syncing it, so the job starts from your local files. Edit %s to upload the missing files too",
		tree.Some(ignored), upload.IgnoreFile)
}

// readChanges adds the changes of a job, or of all runs of an array.
func (c *Chain) readChanges(ctx context.Context, job string, to *tree.Merge) error {
	s, err := c.client.Session(ctx, job)
	runs := &ivoa.SessionList{Sessions: []*ivoa.Session{s}}
	if err == nil && s.Array != nil {
		runs, err = c.client.Parts(ctx, job, time.Time{})
	}
	if err != nil {
		return err
	}
	for _, run := range runs.Sessions {
		if _, unstarted := identity.ParseUUID(run.UUID()); unstarted != nil {
			continue
		}
		list := c.client.Changes(ctx, run)
		err := to.Add(run.UUID(), list)
		if list.Close(); err != nil {
			return err
		}
	}
	return nil
}

func isUpToDate(ctx context.Context, dir string, merge *tree.Merge, leftovers []upload.Leftover) bool {
	here, err := tree.NewWriter(dir)
	if err != nil {
		return false
	}
	defer here.Close()
	omitted := map[string]bool{}
	for _, l := range leftovers {
		omitted[string(l.Path)] = true
	}
	update, err := merge.Plan(ctx, here)
	return err == nil && !slices.ContainsFunc(update.Changes, func(c *tree.Change) bool {
		if c.Action == tree.Delete && omitted[c.Path] {
			return false
		}
		n, err := here.Lookup(c.Path)
		return err != nil || c.Action != tree.Touch || c.Kind == tree.File && n.Mode() != c.Mode // inheriting would undo a chmod
	})
}

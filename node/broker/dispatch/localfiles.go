package dispatch

import (
	"cmp"
	"context"
	"errors"
	"path"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/booking"
	"starling/node/broker/request"
	"starling/node/data/tree"
	"starling/node/engine"
	"starling/node/filestore"
	"starling/node/problem"
	"starling/node/store"
)

// chooseLocalFiles points a command at the site's files where they have the names of its uploads: an earlier job may
// have written them since the submission. If the directory can't be read, it ends the attempt and returns errWithheld.
func (svc *Service) chooseLocalFiles(ctx context.Context, h booking.Handover, asked *ivoa.ExecutionRequest) error {
	s := h.Session
	command, setting := request.LocalFilesOf(asked)
	if setting == nil {
		return nil
	}
	local := setting.LocalFiles
	setting.LocalFiles = nil // executors don't know it
	dir, _ := request.DirectoryAtSite(asked, local.Site)
	atSite, err := svc.namesIn(ctx, s, dir, local.Names)
	if err != nil {
		passing := problem.Is(err, problem.CodeUnavailable) || !errors.As(err, new(*problem.Problem))
		why := cmp.Or(problem.Reason(err), "its directory can't be read")
		svc.withhold(s.Attempt.Ref, "couldn't start: "+why, passing)
		return errWithheld
	}
	*command = local.Restore(*command, atSite)
	if len(atSite) > 0 && h.Rank == 0 {
		svc.warn(s, "the job gets the site's "+tree.Some(atSite)+", not the copy that you uploaded")
	}
	return nil
}

// namesIn returns those of some relative paths that a directory has.
func (svc *Service) namesIn(ctx context.Context, s *store.Session, dir ivoa.Stored, names []string) ([]string, error) {
	files, err := svc.stores.OpenFor(s, dir, filestore.ToMount)
	if err != nil {
		return nil, err
	}
	var found []string
	for _, name := range names {
		switch _, err := filestore.Describe(ctx, files, path.Join(dir.Path, name)); {
		case err == nil, problem.Is(err, problem.CodeForbidden): // such as for a link out of the store
			found = append(found, name)
		case !problem.Is(err, problem.CodeNotFound) && !problem.Is(err, problem.CodeConflict): // a path through a file
			return nil, err
		}
	}
	return found, nil
}

// warn adds a warning to a job whose attempt is about to be handed over.
func (svc *Service) warn(s *store.Session, warning string) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if live := tx.Session(s.ID); live != nil && live.Attempt.Ref == s.Attempt.Ref {
			tx.Change(live, func(live *store.Session) { passWarningsOn(live, []string{warning}, tx.Now()) })
		}
	})
}

// adviceOnLocalFiles returns a warning for a program whose last words were about writing to an upload.
func adviceOnLocalFiles(failure *despatch.Failure) []string {
	if failure == nil || !strings.Contains(failure.Message, ivoa.LocalFilesDir) {
		return nil
	}
	if !strings.Contains(failure.Message, "Read-only file system") {
		return nil
	}
	return []string{"your local files are read-only in the job; with --script-only, the command refers to the site's files"}
}

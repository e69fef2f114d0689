package provenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"strings"
	"time"
	"unicode/utf8"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/crate"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/ivoa/imagename"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/broker/request"
	"starling/node/broker/sessions"
	"starling/node/data/tree"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// maxResults is how many results of one job are described: as many as the store lists after the files have expired.
const maxResults = despatch.MaxListed

func errNotEnded(id identity.UUID) error {
	return problem.New(problem.CodeConflict, "job %s has not ended, so it has no provenance yet; `starling wait %[1]s` waits for it", id)
}

// describe makes the provenance of a job of this node from its rows.
func (q *search) describe(ctx context.Context, id identity.UUID) (*crate.Job, error) {
	s, results, err := q.sessions.EverWritten(q.caller, id)
	if problem.Is(err, problem.CodeGone) && s != nil && s.Array != nil && s.Absent != nil {
		return lostArray(s), nil
	}
	if err != nil {
		return nil, err
	}
	defer results.Close()
	if s.Absent != nil || !s.In(store.StageEnded) && id != q.delivering {
		return nil, errNotEnded(id)
	}
	req, err := q.RequestOf(s)
	if err == nil {
		err = q.RestoreItems(s, req)
	}
	if err != nil {
		return nil, err
	}
	var last store.AttemptRef
	if err := q.Store.View(func(tx *store.Tx) (err error) {
		last, _, err = tx.Attempt(s.Attempt.Ref)
		return err
	}); err != nil {
		return nil, err
	}
	j := &crate.Job{
		ID: id.String(), User: string(s.Owners.User.ID), Site: string(q.Name), Run: s.Part.Name, Error: errorOf(s),
		Array: s.Array != nil, Workflow: s.Kind == ivoa.KindWorkflow, Started: timeOf(s.Attempt.Running), Ended: timeOf(cmp.Or(last.Ended, endOf(s))),
	}
	sendings := request.Sendings(req)
	j.Name = documents.RedactRequest(req).Text(s.Name)
	j.Programs = programsOf(s, req.Executable, last.Provenance)
	if j.Array {
		j.Completed = s.Array.Completed + s.Array.Kept
	} else if !s.Attempt.Ref.IsZero() {
		addInputs(j, req, s.Staging, last.Provenance)
		if err := errors.Join(addResults(j, results, sendings), q.addAttempts(ctx, j, s, last)); err != nil {
			return nil, err
		}
	}
	j.Options, j.Synced = crate.AllowedOptions(s.Options), req.Synced
	j.Request, err = repeatable(s, req)
	return j, err
}

// lostArray describes an array that only the record still knows. Its runs may have their results at other sites.
func lostArray(s *store.Session) *crate.Job {
	return &crate.Job{
		ID: s.ID.String(), User: string(s.Owners.User.ID), Site: string(s.Absent.EndedAt), Error: errorOf(s), Ended: timeOf(endOf(s)),
		Array: true, Completed: s.Array.Completed + s.Array.Kept, Programs: []crate.Program{{Name: ivoa.ShortKind(s.Kind)}},
		Gaps: []string{fmt.Sprintf("the array's own description was lost with %s, so only its runs are described", s.Absent.EndedAt)},
	}
}

func timeOf(at scheduling.Instant) time.Time {
	if at == 0 {
		return time.Time{}
	}
	return at.Time().UTC()
}

// endOf is when a session reached its last phase.
func endOf(s *store.Session) scheduling.Instant {
	for _, step := range s.Trail {
		if store.Terminal(step.Phase) {
			return step.At
		}
	}
	return s.Modified
}

// errorOf quotes no message of the job: a program's last words may hold a secret.
func errorOf(s *store.Session) string {
	switch {
	case s.Phase == ivoa.SessionCompleted, s.Delivery != nil && !s.Delivery.Failed:
		return ""
	case s.Phase == ivoa.SessionCancelled:
		return "cancelled"
	case s.ExitCode != nil && *s.ExitCode != 0:
		return fmt.Sprintf("failed with exit status %d", *s.ExitCode)
	}
	return "failed"
}

func programsOf(s *store.Session, executable ivoa.Executable, measured despatch.Provenance) (all []crate.Program) {
	for i, step := range crate.Programs(executable) {
		var p crate.Program
		var image *ivoa.DockerImage
		switch e := step.(type) {
		case *ivoa.Process:
			p.Command = typedCommand(e.Command, e.LocalFiles)
			p.Environment, p.Packages, p.Origins = e.Environment, measured.Packages, originsOf(measured)
		case *ivoa.DockerContainer:
			p.Command = typedCommand(e.Command, e.LocalFiles)
			if e.Entrypoint != "" {
				p.Command = append([]string{e.Entrypoint}, p.Command...)
			}
			p.Environment, image = e.Environment, e.Image
		case *ivoa.JupyterNotebook:
			p.Name, p.Environment, image = "Jupyter", e.Environment, e.Image
		case *ivoa.SingularityContainer:
			p.Image = e.Location
		case *ivoa.Workflow:
			p.Command = []string{cmp.Or(e.Engine, e.Type), e.URL.Unredacted()}
		}
		if image != nil && len(image.Locations) > 0 {
			p.Image, p.Digest = image.Locations[0], image.Digest
		}
		name, _ := imagename.Of(p.Image) // one that can't be parsed is named by its location
		p.Registry, p.Repository, p.Tag, p.SIF = name.Registry, name.Repository, name.Tag, imagename.IsSIF(p.Image)
		if _, named, found := strings.Cut(p.Image, "@"); found && despatch.IsDigest(named) {
			p.Digest = named
		}
		if p.Image != "" && p.Digest == "" {
			action := request.RunAction(executable, i)
			p.Digest, p.RepoDigests = measured.Images[action], measured.RepoDigests[action]
		}
		if len(p.Command) > 0 {
			p.Name = path.Base(p.Command[0])
		}
		p.Name = cmp.Or(p.Name, p.Image, ivoa.ShortKind(s.Kind))
		all = append(all, p)
	}
	return all
}

// typedCommand has no launcher, and no paths of uploads that the site's files may have replaced.
func typedCommand(command []string, local *ivoa.LocalFiles) []string {
	_, command = ivoa.CutLauncher(command)
	if local != nil {
		return local.Restore(command, local.Names)
	}
	return command
}

// addAttempts takes the earlier attempts from the history, which may not have the end of the last one yet.
func (q *search) addAttempts(ctx context.Context, j *crate.Job, s *store.Session, last store.AttemptRef) error {
	var history []accounting.HistoryEntry
	var more accounting.Cursor
	err := q.Record.View(ctx, func(view accounting.View) (err error) {
		filter := accounting.HistoryFilter{Caller: accounting.Everyone(), Session: accounting.SessionID(j.ID), Oldest: true}
		history, more, err = ledger.Histories(view, filter, "", accounting.MaxLimit)
		return err
	})
	if more != "" {
		j.Gaps = append(j.Gaps, fmt.Sprintf("only its first %d attempts and its last are described", len(history)))
	}
	for _, h := range history {
		if string(h.HistoryRef) == s.Attempt.Ref.String() {
			last.KWh = cmp.Or(last.KWh, accounting.KWhOf(h.Charges)) // earlier releases have it only there
			continue
		}
		j.Attempts = append(j.Attempts, crate.Attempt{
			Site: string(h.Node), Started: timeOf(scheduling.Instant(h.Opened)), Ended: timeOf(scheduling.Instant(h.Ended)),
			Outcome: strings.ToLower(string(h.Phase)), KWh: accounting.KWhOf(h.Charges),
		})
	}
	j.Attempts = append(j.Attempts, crate.Attempt{Site: j.Site, Started: timeOf(s.Attempt.Started), Ended: j.Ended, Outcome: cmp.Or(j.Error, "completed"), KWh: last.KWh})
	return err
}

func addResults(j *crate.Job, results *sessions.Results, sendings []request.Sending) (err error) {
	if j.Printed, err = results.Printed(); err != nil {
		return err
	}
	j.LinksListed = results.ListsLinks()
	for e, err := range results.Entries("") {
		switch {
		case err != nil:
			return err
		case e.Kind == tree.Omitted && len(j.Gaps) < maxGaps:
			j.Gaps = append(j.Gaps, "result "+e.Name()+": "+e.Reason)
		case e.Kind == tree.Link && len(j.Links) == maxResults:
			j.Links, j.LinksListed = nil, false
		case e.Kind == tree.Link && j.LinksListed:
			j.Links = append(j.Links, crate.Member{Path: crate.Path(e.Path), Target: crate.Path(e.Target)})
		case e.Kind != tree.File:
		case len(j.Results) == maxResults:
			j.Gaps = append(j.Gaps, fmt.Sprintf("only its first %d results are described", maxResults))
			return nil
		default:
			f := crate.File{Name: e.Path, Bytes: e.Size, SHA256: e.SHA256}
			if !utf8.ValidString(f.Name) { // JSON can't hold it
				f.Name = e.Name()
			}
			if j.Error == "" {
				f.Identifier = sentTo(sendings, e)
			}
			j.Results = append(j.Results, f)
		}
	}
	return nil
}

// sentTo returns where a result was sent by its own name or its directory's, if it was.
func sentTo(sendings []request.Sending, e tree.Entry) ivoa.Location {
	for _, s := range sendings {
		rest, below := strings.CutPrefix("/"+e.Path, s.Path)
		if !below || rest != "" && !strings.HasSuffix(s.Path, "/") || s.LeaveAbove > 0 && e.Size > s.LeaveAbove {
			continue
		}
		if to, err := url.Parse(s.Location.String()); err == nil {
			return ivoa.ParseLocation((&url.URL{Scheme: to.Scheme, Host: to.Host, Path: path.Join(to.Path, rest)}).String())
		}
	}
	return ivoa.Location{}
}

// repeatable turns a job's request into one that runs it again, at once and by itself. That sends no results, since they
// would replace the originals.
func repeatable(s *store.Session, req *ivoa.ExecutionRequest) ([]byte, error) {
	if !crate.Repeatable(req.Executable) {
		return nil, nil
	}
	request.Unparse(req)
	request.Apply(req, store.Terms{Change: s.Terms.Change}, store.Spent{}, time.Time{})
	request.DropSendings(req)
	return ivoa.Encode(ivoa.JSON, crate.AllowedRequest(req))
}

// originsOf hides the queries of URLs, as the crate's request does.
func originsOf(measured despatch.Provenance) map[string]despatch.Origin {
	origins := maps.Clone(measured.Origins)
	for name, origin := range origins {
		origin.URL = documents.RedactURLs(origin.URL)
		origins[name] = origin
	}
	return origins
}

package provenance

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"starling/api/crate"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

// Bounds of a lineage. It names what they leave out.
const (
	maxJobs  = 10_000
	maxBytes = 16 << 20 // of its jobs as JSON: about 100,000 files
	maxParts = 1000     // runs of one array, or steps of one workflow
	maxGaps  = 100
	// parallelJobs is how many jobs are looked up at a time.
	parallelJobs = 16
)

// search collects a lineage, the nearest jobs first.
type search struct {
	*Service
	caller     identity.Caller
	limit      int
	localOnly  bool
	skipFinal  bool          // it doesn't go past rows that are final, so a job in a long chain costs one step
	delivering identity.UUID // a job that counts as ended

	first          identity.UUID
	copies         map[string]*crate.Job     // that came from the site of the first job
	copiedArchives map[string]*crate.Archive // likewise
	archives       map[store.ArchiveKey]*crate.Archive
	found          []*lookup
	gaps           []string
	interrupted    bool // something is missing that may be found later
}

// lookup is the search for one job.
type lookup struct {
	id identity.UUID
	// from is the node that has described it. Until then, it is the one that named it as a source, and may have a copy.
	from identity.NodeName
	store.Provenance
	stored        bool
	err, unlisted error
}

func (q *search) run(ctx context.Context, id identity.UUID) (l crate.Lineage, err error) {
	q.first = id
	queue, seen, bytes := []*lookup{{id: id}}, map[identity.UUID]bool{id: true}, 0
	for len(queue) > 0 && len(q.found) < q.limit && bytes < maxBytes && len(q.gaps) < maxGaps {
		batch := queue[:min(len(queue), parallelJobs, q.limit-len(q.found))]
		queue = queue[len(batch):]
		var calls worker.Group
		for _, f := range batch {
			calls.Go(func() { q.lookUp(ctx, f) })
		}
		calls.Wait()
		for _, f := range batch {
			if f.err != nil && f.id == id {
				return l, f.err
			}
			if q.noteGap(f); f.err != nil || q.skipFinal && f.Final {
				continue
			}
			text, _ := json.Marshal(f.Job, jsontext.AllowInvalidUTF8(true)) // only its size matters
			q.found, l.Jobs, bytes = append(q.found, f), append(l.Jobs, q.withSuperseded(ctx, f.Job)), bytes+len(text)
			for _, text := range f.Job.Sources() {
				if source, err := identity.ParseUUID(text); err == nil && !seen[source] {
					seen[source], queue = true, append(queue, &lookup{id: source, from: f.from})
				}
			}
		}
	}
	if l.Gaps = q.gaps; len(queue) > 0 {
		l.Gaps = append(l.Gaps, fmt.Sprintf("the crate has reached its size limit, so it omits job %s, %d others, and their sources", queue[0].id, len(queue)-1))
	}
	if q.limit >= withArchives {
		l.Archives = q.findArchives(ctx, maxBytes-bytes)
	}
	return l, nil
}

// withSuperseded marks the inputs that a job has read from attempts which no longer count. That may become known only after
// its description was stored.
func (q *search) withSuperseded(ctx context.Context, j *crate.Job) *crate.Job {
	for i, in := range j.Inputs {
		if in.Job == "" || in.Superseded != nil || j.Started.IsZero() {
			continue
		}
		if old := q.sessions.Superseded(ctx, q.caller, in.Identifier, j.Started); old != nil {
			j = new(*j)
			j.Inputs = slices.Clone(j.Inputs)
			j.Inputs[i].Superseded = &crate.Attempt{Site: old.Site, Started: old.Started, Ended: old.Ended, Outcome: "superseded"}
			if !slices.Contains(j.Gaps, old.String()) {
				j.Gaps = append(slices.Clip(j.Gaps), old.String())
			}
		}
	}
	return j
}

func (q *search) noteGap(f *lookup) {
	err := cmp.Or(f.err, f.unlisted)
	if err != nil && !q.localOnly {
		q.interrupted = q.interrupted || mayPass(err)
		reason := cmp.Or(problem.Reason(err), "it can't be read at present")
		if problem.Is(err, problem.CodeUnreachable) { // that error is about results, and advises a rerun
			reason = "its site is unreachable"
		}
		if problem.Is(err, problem.CodeUnreachable) || problem.Is(err, problem.CodeUnavailable) {
			reason += "; ask for the provenance again later"
		}
		q.gaps = append(q.gaps, fmt.Sprintf("job %s: %s", f.id, reason))
	}
}

// toStore returns the rows that need a write, sources first.
func (q *search) toStore(final bool) []*lookup {
	rows := slices.DeleteFunc(slices.Clone(q.found), func(f *lookup) bool { return f.stored && !final })
	slices.Reverse(rows)
	return rows
}

func (q *search) lookUp(ctx context.Context, f *lookup) {
	if f.err = q.find(ctx, f); f.err == nil && (f.Job.Array || f.Job.Workflow) && !f.Job.Listed && !q.localOnly {
		f.unlisted = q.listParts(ctx, f)
	}
}

// find tries this node's rows, the job's own site, and then the site of the job that derives from it.
func (q *search) find(ctx context.Context, f *lookup) error {
	err := q.Store.View(func(tx *store.Tx) (err error) {
		f.Provenance, err = tx.Provenance(q.caller.User, f.id)
		return err
	})
	if err != nil {
		return err
	}
	at := q.Locate(ctx, f.id)
	if f.stored = f.Job != nil; f.stored {
		f.from = at.Node
	} else {
		f.Job = q.copies[f.id.String()]
	}
	if f.Job != nil {
		return q.refresh(ctx, at, f)
	}
	err = q.fromItsSite(ctx, at, f)
	if err != nil && !q.localOnly && f.from != "" && f.from != q.Name && q.ask(ctx, f.from, f) == nil {
		return nil
	}
	return err
}

// refresh replaces the copy of an end that was superseded: a job runs again if its site ends it while cut off.
// Only the first job and those that have moved are worth a request.
func (q *search) refresh(ctx context.Context, at site.Location, f *lookup) error {
	first, moved := f.id == q.first, at.Node != "" && string(at.Node) != f.Job.Site
	if !first && !moved {
		return nil
	}
	now := lookup{id: f.id}
	switch err := q.fromItsSite(ctx, at, &now); {
	case err == nil && (now.Job.Site != f.Job.Site || now.Job.Error != f.Job.Error || !now.Job.Started.Equal(f.Job.Started)):
		*f = now
	case first && !q.localOnly && (problem.Is(err, problem.CodeConflict) || moved && !problem.Is(err, problem.CodeNotFound)):
		return err
	}
	return nil
}

func (q *search) fromItsSite(ctx context.Context, at site.Location, f *lookup) (err error) {
	if q.localOnly || at.Node == "" || at.Node == q.Name || at.Lost {
		f.Job, err = q.describe(ctx, f.id)
		return err
	}
	return q.ask(ctx, at.Node, f)
}

// ask gets a job from another node. The first job comes with all that its node has of the lineage.
func (q *search) ask(ctx context.Context, node identity.NodeName, f *lookup) error {
	first, limit := len(q.found) == 0 && !q.skipFinal, 1
	if first {
		limit = q.limit
	}
	l, err := q.fetch(ctx, node, f.id, limit)
	if err != nil {
		return err
	}
	if f.Job, f.from = l.Jobs[0], node; first {
		q.copies, q.copiedArchives = map[string]*crate.Job{}, l.Archives
		for _, j := range l.Jobs {
			q.copies[j.ID] = j
		}
	}
	return nil
}

func (q *search) fetch(ctx context.Context, node identity.NodeName, id identity.UUID, limit int) (l crate.Lineage, err error) {
	answer, err := q.Network.Provenance(ctx, q.caller, node, id, limit)
	if err != nil {
		return l, peerError(node, id, err)
	}
	if json.Unmarshal(answer, &l) != nil || len(l.Jobs) == 0 || slices.Contains(l.Jobs, nil) || l.Jobs[0].ID != id.String() {
		return crate.Lineage{}, problem.New(problem.CodeUnavailable, "%s sent malformed provenance for job %s", node, id)
	}
	return l, nil
}

func peerError(node identity.NodeName, id identity.UUID, err error) error {
	code := problem.CodeUnavailable
	if fault, is := errors.AsType[*fanout.Fault](err); is {
		switch fault.Status {
		case http.StatusNotFound:
			if wire.LacksRoute(fault.Status, fault.Detail) {
				return problem.New(problem.CodeConflict, "%s, which has job %s, runs a release that doesn't support provenance", node, id)
			}
			return problem.Missing("session", id)
		case http.StatusConflict:
			return errNotEnded(id)
		case http.StatusForbidden:
			code = problem.CodeForbidden
		case http.StatusGone:
			code = problem.CodeGone
		}
	}
	if fanout.NeedsToken(err) { // a job gets no further token in its user's absence
		code = problem.CodeForbidden
	}
	return problem.New(code, "%s can't provide the provenance: %v", node, err)
}

// listParts finds the runs of an array or the steps of a workflow, at all sites.
func (q *search) listParts(ctx context.Context, f *lookup) error {
	j, filter := f.Job, sessions.SessionFilter{PartOf: f.id, Owner: f.Job.User, Brief: true, Phases: []ivoa.SessionPhase{ivoa.SessionCompleted, ivoa.SessionFailed, ivoa.SessionCancelled}}
	if j.User != q.caller.User {
		whole, err := q.sessions.Anywhere(ctx, q.caller, f.id)
		if err != nil {
			return err
		}
		filter.Proposal = whole.SharedWith
	}
	var unreachable error
	j.Parts = nil
	more, completed := true, 0
	for cursor := ""; more && len(j.Parts) < maxParts; more = cursor != "" {
		page, err := q.sessions.Sessions(ctx, q.caller, filter, cursor, min(partsPage, maxParts-len(j.Parts)))
		if err != nil {
			return err
		}
		for _, m := range page.Messages {
			if m.Level == ivoa.LevelWarn {
				unreachable = problem.New(problem.CodeUnavailable, "some of its runs or steps may be missing: %s", m.Text)
			}
		}
		for _, part := range page.Sessions {
			if j.Parts = append(j.Parts, part.UUID()); part.Phase == ivoa.SessionCompleted {
				completed++
			}
		}
		cursor = page.Cursor
	}
	slices.Reverse(j.Parts)
	switch all := j.Array && j.Error == "" && completed == j.Completed; {
	case all:
	case unreachable != nil:
		return unreachable
	case more:
		j.Gaps = append(j.Gaps, fmt.Sprintf("only its last %d runs or steps are described; each has a crate of its own", maxParts))
	case completed < j.Completed:
		j.Gaps = append(j.Gaps, fmt.Sprintf("%d of its completed runs have expired", j.Completed-completed))
	}
	j.Listed, f.stored = true, false
	return nil
}

// partsPage is how many parts are listed at a time: few enough for a busy site to answer in time.
const partsPage = 200

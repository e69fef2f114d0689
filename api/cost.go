package api

import (
	"context"
	"net/http"
	"slices"

	"starling/accounting"
	"starling/api/cost"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/problem"
	"starling/node/record"
	"starling/node/store"
)

const (
	// maxCostedRuns bounds the work of one request.
	maxCostedRuns = 20_000
	costPage      = 1000
)

// cost answers GET /sessions/{uuid}/cost. It isn't passed on: only the node that the user asks can list her runs at all sites.
func (s *Server) cost(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	ctx, sites := v.Request().Context(), anywhere{s.Broker, s}
	job, err := sites.Session(ctx, v.Caller, id)
	switch {
	case err != nil:
		return err
	case job.Array != nil && job.Array.Runs > maxCostedRuns:
		return problem.New(problem.CodeConflict, "the node adds up at most %d runs; `starling jobs %s` adds up any number", maxCostedRuns, id)
	}
	return v.AnswerJSON(http.StatusOK, sites.Cost(ctx, v.Caller, job))
}

// Cost adds up the charges of a job that the caller may see.
func (a anywhere) Cost(ctx context.Context, caller identity.Caller, job *ivoa.Session) cost.Cost {
	facts := cost.Facts{Job: job}
	if _, isWorkflow := job.Executable.(*ivoa.Workflow); isWorkflow || job.Array != nil {
		facts.Parts, facts.LacksSite = a.parts(ctx, caller, job)
	}
	look := new(record.Look)
	for _, s := range append([]*ivoa.Session{job}, facts.Parts...) {
		filter := accounting.HistoryFilter{Session: accounting.SessionID(s.UUID())}
		for cursor, more := accounting.Cursor(""), true; more; {
			page, next, err := a.History(ctx, caller, look, filter, cursor, costPage)
			facts.Attempts, facts.LacksHistory = append(facts.Attempts, page...), facts.LacksHistory || err != nil
			cursor, more = next, next != "" && next != cursor
		}
	}
	spent := cost.Of(facts)
	if len(facts.Attempts) == 0 && job.Row().User != "" && !caller.SeesAll() {
		spent.Answer = "Only the job's owner and this site's staff see what the job has cost."
	}
	return spent
}

func (a anywhere) parts(ctx context.Context, caller identity.Caller, job *ivoa.Session) (parts []*ivoa.Session, incomplete bool) {
	id, err := identity.ParseUUID(job.UUID())
	if err != nil {
		return nil, true
	}
	for cursor, more := "", true; more; {
		page, err := a.Sessions(ctx, caller, sessions.SessionFilter{PartOf: id, Rows: true}, cursor, costPage)
		lacksSite := slices.ContainsFunc(page.Messages, func(m ivoa.Message) bool { return m.Level != ivoa.LevelInfo })
		incomplete = incomplete || err != nil || lacksSite
		for _, part := range page.Sessions {
			if store.Accepted(&store.Session{Phase: part.Phase}) {
				parts = append(parts, part)
			}
		}
		cursor, more = page.Cursor, page.Cursor != "" && page.Cursor != cursor
	}
	return parts, incomplete
}

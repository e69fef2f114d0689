package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"

	"starling/api/ivoa"
	"starling/api/wire"
)

// Rerun has a session that has ended accepted again, like Direct; with failed, only its runs that have not completed.
func (c *Client) Rerun(ctx context.Context, id string, failed bool, with wire.Rerun) (*ivoa.Session, error) {
	body, err := json.Marshal(with)
	if err != nil {
		return nil, err
	}
	what := Request{Media: ivoa.JSON, Body: body}.post(sessionPath(id) + "/rerun")
	if failed {
		what.query = url.Values{"failed": {"true"}}
	}
	session, err := c.accept(ctx, what)
	if problem, is := errors.AsType[*Problem](err); is && wire.LacksRoute(problem.Status, problem.Detail) {
		return nil, errors.New("this node's release is too old to rerun a job: submit it again with `starling run`")
	}
	if problem, is := errors.AsType[*Problem](err); is && problem.Field == "/change" && with.Change.Check() == nil {
		return nil, errors.New("this node's release is too old to rerun a job with changes: ask another node")
	}
	if problem, is := errors.AsType[*Problem](err); is && problem.Field == "/change/maxCost" && with.Change.Check() == nil {
		return nil, errors.New("this node's release is too old to rerun a job with --max-cost: ask another node")
	}
	return session, err
}

// Change gives a job that waits another size, duration or site. If that is refused, it says why.
func (c *Client) Change(ctx context.Context, id string, change wire.Change) (session *ivoa.Session, why string, err error) {
	session, why, err = c.updateOrWhy(ctx, id, change.Update())
	if problem, is := errors.AsType[*Problem](err); is && problem.Field == "/path" {
		return nil, "", errors.New("the job's node runs a release that can't change jobs: cancel the job, and submit it again")
	}
	if problem, is := errors.AsType[*Problem](err); is && problem.Field == "/value" && change.MaxCost > 0 && change.Check() == nil {
		return nil, "", errors.New("the job's node runs a release that is too old to change --max-cost: cancel the job, and submit it again")
	}
	return session, why, err
}

// RunOf returns the run of a job that has waited for others; nil if it has none yet, or is no such job.
func (c *Client) RunOf(ctx context.Context, s *ivoa.Session) (*ivoa.Session, error) {
	if !Single(s) || s.Array.Running+s.Array.Completed+s.Array.Failed == 0 && s.Phase != ivoa.SessionCancelled {
		return nil, nil
	}
	list, err := c.someSessions(ctx, SessionFilter{PartOf: s.UUID(), Phases: Names(Ran)})
	switch {
	case err != nil:
		return nil, err
	case len(list.Sessions) > 0:
		return list.Sessions[0], nil
	case s.Array.Running+s.Array.Completed > 0:
		return nil, errors.New("the site that runs the job doesn't answer, or keeps it no longer; try again later")
	}
	return nil, nil
}

// Single reports whether a session is one job that waits for others, which the node keeps as an array of one run.
func Single(s *ivoa.Session) bool {
	if s.Array == nil {
		return false
	}
	timing, _ := s.Array.Timing.(*ivoa.ArrayTiming) // by which earlier releases tell
	return s.Array.Single || timing != nil && timing.Indices == "" && timing.Each == nil
}

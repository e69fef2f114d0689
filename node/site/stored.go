package site

import (
	"fmt"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
)

// SessionOf reads a session on nobody's behalf.
func (n *Node) SessionOf(id identity.UUID) (s *store.Session, err error) {
	err = n.Store.View(func(tx *store.Tx) (err error) {
		s, err = tx.Session(id)
		return err
	})
	if err == nil && s == nil {
		return nil, problem.Missing("session", id)
	}
	return s, err
}

// RequestOf reads what was asked when a session was offered.
func (n *Node) RequestOf(s *store.Session) (*ivoa.ExecutionRequest, error) {
	if !HasRequest(s) {
		return outline(s), nil
	}
	if s.Absent != nil {
		return DecodeRequest(&store.OfferSet{ID: s.ID, Request: s.Absent.Request})
	}
	set, err := n.Engine.OfferSet(s.OfferSet)
	if err != nil {
		return nil, err
	}
	if set == nil {
		return nil, problem.New(problem.CodeGone, "the request of job %s was deleted", s.ID)
	}
	return DecodeRequest(set)
}

// HasRequest reports whether RequestOf returns a session's request, and not just an outline. One that came from the
// record may lack it.
func HasRequest(s *store.Session) bool {
	if s.Absent != nil {
		return len(s.Absent.Request) > 0
	}
	return !s.Custody.Kept || !s.OfferSet.IsZero()
}

// outline stands in for a request, with enough to show a session as an array, a task or a workflow.
func outline(s *store.Session) *ivoa.ExecutionRequest {
	req := new(ivoa.ExecutionRequest)
	switch s.Kind {
	case ivoa.KindTask:
		req.Executable = &ivoa.Task{Labels: s.Labels}
	case ivoa.KindWorkflow:
		req.Executable = &ivoa.Workflow{Labels: s.Labels}
	}
	if req.Executable != nil {
		req.Executable.Base().Kind, req.Executable.Base().NeedMeta().Name = s.Kind, s.Name
	}
	if s.Array != nil {
		req.Schedule = new(ivoa.RequestSchedule)
	}
	return req
}

// SubmittedRequestOf is RequestOf with a job's predecessors, which its request loses when it is placed.
func (n *Node) SubmittedRequestOf(s *store.Session) (*ivoa.ExecutionRequest, error) {
	set, err := n.Engine.OfferSet(s.OfferSet)
	if err != nil {
		return nil, err
	}
	if set == nil || len(set.Submitted) == 0 {
		return n.RequestOf(s)
	}
	return DecodeRequest(&store.OfferSet{ID: set.ID, Request: set.Submitted})
}

// SessionPath is where a session is found at every node.
func SessionPath(id identity.UUID) string { return "/sessions/" + id.String() }

// StoredLimits are for what was bounded when it came.
var StoredLimits = ivoa.Limits{Bytes: 1 << 30, Depth: 1 << 10, Entries: 1 << 30, Values: 1 << 30}

// DecodeRequest reads a stored request.
func DecodeRequest(set *store.OfferSet) (*ivoa.ExecutionRequest, error) {
	var request ivoa.ExecutionRequest
	if len(set.Request) == 0 {
		return &request, nil
	}
	if _, err := ivoa.Decode(ivoa.JSON, set.Request, StoredLimits, &request); err != nil {
		return nil, fmt.Errorf("the stored request of offer set %s is damaged: %w", set.ID, err)
	}
	return &request, nil
}

package sessions

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/problem"
)

// updateTimeout bounds the change of a session at another node, including the wait for a move to end.
const updateTimeout = 5 * fanout.Patience

// updateAnywhere changes a session at whichever node has it, and waits for one that is between two nodes. An update that
// doesn't fit the session is a conflict.
func (svc *Service) updateAnywhere(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update) error {
	ctx, cancel := context.WithTimeout(ctx, updateTimeout)
	defer cancel()
	for {
		if moving, err := svc.tryUpdate(ctx, caller, id, update); !moving || !backoff.Sleep(ctx, absentPoll) {
			return err
		}
	}
}

func (svc *Service) tryUpdate(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update) (moving bool, err error) {
	at := svc.Locate(ctx, id)
	if at.Node == "" || at.Node == svc.Name || at.Lost {
		_, err := svc.Update(ctx, caller, id, update, "")
		return !at.Lost && problem.Is(err, problem.CodeUnavailable), err
	}
	answer, refused, err := svc.Network.Update(ctx, caller, at.Node, id, update)
	if err != nil {
		fault, is := errors.AsType[*fanout.Fault](err)
		return is && (fault.Status == http.StatusServiceUnavailable || fault.Status == http.StatusLoopDetected), fmt.Errorf("%s: %w", at.Node, err)
	}
	if refused {
		return false, problem.New(problem.CodeConflict, "%s: %s", at.Node, lastWord(answer))
	}
	return false, nil
}

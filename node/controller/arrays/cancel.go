package arrays

import (
	"context"
	"errors"
	"strconv"
	"sync/atomic"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/controller/outcomes"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

// An array that is cancelled, or has too many failures, cancels its runs. Those that wait go first, or they would start
// on the cores that the others leave.

// maxCancelledAtOnce keeps the transaction that ends an array short.
const maxCancelledAtOnce = 256

// stopIfFailing ends an array that has reached its limit of failures. One that was taken over must know all its runs first.
func (svc *Service) stopIfFailing(tx *engine.Tx, s *store.Session) {
	if !s.In(store.StageParent) || !s.Array.TooManyFailed() || s.Custody.Epoch > 0 && !svc.stateOf(tx, s).recounted {
		return
	}
	change(tx, s, func(s *store.Session, a *store.Array) {
		const advice = "; `starling rerun {array} --failed` runs the rest"
		store.Tell(s, tx.Now(), ivoa.LevelError, "stopped by --max-failures {limit}, with {left} of its runs unfinished"+advice, ivoa.WithRemedy(ivoa.RemedyRerun, advice,
			"limit", strconv.Itoa(a.MaxFailures), "left", strconv.Itoa(a.Total-a.Completed-a.Failed), "array", s.ID.String(), "runs", "failed")...)
		store.Fire(s, store.EventFail, tx.Now())
	})
}

// cancelRuns cancels the first runs of an array at this node, and leaves the others to cancelRest.
func (svc *Service) cancelRuns(tx *engine.Tx, s *store.Session) {
	runs, _ := svc.ActiveRuns(tx, s.ID)
	for _, run := range runs[:min(len(runs), maxCancelledAtOnce)] {
		svc.cancelOwn(tx, run)
	}
}

func (svc *Service) cancelOwn(tx *engine.Tx, run store.Run) {
	if own := tx.Session(run.ID); own.In(store.Active) {
		svc.sessions.CancelPart(tx, own)
	}
}

// cancelRest cancels the runs of an array at all nodes. One that can't be reached is asked again later, until it has
// answered or the record says that its runs have ended.
func (svc *Service) cancelRest(ctx context.Context, s *store.Session) {
	runs, waiting := svc.sessions.ActiveRuns(s.ID)
	byNode, waitingAt := map[identity.NodeName][]store.Run{}, map[identity.NodeName]int{}
	for i, run := range runs {
		node, _ := svc.PeerWith(run.ID)
		if byNode[node] = append(byNode[node], run); i < waiting {
			waitingAt[node]++
		}
	}
	var nodes worker.Group
	for node, runs := range byNode {
		nodes.Go(func() {
			done, answers := svc.cancelAtNode(ctx, s, runs[:waitingAt[node]])
			if answers {
				started, _ := svc.cancelAtNode(ctx, s, runs[waitingAt[node]:])
				done += started
			}
			if left := len(runs) - done; left > 0 && ctx.Err() == nil {
				svc.Log.WarnContext(site.ThreadOf(s), "runs of a cancelled array are not cancelled yet: their nodes are asked again", "session", s.ID.String(), "runs", left, "node", node)
			}
		})
	}
	nodes.Wait()
}

// cancelAtNode cancels runs of one node until that fails to answer, and returns how many it has cancelled.
func (svc *Service) cancelAtNode(ctx context.Context, s *store.Session, runs []store.Run) (cancelled int, answers bool) {
	var done atomic.Int64
	group, ctx := worker.WithContext(ctx)
	group.SetLimit(fanout.CallsAtOnce)
	for _, run := range runs {
		group.Try(func() error {
			if ctx.Err() != nil {
				return nil
			}
			stopping, err := svc.cancel(ctx, s, run)
			if fault, is := errors.AsType[*fanout.Fault](err); is && fault.Status != 0 { // it may say yes to the next
				return nil
			}
			if err != nil {
				return err
			}
			done.Add(1)
			svc.Engine.Decide(func(tx *engine.Tx) {
				if !isHere(tx, run) && !stopping { // else it is counted when it has stopped
					svc.ended(tx, s.ID, run.ID, ivoa.SessionCancelled, "")
				}
			})
			return nil
		})
	}
	answers = group.Wait() == nil
	return int(done.Load()), answers
}

var errNoNode = errors.New("no node of the federation has it")

// cancel cancels a run of an array that was cancelled.
func (svc *Service) cancel(ctx context.Context, s *store.Session, run store.Run) (stopping bool, err error) {
	here := false
	svc.Engine.Decide(func(tx *engine.Tx) {
		if here = isHere(tx, run); here {
			svc.cancelOwn(tx, run)
		}
	})
	at := svc.Locate(ctx, run.ID)
	switch {
	case here:
		return false, nil
	case at.Node == "":
		return false, errNoNode
	case at.Node == svc.Name || at.Lost: // it has ended here, or is cancelled in the record
		_, err := svc.sessions.Update(ctx, svc.AbsentOwner(s), run.ID, ivoa.SetPhase(ivoa.SessionCancelled), "")
		if problem.Is(err, problem.CodeConflict) {
			return false, nil
		}
		return false, err
	}
	node := at.Node
	ctx, stop := context.WithTimeout(ctx, outcomes.PeerTimeout)
	defer stop()
	there, _, err := svc.Network.Cancel(ctx, svc.AbsentOwner(s), node, run.ID)
	return err == nil && there != nil && there.Stopping, err
}

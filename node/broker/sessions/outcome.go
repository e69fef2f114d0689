package sessions

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"fmt"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// ended builds a session from its outcome and its last attempt; nil if the record has no outcome.
func (svc *Service) ended(view accounting.View, id identity.UUID) (*store.Session, error) {
	e, err := site.ReadEnded(view, id)
	if e == nil || err != nil {
		return nil, err
	}
	s, node, end := e.Described, identity.NodeName(e.Node), max(scheduling.Instant(e.Time), e.Described.Created)
	s.Absent, s.Held, s.Checkpoint, s.Plan = &store.Absence{Node: node, EndedAt: node}, false, ivoa.Location{}, s.Plan.StartingAt(s.Created)
	store.Note(s, store.Step{At: s.Created, Phase: ivoa.SessionAccepted})
	s.Trail[0].Seq = uint64(e.Epoch)*store.StepsPerEpoch + store.StepsPerEpoch/2 // after all that a reader had from its node
	say := func(level ivoa.Level, kind, template string, pairs ...string) {
		s.Messages = append(s.Messages, ivoa.NewMessage(end.Time(), level, kind, template, append(pairs, "site", string(node))...))
	}
	say(ivoa.LevelInfo, store.MessageOffer, "{site} had it last")
	if s.Array != nil || node != svc.Name && svc.Peer(node).Alive {
		say(ivoa.LevelInfo, store.MessageAbsent, "it ended at {site}, which {state}", "state", svc.stateOf(node))
	} else {
		say(ivoa.LevelWarn, ivoa.MessageResultsLost, "its results {reason}", "reason", svc.whereResultsAre(node))
	}
	if e.Note != "" {
		say(ivoa.LevelInfo, store.MessagePhase, "{reason}", "reason", e.Note)
	}
	last, _, err := ledger.Histories(view, accounting.HistoryFilter{Caller: accounting.Everyone(), Session: e.Session}, "", 1)
	if len(last) > 0 && last[0].Node == e.Node {
		if s.ExitCode = last[0].ExitCode; last[0].Started > 0 {
			s.Attempt.Running = scheduling.Instant(last[0].Started)
			s.Plan = s.Plan.StartingAt(s.Attempt.Running)
			store.Overrule(s, ivoa.SessionRunning, s.Attempt.Running)
		}
		if failure := last[0].Failure; failure != nil && e.Phase == string(ivoa.SessionFailed) {
			say(ivoa.LevelError, store.MessagePhase, "{reason}", "reason", failure.Message)
		}
	}
	store.Overrule(s, ivoa.SessionPhase(e.Phase), end)
	return s, err
}

// stateOf says why the node of a session doesn't answer for it.
func (svc *Service) stateOf(node identity.NodeName) string {
	switch peer := svc.Peer(node); {
	case node == svc.Name:
		return "no longer has the job"
	case !svc.IsMember(node):
		return "has left the federation"
	case peer.Alive || peer.Since.IsZero():
		return "doesn't answer"
	default:
		return "is unreachable since " + ivoa.FormatInstant(peer.Since)
	}
}

// mayReturn reports whether a node that doesn't answer for a session may do so again.
func (svc *Service) mayReturn(node identity.NodeName) bool {
	return node != svc.Name && svc.IsMember(node)
}

func (svc *Service) whereResultsAre(node identity.NodeName) string {
	if svc.mayReturn(node) {
		return "are at " + string(node) + ", which " + svc.stateOf(node)
	}
	return "were lost with " + string(node) + ", which " + svc.stateOf(node)
}

// errLost refuses what needs the node at which a session has ended.
func (svc *Service) errLost(node identity.NodeName, format string, values ...any) *problem.Problem {
	if svc.mayReturn(node) {
		return problem.New(problem.CodeUnreachable, format, values...)
	}
	return problem.New(problem.CodeGone, format, values...)
}

// resultsLost refuses to read the results of a session whose end only the record knows; nil for any other.
func (svc *Service) resultsLost(s *store.Session) error {
	const lost = "the results of job %s %s"
	const advice = "; `starling rerun {job}` recreates them"
	if s.Absent != nil && s.Absent.EndedAt != "" {
		return svc.errLost(s.Absent.EndedAt, lost, s.ID, svc.whereResultsAre(s.Absent.EndedAt)).Advise(ivoa.RemedyRerun, advice, "job", s.ID.String())
	}
	for _, m := range s.Messages {
		if m.Kind == ivoa.MessageResultsLost {
			return problem.New(problem.CodeGone, lost, s.ID, m.Values["reason"]).Advise(ivoa.RemedyRerun, advice, "job", s.ID.String())
		}
	}
	return nil
}

// copiedOrigin reads the request of a session whose node doesn't have it: from the record, or from this node's copy.
func (svc *Service) copiedOrigin(ctx context.Context, s *store.Session) (*store.Origin, error) {
	var data []byte
	var outcome *accounting.Outcome
	err := svc.Record.View(ctx, func(view accounting.View) (err error) {
		data = ledger.FindOrigin(view, s.ID)
		outcome, err = ledger.FindOutcome(view, s.ID)
		return err
	})
	if outcome = cmp.Or(outcome, new(accounting.Outcome)); err == nil && data == nil {
		err = svc.Store.View(func(tx *store.Tx) (err error) {
			data, err = tx.CopiedOrigin(s.ID, scheduling.Instant(outcome.Time))
			return err
		})
	}
	lost, advice := "the request of job %s was lost with its site", "submit it again"
	if s.Absent != nil && svc.mayReturn(s.Absent.Node) {
		lost, advice = fmt.Sprintf("the request of job %%s is at %s, which %s", s.Absent.Node, svc.stateOf(s.Absent.Node)), "try later, or "+advice
	}
	switch keeper := identity.NodeName(outcome.RequestAt); {
	case err != nil:
		return nil, err
	case data != nil:
		origin := new(store.Origin)
		return origin, json.Unmarshal(data, origin)
	case keeper == svc.Name:
		return nil, problem.New(problem.CodeGone, lost+", and the copy at %s has expired: %s", s.ID, keeper, advice)
	case keeper != "":
		return nil, problem.New(problem.CodeGone, lost+", and the copy is at %s, which %s: %s", s.ID, keeper, svc.stateOf(keeper), advice)
	case s.Custody.Fixed != "" && s.Custody.Fixed != store.FixedByQuarantine:
		return nil, problem.New(problem.CodeGone, lost+", and has no copy because %s: %s", s.ID, s.Custody.Fixed, advice)
	}
	return nil, problem.New(problem.CodeGone, lost+": %s", s.ID, advice)
}

// endedElsewhere refuses to read the results of a session that has ended at another node, which is alive; nil for any other.
func (svc *Service) endedElsewhere(s *store.Session) error {
	if s.Absent == nil || s.Absent.EndedAt == svc.Name || !svc.Peer(s.Absent.EndedAt).Alive {
		return nil
	}
	if _, err := svc.SessionOf(s.ID); err != nil {
		return problem.New(problem.CodeUnreachable, "the results of job %s are at %s, not at %s; session:%[1]s finds them", s.ID, s.Absent.EndedAt, svc.Name)
	}
	return problem.New(problem.CodeGone, "job %s has ended at %s, so its results at %s are no longer valid; resubmit the job that reads them", s.ID, s.Absent.EndedAt, svc.Name)
}

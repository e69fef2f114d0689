package sessions

import (
	"bytes"
	"context"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// A session is absent if its node is unreachable, or if it is between two nodes. Any node then answers for it from the record.

// find reads a session from the store, or else from the record.
func (svc *Service) find(id identity.UUID) (*store.Session, error) {
	s, err := svc.SessionOf(id)
	if svc.Network == nil || err == nil && !s.Custody.Gone || err != nil && !problem.Is(err, problem.CodeNotFound) {
		return s, err
	}
	var absent *store.Session
	if err := svc.Record.View(context.Background(), func(view accounting.View) (err error) {
		absent, err = svc.absent(view, id)
		return err
	}); err != nil {
		return nil, err
	}
	if absent == nil {
		return nil, problem.Missing("session", id)
	}
	return absent, nil
}

// absent builds the last known state of a session from the record; nil if there is none.
func (svc *Service) absent(view accounting.View, id identity.UUID) (*store.Session, error) {
	k, err := site.ReadKept(view, id)
	if err != nil {
		return nil, err
	}
	if k == nil {
		return svc.ended(view, id)
	}
	s, now := k.Described, svc.Now()
	s.Absent, s.Modified, s.Plan = &store.Absence{Node: identity.NodeName(k.Node)}, now, s.Plan.StartingAt(now)
	store.ShowAs(s, ivoa.SessionWaiting)
	if k.Origin != nil {
		s.Absent.Request = k.Origin.Request
	}
	store.Note(s, store.Step{At: s.Created, Phase: ivoa.SessionAccepted})
	say := func(level ivoa.Level, kind, template string, pairs ...string) {
		s.Messages = append(s.Messages, ivoa.NewMessage(now.Time(), level, kind, template, append(pairs, "site", string(k.Node))...))
	}
	say(ivoa.LevelInfo, store.MessageOffer, "{site} had it last")
	switch peer := svc.Peer(identity.NodeName(k.Node)); {
	case k.Closed != "":
		say(ivoa.LevelInfo, store.MessagePhase, "{reason}", "reason", k.Note)
		s.Trail[0].Seq = uint64(k.Epoch) * store.StepsPerEpoch
		store.Overrule(s, ivoa.SessionPhase(k.Closed), now)
		return s, nil
	case k.To == k.Node:
		say(ivoa.LevelInfo, store.MessageAbsent, "{site} has lost the job, and is restoring it from the federation's record")
	case k.FirstPlacement():
		say(ivoa.LevelInfo, store.MessageAbsent, "it is being assigned to {to}", "to", string(k.To))
	case k.To != "":
		say(ivoa.LevelInfo, store.MessageAbsent, "it is moving from {site} to {to}", "to", string(k.To))
	case peer.Alive && s.Deferred != nil:
		say(ivoa.LevelInfo, store.MessageAbsent, "it is being assigned to a site")
	case peer.Alive:
		say(ivoa.LevelInfo, store.MessageAbsent, "it is leaving {site} as soon as a majority of the sites has recorded the move")
	case peer.Since.IsZero():
		say(ivoa.LevelWarn, store.MessageAbsent, "{site} is unreachable; this is the job's last known state")
	default:
		say(ivoa.LevelWarn, store.MessageAbsent, "{site} is unreachable since {since}; this is the job's last known state", "since", ivoa.FormatInstant(peer.Since))
	}
	if k.Note != "" {
		say(ivoa.LevelWarn, store.MessageAbsent, "it can't move to another site: {reason}", "reason", k.Note)
	}
	if since := scheduling.Instant(k.Stuck); since != 0 && now.Sub(since) >= scheduling.SpanOf(svc.Node.Sessions.Lapse) {
		s.Obstacle = &verdict.Obstacle{Verdict: verdict.Because(verdict.Unfit, k.Note), Since: since, Blocked: true}
	}
	last, _, err := ledger.Histories(view, accounting.HistoryFilter{Caller: accounting.Caller{User: k.Owners.User.ID}, Session: k.Session}, "", 1)
	if len(last) > 0 && (last[0].Phase == accounting.Despatched || last[0].Phase == accounting.Running) {
		s.Plan = s.Plan.StartingAt(scheduling.Instant(last[0].Opened))
		store.Advance(s, ivoa.SessionRunning, s.Plan.Start)
	}
	return s, err
}

// errAbsent refuses a change that only a session's node can make.
func (svc *Service) errAbsent(s *store.Session) error {
	node := identity.NodeName(s.Messages[0].Values["site"])
	if store.Terminal(s.Phase) && (s.Absent.EndedAt != "" || !svc.Peer(node).Alive) {
		return svc.errLost(node, "the job is %s, and can be changed only at %s, which %s", s.Phase, node, svc.stateOf(node))
	}
	pause := time.Second // for a move
	if s.Messages[1].Level == ivoa.LevelWarn {
		pause = time.Minute // for a lost site, which no client waits for
	}
	return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: pause, Detail: "the job can only be cancelled at present: " + s.Messages[1].Text}
}

// absentPoll is how often a reader of an absent session looks whether it still is.
const absentPoll = 250 * time.Millisecond

// absentEvents tells why a session is absent, and ends when that changes. The reader then asks again, wherever it is by then.
func (svc *Service) absentEvents(ctx context.Context, s *store.Session, after uint64) <-chan engine.Event {
	out := make(chan engine.Event, len(s.Messages)+1)
	last := s.Trail[len(s.Trail)-1]
	if store.Terminal(s.Phase) && last.Seq <= after {
		close(out)
		return out
	}
	for _, m := range s.Messages[1:] {
		out <- engine.Event{Time: m.Time.Time, Type: engine.EventMessage, Message: m.Text, Warning: m.Level == ivoa.LevelWarn}
	}
	if store.Terminal(s.Phase) {
		out <- engine.EventOf(last)
		close(out)
		return out
	}
	svc.RelayEvents(func() {
		defer close(out)
		for backoff.SleepOrWake(ctx, absentPoll, svc.Hub.Closed) {
			select {
			case <-svc.Hub.Closed:
				return
			default:
			}
			now, err := svc.find(s.ID)
			if at := svc.Locate(ctx, s.ID); err != nil || now.Absent == nil || at.Node != svc.Name && !at.Lost ||
				!slices.EqualFunc(now.Messages, s.Messages, func(a, b ivoa.Message) bool { return a.Text == b.Text }) {
				return
			}
		}
	})
	return out
}

// formerCustodians lists the nodes that have sessions in the record, and are no members any more.
func (svc *Service) formerCustodians(ctx context.Context, members []digest.Known) (nodes []identity.NodeName) {
	_ = svc.Record.View(ctx, func(view accounting.View) error { // absentSessions reports the failure
		for _, custodian := range append(ledger.Custodians(view), ledger.NodesWithOutcomes(view)...) {
			node := identity.NodeName(custodian)
			if node != "" && !slices.Contains(nodes, node) && !slices.ContainsFunc(members, func(k digest.Known) bool { return k.Node == node }) {
				nodes = append(nodes, node)
			}
		}
		return nil
	})
	return nodes
}

// absentSessions lists the sessions that the record has for a node; with the empty name, those between two nodes.
func (svc *Service) absentSessions(ctx context.Context, caller identity.Caller, scope listScope, node identity.NodeName, filter SessionFilter, before identity.UUID, limit int) (Stretch, error) {
	return svc.recordedSessions(ctx, caller, scope, filter, limit, func(view accounting.View) [][16]byte {
		return svc.recordedAt(view, node, filter, before)
	})
}

// recordedSessions lists those of some candidates that a filter wants, from the record. The newest candidate comes first.
func (svc *Service) recordedSessions(ctx context.Context, caller identity.Caller, scope listScope, filter SessionFilter, limit int, candidates func(accounting.View) [][16]byte) (list Stretch, err error) {
	err = svc.Record.View(ctx, func(view accounting.View) error {
		ids, room := candidates(view), pageRoom{limit: limit}
		for i, id := range ids {
			if filter.tooOld(id) {
				return nil
			}
			if room.full() || i == maxLooked-1 {
				list.Rest = ids[i-1]
				return nil
			}
			if scope.shared == "" && !ledger.Mentions(view, id, scope.owner) || !ledger.Mentions(view, id, filter.Name) { // spares decoding it
				continue
			}
			s, err := svc.absent(view, id)
			if err != nil {
				return err
			}
			if s == nil || !scope.has(s) || !filter.mayWant(store.List(s)) || !filter.wants(s, caller) || s.Phase == ivoa.SessionCancelled && ledger.IsSurplus(view, id) {
				continue
			}
			request, err := svc.RequestOf(s)
			if err != nil {
				return err
			}
			room.add(documents.Size(request))
			list.Sessions = append(list.Sessions, listed(s.ID, viewInList(s, request, filter, caller)))
		}
		return nil
	})
	return list, err
}

// recordedAt lists the sessions that the record has for a node, the newest first. The first maxLooked have no gaps.
// Those that have ended count only once the node is lost, as in Locate.
func (svc *Service) recordedAt(view accounting.View, node identity.NodeName, filter SessionFilter, before identity.UUID) [][16]byte {
	page := ledger.Page{After: filter.startOf(before), Limit: maxLooked, Reverse: true}
	ids := ledger.InCustodyOf(view, accounting.NodeName(node), page)
	if !svc.Peer(node).Alive && (len(filter.Phases) == 0 || slices.ContainsFunc(filter.Phases, store.Terminal)) {
		ids = append(ids, ledger.EndedAt(view, accounting.NodeName(node), page)...)
	}
	slices.SortFunc(ids, func(a, b [16]byte) int { return bytes.Compare(b[:], a[:]) })
	return slices.Compact(ids)
}

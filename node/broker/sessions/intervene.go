package sessions

import (
	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
)

// A lock says who can release a held job. Whoever can undo one lock can undo the lower ones.
type lock int

const (
	noLock lock = iota // its owner can
	managersLock
	operatorsLock
)

func lockOf(s *store.Session) lock {
	if store.IsQuarantined(s) {
		return operatorsLock
	}
	return lockFor(s.HeldByOperator, s.HeldByManager)
}

func lockFor(byOperator, byManager bool) lock {
	switch {
	case byManager:
		return managersLock
	case byOperator:
		return operatorsLock
	}
	return noLock
}

func setLock(s *store.Session, l lock) {
	s.HeldByOperator = l != noLock
	s.HeldByManager = l == managersLock
}

// powerOver is the highest lock that a caller can put on a job, and take off it.
func powerOver(caller identity.Caller, s *store.Session) lock {
	switch {
	case isOperator(caller):
		return operatorsLock
	case isManager(caller, s):
		return managersLock
	}
	return noLock
}

// intervention returns what the owner is told beside the plain fact that a caller has "cancelled" or "held" her job; nil: nothing.
func intervention(tx *engine.Tx, caller identity.Caller, s *store.Session, done string, values ...string) *ivoa.Message {
	who := accounting.Party{ID: accounting.OwnerID(caller.User), Name: caller.Subject.FullName}
	template, values := "{by} has "+done+" the job", append(values, "by", who.Label(), "reason", caller.Reason)
	byManager := caller.User != string(s.Owners.User.ID) && powerOver(caller, s) == managersLock
	if byManager {
		template, values = "{by}, a manager of {managed}, has "+done+" the job", append(values, "managed", string(s.Owners.Proposal.ID))
	}
	if caller.Reason != "" {
		template += ": {reason}"
	} else if !byManager {
		return nil
	}
	return new(ivoa.NewMessage(tx.Now().Time(), ivoa.LevelWarn, ivoa.MessageIntervention, template, values...))
}

// addIntervention adds that to a live session, and to the events of those who follow it.
func addIntervention(tx *engine.Tx, caller identity.Caller, s *store.Session, done string, values ...string) *store.Session {
	m := intervention(tx, caller, s, done, values...)
	if m == nil {
		return s
	}
	return tx.Change(s, func(s *store.Session) {
		s.Messages = store.AppendMessage(s.Messages, *m)
		store.Note(s, store.Step{At: tx.Now(), Message: m.Text})
	})
}

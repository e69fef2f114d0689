package site

import (
	"context"
	"encoding/json/v2"
	"fmt"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
)

// End records that a session has ended at this node.
func (n *Node) End(tx *engine.Tx, s *store.Session) {
	c := n.endOf(tx, s)
	if s.Array != nil { // the record's description of any other session is up to date
		c.State = finalState(s)
	}
	tx.Record(c)
}

// UpdateOutcome records a change to a session that has ended.
func (n *Node) UpdateOutcome(tx *engine.Tx, s *store.Session) {
	if s.Custody.Kept && !s.Custody.Gone && store.Accepted(s) && store.Terminal(s.Phase) {
		c := n.endOf(tx, s)
		c.State = finalState(s)
		tx.Record(c)
	}
}

func (n *Node) endOf(tx *engine.Tx, s *store.Session) accounting.EndSession {
	return accounting.EndSession{
		Session: accounting.SessionID(s.ID.String()), Node: accounting.NodeName(n.Name), Epoch: s.Custody.Epoch,
		Phase: string(s.Phase), Time: accounting.Instant(tx.Now()),
	}
}

// finalState is store.Portable with the counts of an array's runs.
func finalState(s *store.Session) []byte {
	described := store.Portable(s)
	if a := described.Array; a != nil {
		a.Made, a.Completed, a.Failed, a.Cancelled = s.Array.Made, s.Array.Completed, s.Array.Failed, s.Array.Cancelled
		if a.GivenUp = s.Array.GivenUp; !s.Array.Gaps.Full() {
			a.Gaps = s.Array.Gaps
		}
	}
	return encodeState(described)
}

// Ended is a session that has ended, as the record has it.
type Ended struct {
	accounting.Outcome
	Described *store.Session // store.Portable, with its owners, its phase and the counts of an array's runs
	Moves     []accounting.Move
}

// ReadEnded reads a session's outcome; nil if it has none. It checks no access.
func ReadEnded(view accounting.View, id identity.UUID) (*Ended, error) {
	outcome, err := ledger.FindOutcome(view, id)
	if outcome == nil || err != nil {
		return nil, err
	}
	s := new(store.Session)
	if err := json.Unmarshal(outcome.State, s); err != nil {
		return nil, fmt.Errorf("read what %s has recorded of job %s: %w", outcome.Node, id, err)
	}
	s.ID, s.Owners, s.Custody.Epoch = id, outcome.Owners, outcome.Epoch
	store.ShowAs(s, ivoa.SessionPhase(outcome.Phase))
	e := &Ended{Outcome: *outcome, Described: s}
	moved, err := ledger.FindRelocation(view, id)
	if moved != nil {
		e.Moves = moved.Moves
	}
	return e, err
}

// Ended is ReadEnded with a view of its own.
func (n *Node) Ended(ctx context.Context, id identity.UUID) (e *Ended, err error) {
	err = n.Record.View(ctx, func(view accounting.View) (err error) {
		e, err = ReadEnded(view, id)
		return err
	})
	return e, err
}

package ledger

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"starling/accounting"
)

// The commands about custody never refuse for a race that they have lost. They do nothing, and their result is Late.
var late = accounting.Result{Late: true}

// maxMoves bounds the moves that are kept of one session: the newest.
const maxMoves = 16

const (
	cancelled = "CANCELLED"
	completed = "COMPLETED"
	failed    = "FAILED"
)

func sessionKey(tag byte, id accounting.SessionID) []byte {
	raw, _ := accounting.UUIDBytes(string(id))
	return key(tag, raw)
}

func nodeKey(tag byte, node accounting.NodeName, id accounting.SessionID) []byte {
	raw, _ := accounting.UUIDBytes(string(id))
	return append(nameKey(tag, string(node)), raw[:]...)
}

// indexKeys are the keys under which a row is found: that of its node, or of no node while it moves, and of its keepers.
func indexKeys(c *accounting.Custody) [][]byte {
	node := c.Node
	if c.To != "" && c.Closed == "" {
		node = ""
	}
	keys := [][]byte{nodeKey(tagByCustodian, node, c.Session)}
	for _, keeper := range c.Keepers {
		keys = append(keys, nodeKey(tagByKeeper, keeper, c.Session))
	}
	return keys
}

// replaceCustody writes a row in place of another. Either may be nil.
func (s *state) replaceCustody(was, is *accounting.Custody) error {
	if was != nil {
		for _, k := range append(indexKeys(was), sessionKey(tagCustody, was.Session)) {
			s.delete(k)
		}
	}
	if is == nil {
		return nil
	}
	for _, k := range indexKeys(is) {
		s.put(k, present)
	}
	return s.putJSON(sessionKey(tagCustody, is.Session), is)
}

func (s *state) custody(id accounting.SessionID) (*accounting.Custody, error) {
	return optionalRow[accounting.Custody](s.get(sessionKey(tagCustody, id)))
}

func (s *state) relocation(id accounting.SessionID) (*accounting.Relocation, error) {
	return optionalRow[accounting.Relocation](s.get(sessionKey(tagRelocation, id)))
}

// optionalRow decodes a row, or returns nil if there is none.
func optionalRow[T any](value []byte) (*T, error) {
	if value == nil {
		return nil, nil
	}
	row := new(T)
	_, err := readRow(value, row)
	return row, err
}

// relocate edits a session's relocation, if it has one.
func (s *state) relocate(id accounting.SessionID, edit func(*accounting.Relocation)) error {
	r, err := s.relocation(id)
	if r == nil || err != nil {
		return err
	}
	edit(r)
	return s.putJSON(sessionKey(tagRelocation, id), r)
}

func applyKeepSession(c accounting.KeepSession, s *state) (accounting.Result, error) {
	was, err := s.custody(c.Session)
	switch {
	case err != nil:
		return accounting.Result{}, err
	case was == nil && c.Epoch == 0 && !s.has(sessionKey(tagRelocation, c.Session)) && !s.has(sessionKey(tagOutcome, c.Session)):
		return accounting.Result{}, s.keepNew(c)
	case was == nil || was.Epoch != c.Epoch || was.Closed != "" || was.Custodian() != c.Node:
		return late, nil
	}
	c.Array, c.RunOf, c.Run = was.Array, was.RunOf, was.Run
	if origin := sessionKey(tagOrigin, c.Session); c.Origin != nil && s.keepsOutcomes() && !s.has(origin) { // it has become free to move
		s.put(origin, c.Origin)
	}
	if err := s.relocate(c.Session, func(r *accounting.Relocation) { r.Node = c.Node }); err != nil {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.replaceCustody(was, &c.Custody)
}

// keepNew takes a session into custody.
func (s *state) keepNew(c accounting.KeepSession) error {
	if c.Origin != nil {
		s.put(sessionKey(tagOrigin, c.Session), c.Origin)
	}
	err := s.replaceCustody(nil, &c.Custody)
	if err == nil && c.Array {
		err = s.countEarlyRuns(c.Session, c.Time)
	}
	if err == nil && c.RunOf != "" {
		err = s.countRun(accounting.Outcome{Custody: c.Custody}, c.Time)
	}
	return err
}

func applyMoveSession(c accounting.MoveSession, s *state) (accounting.Result, error) {
	was, err := s.custody(c.Session)
	if err != nil || was == nil || was.Epoch != c.Epoch || was.Closed != "" {
		return late, err
	}
	if h, _, err := s.hold(was.Hold); err != nil || h.State == accounting.Posted {
		return late, err
	}
	is, err := s.revoke(was, c.Time, c.Reason)
	if err != nil {
		return accounting.Result{}, err
	}
	is.To, is.OfferSet, is.Note, is.Stuck = c.To, c.OfferSet, "", 0
	s.notify(c.To, is)
	if err := s.relocate(c.Session, func(r *accounting.Relocation) {
		r.Moves = append(r.Moves, accounting.Move{From: was.Custodian(), To: c.To, Time: c.Time, Reason: c.Reason})
		r.Moves = r.Moves[max(0, len(r.Moves)-maxMoves):]
	}); err != nil {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.replaceCustody(was, is)
}

// revoke takes a session from the nodes that have it, or may have: it begins the next epoch, notifies them, voids the
// hold and supersedes the open attempts. It returns the next row, which the caller writes.
//
// A session can also be closed at a site that isn't silent: with its array, or by a late cancel. That site keeps its attempts.
func (s *state) revoke(was *accounting.Custody, at accounting.Instant, reason string) (*accounting.Custody, error) {
	is := *was
	is.Epoch, is.Hold = was.Epoch+1, ""
	s.notify(was.Node, &is)
	s.notify(was.To, &is)
	r, err := s.relocation(was.Session)
	if err != nil {
		return nil, err
	}
	r = cmp.Or(r, &accounting.Relocation{Node: was.Node})
	supersedes, err := s.mayActFor(was.Custodian())
	if err != nil {
		return nil, err
	}
	r.Epoch, r.Paid = is.Epoch, !supersedes && reason != accounting.SurplusRun
	if err := s.putJSON(sessionKey(tagRelocation, was.Session), r); err != nil {
		return nil, err
	}
	h, _, err := s.hold(was.Hold)
	if err == nil && h.State == accounting.Pending {
		_, err = applyVoidHold(accounting.VoidHold{Hold: was.Hold, Time: at}, s)
	}
	if err != nil {
		return nil, err
	}
	for _, k := range s.keys(sessionKey(tagBySession, was.Session)) {
		_, raw := timedRef(k)
		a, err := optionalRow[attemptHead](s.get(key(tagAttempt, raw)))
		if err != nil {
			return nil, err
		}
		if a.Phase.Terminal() || a.Phase == accounting.Stalled || r.Paid && !r.Supersedes(a.Epoch) {
			continue
		}
		a.Phase, a.Stalled, a.Updated, a.Superseded = accounting.Stalled, at, at, true
		if err := s.countService(a, 1); err != nil {
			return nil, err
		}
		if err := s.putAttempt(a); err != nil {
			return nil, err
		}
		if _, err := applyAddNote(accounting.AddNote{Ref: a.HistoryRef, Key: "superseded", Time: at, Text: "is superseded: " + reason}, s); err != nil {
			return nil, err
		}
	}
	return &is, nil
}

func (s *state) notify(node accounting.NodeName, c *accounting.Custody) {
	if node != "" {
		s.put(nodeKey(tagNotice, node, c.Session), binary.BigEndian.AppendUint64(nil, uint64(c.Epoch)))
	}
}

func applyCloseSession(c accounting.CloseSession, s *state) (accounting.Result, error) {
	if was, err := s.custody(c.Session); err != nil || was == nil || was.Closed != "" {
		return late, err
	}
	for _, k := range s.keys(sessionKey(tagArrayRun, c.Session)) {
		run, err := optionalRow[accounting.ArrayRun](s.get(k))
		if err == nil && run.Phase == "" {
			err = s.close(accounting.CloseSession{Session: run.Session, Phase: cancelled, Reason: c.Reason, Time: c.Time})
		}
		if err != nil {
			return accounting.Result{}, err
		}
	}
	return accounting.Result{}, s.close(c)
}

func (s *state) close(c accounting.CloseSession) error {
	was, err := s.custody(c.Session)
	if err != nil || was == nil || was.Closed != "" {
		return err
	}
	is, err := s.revoke(was, c.Time, c.Reason)
	if err != nil {
		return err
	}
	is.Closed, is.Note = c.Phase, c.Reason
	if err := s.ended(is, c.Phase, c.Time); err != nil {
		return err
	}
	is.Keepers = nil
	return s.replaceCustody(was, is)
}

// ended notes a session's last phase where others look for it, and releases its request.
func (s *state) ended(c *accounting.Custody, phase string, at accounting.Instant) error {
	s.releaseRequest(c.Session)
	if s.keepsOutcomes() {
		if err := s.addOutcome(accounting.Outcome{Custody: *c, Phase: phase, Time: at}); err != nil {
			return err
		}
	} else if c.Array {
		s.deleteRuns(c.Session)
	}
	if c.RunOf != "" {
		run, err := optionalRow[accounting.ArrayRun](s.get(runKey(c.RunOf, c.Run)))
		if err == nil && run != nil && run.Session == c.Session {
			err = s.putJSON(runKey(c.RunOf, c.Run), accounting.ArrayRun{Session: c.Session, Phase: phase})
		}
		if err != nil {
			return err
		}
	}
	return s.relocate(c.Session, func(r *accounting.Relocation) { r.Phase = phase })
}

func applyEndSession(c accounting.EndSession, s *state) (accounting.Result, error) {
	was, err := s.custody(c.Session)
	if err == nil && was == nil {
		return s.updateOutcome(c)
	}
	if err != nil || was.Epoch != c.Epoch || was.Node != c.Node || was.To != "" && was.Closed == "" {
		return late, err
	}
	if overruled, err := s.overruleCompletion(was, c); overruled || err != nil {
		return late, err
	}
	if c.State != nil {
		was.State = c.State
	}
	if err := s.ended(was, cmp.Or(was.Closed, c.Phase), c.Time); err != nil {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.replaceCustody(was, nil)
}

func applyNoteSession(c accounting.NoteSession, s *state) (accounting.Result, error) {
	was, err := s.custody(c.Session)
	if err != nil || was == nil || was.Epoch != c.Epoch || was.Closed != "" {
		return late, err
	}
	is := *was
	is.Note, is.Stuck = c.Note, c.Stuck
	return accounting.Result{}, s.replaceCustody(was, &is)
}

func applyClearNotice(c accounting.ClearNotice, s *state) (accounting.Result, error) {
	k := nodeKey(tagNotice, c.Node, c.Session)
	if epoch := s.get(k); len(epoch) != 8 || binary.BigEndian.Uint64(epoch) > uint64(c.Epoch) {
		return late, nil
	}
	s.delete(k)
	return accounting.Result{}, nil
}

// supersede turns the completion of an attempt into one without usage or charges, if its session was taken from its
// node before the completion reached the log.
func (s *state) supersede(h *attemptHead, c *accounting.CompleteAttempt) error {
	r, err := s.relocation(h.Session)
	if err != nil || r == nil || !r.Supersedes(h.Epoch) {
		return err
	}
	h.Superseded = true
	c.Failure = &accounting.Failure{
		Code:    accounting.CodeSuperseded,
		Message: fmt.Sprintf("superseded: it ended %s after the session was taken from %s, and is not charged", c.Outcome, h.Node),
	}
	c.Outcome, c.Resources, c.Charges, c.ExitCode = accounting.Abandoned, nil, nil, nil
	c.Cause = ""
	return nil
}

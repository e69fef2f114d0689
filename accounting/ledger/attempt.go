package ledger

import (
	"cmp"
	"fmt"
	"slices"

	"starling/accounting"
)

// attemptHead is the row of an attempt: its entry without what has rows of its
// own, and what the state machine must remember.
type attemptHead struct {
	accounting.HistoryEntry

	Size     accounting.Size    `json:"size,omitzero"`
	Epoch    int                `json:"epoch,omitzero"`
	Eligible accounting.Instant `json:"eligible,omitzero"`
	Basis    *accounting.Basis  `json:"basis,omitempty"`
	// Round is that of its period's closings when it ended; see periodRow.
	Round int `json:"round,omitzero"`
	// Digest is that of the completion, once there is one.
	Digest string `json:"digest,omitempty"`
	// Kept counts the rows of each type of update, Rows all of them.
	Kept map[accounting.UpdateType]int `json:"kept,omitempty"`
	Rows uint64                        `json:"rows,omitzero"`
	// Apart is that of the hold, if there was one.
	Apart accounting.Instant `json:"apart,omitzero"`
	// NoteRows counts the rows of notes.
	NoteRows int `json:"noteRows,omitzero"`
	// Moved is what adjustments changed of what is owed, and AdjustmentRows
	// counts their rows.
	Moved          adjustments `json:"moved,omitzero"`
	AdjustmentRows uint64      `json:"adjustmentRows,omitzero"`
}

func (s *state) attempt(ref accounting.Ref) (*attemptHead, error) {
	if h := s.loaded; h != nil && h.HistoryRef == ref {
		s.loaded = nil
		return h, nil
	}
	raw, _ := accounting.UUIDBytes(string(ref))
	h := new(attemptHead)
	found, err := readRow(s.get(key(tagAttempt, raw)), h)
	if err != nil {
		return nil, fmt.Errorf("attempt %s: %w", ref, err)
	}
	if !found {
		return nil, accounting.NotFound("attempt " + string(ref))
	}
	return h, nil
}

func (s *state) putAttempt(h *attemptHead) error {
	if err := s.mayChange(h); err != nil {
		return err
	}
	raw, _ := accounting.UUIDBytes(string(h.HistoryRef))
	return s.putJSON(key(tagAttempt, raw), h)
}

// opens reports whether this entry is what the command would open.
func (h *attemptHead) opens(c accounting.OpenAttempt) bool {
	return h.Session == c.Session && h.Attempt == c.Attempt && h.Node == c.Node && h.Executor == c.Executor &&
		h.ExecutorName == c.ExecutorName && h.Owners == c.Owners && h.Period == c.Period && h.Opened == c.Time && h.Trace == c.Trace
}

func applyOpenAttempt(c accounting.OpenAttempt, s *state) (accounting.Result, error) {
	raw, _ := accounting.UUIDBytes(string(c.Ref))
	if s.has(key(tagAttempt, raw)) {
		old, err := s.attempt(c.Ref)
		if err != nil {
			return accounting.Result{}, err
		}
		if old.opens(c) {
			return accounting.Result{Duplicate: true}, nil
		}
		return accounting.Result{}, accounting.Conflict("attempt "+string(c.Ref), "opened at %s for something else", old.Opened)
	}
	if err := s.meet(c.Owners); err != nil {
		return accounting.Result{}, err
	}
	if c.Eligible != 0 && !s.has(nameKey(tagObserved, string(c.Node))) {
		if err := s.observe(c.Node, c.Time); err != nil {
			return accounting.Result{}, err
		}
	}
	session, _ := accounting.UUIDBytes(string(c.Session))
	s.put(timedKey([]byte{tagByTime}, c.Time, raw), present)
	s.put(timedKey(key(tagBySession, session), c.Time, raw), present)
	s.put(timedKey(nameKey(tagByUser, string(c.Owners.User.ID)), c.Time, raw), present)
	if proposal := c.Owners.Proposal.ID; proposal != "" {
		s.put(timedKey(nameKey(tagByProposal, string(proposal)), c.Time, raw), present)
	}
	return accounting.Result{}, s.putAttempt(&attemptHead{Size: c.Size, Epoch: c.Epoch, Eligible: c.Eligible, HistoryEntry: accounting.HistoryEntry{
		HistoryRef: c.Ref, Session: c.Session, Name: c.Name, Phase: accounting.Despatched, Attempt: c.Attempt, Node: c.Node,
		Executor: c.Executor, ExecutorName: c.ExecutorName, Owners: c.Owners, Period: c.Period, Trace: c.Trace,
		Opened: c.Time, Updated: c.Time,
	}})
}

func applyStallAttempt(c accounting.StallAttempt, s *state) (accounting.Result, error) {
	h, err := s.attempt(c.Ref)
	if err != nil {
		return accounting.Result{}, err
	}
	if h.Phase.Terminal() {
		return accounting.Result{Late: true}, nil
	}
	if h.Phase == accounting.Stalled {
		return accounting.Result{Duplicate: true}, nil
	}
	h.Phase, h.Stalled, h.Updated = accounting.Stalled, c.Time, c.Time
	if err := s.countService(h, 1); err != nil {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.putAttempt(h)
}

func applyCompleteAttempt(c accounting.CompleteAttempt, s *state) (accounting.Result, error) {
	h, err := s.attempt(c.Ref)
	if err != nil {
		return accounting.Result{}, err
	}
	digest := c.Digest()
	if h.Phase.Terminal() {
		if h.Digest == digest {
			return accounting.Result{Duplicate: true}, nil
		}
		return accounting.Result{}, accounting.Conflict("attempt "+string(c.Ref), "it ended %s at %s with another report", h.Phase, h.Ended)
	}
	if err := s.countService(h, -1); err != nil { // if it had stalled
		return accounting.Result{}, err
	}
	if err := s.supersede(h, &c); err != nil {
		return accounting.Result{}, err
	}
	period, err := s.period(h.Period)
	if err != nil {
		return accounting.Result{}, err
	}
	h.Phase, h.Digest, h.Ended, h.Updated, h.Round = c.Outcome, digest, c.Time, c.Recorded, period.Round
	if h.Started == 0 {
		h.Started = c.Started
	}
	if c.Basis != nil {
		h.Basis, h.Started = c.Basis, c.Basis.Start
	}
	h.Failure, h.Quality, h.Resources, h.ExitCode = c.Failure, c.Quality, c.Resources, c.ExitCode
	h.Cause = c.Cause
	if err := s.countUsage(h, c.Resources, 1); err != nil {
		return accounting.Result{}, err
	}
	if err := s.charge(h, c); err != nil {
		return accounting.Result{}, err
	}
	if err := s.countService(h, 1); err != nil {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.putAttempt(h)
}

// charge posts all that a completion moves in the ledger. What was used is
// recorded in full; what is charged is bounded by the hard limits.
func (s *state) charge(h *attemptHead, c accounting.CompleteAttempt) error {
	held, _, err := s.hold(cmp.Or(c.Hold, accounting.HoldID(h.Session)))
	if err != nil {
		return err
	}
	missed, err := s.missedCharges(h, c, held)
	if err != nil {
		return err
	}
	h.Apart, c.Charges = held.Apart, append(slices.Clip(c.Charges), missed...)
	if c.Hold != "" {
		if err := s.release(c.Hold, c.Ref, h.Session, c.Recorded); err != nil {
			return err
		}
	}
	if err := s.spend(h.Node, h.Period, c.Draws); err != nil {
		return err
	}
	if err := s.post(h.posting(accounting.Used, entryRow{Time: c.Recorded, Kind: accounting.EntryUsage}), c.Resources); err != nil {
		return err
	}
	var next bill
	if err := next.reprice(c.Charges); err != nil {
		return err
	}
	if _, err := s.settle(h, next, entryRow{Time: c.Recorded, Kind: accounting.EntryCharge, Tariff: c.Tariff}); err != nil {
		return err
	}
	if next.plain() {
		h.Bill = nil
	}
	h.Charges, h.Estimate, h.Tariff, h.Exchange = c.Charges, c.Estimate, c.Tariff, c.Exchange
	return s.putLine(h.line(), h.lineRow())
}

// BasisOf returns the basis of an attempt that has ended. Before accounting.BasisSince none was recorded, and it is an estimate.
func BasisOf(view accounting.View, ref accounting.Ref) (basis accounting.Basis, isRecorded bool, err error) {
	h, err := (&state{under: view}).attempt(ref)
	switch {
	case err != nil:
		return basis, false, err
	case h.Basis != nil:
		return *h.Basis, true, nil
	}
	return accounting.Basis{Start: h.Started, End: max(h.Started, h.Ended), Size: h.Size}, false, nil
}

// bill is what became of the attempt's charges so far.
func (h *attemptHead) bill() bill {
	if h.Bill != nil {
		return slices.Clone(h.Bill)
	}
	var b bill
	for _, q := range h.Charges {
		l := b.line(q)
		l.Due += q.Amount // they were summed before
		l.Billed = l.Due
	}
	return b
}

// inForce is what the attempt used by the newest word on it.
func (h *attemptHead) inForce() []accounting.Quantity {
	if h.Corrected != nil {
		return h.Corrected.Resources
	}
	return h.Resources
}

// posting is a transaction of the attempt's payer.
func (h *attemptHead) posting(side accounting.Side, row entryRow) posting {
	row.Session, row.Ref = h.Session, h.HistoryRef
	return posting{owner: h.Owners.Payer(), node: h.Node, period: h.Period, side: side, sign: 1, row: row}
}

// line is where the attempt stands in the statements.
func (h *attemptHead) line() line {
	return line{owners: h.Owners, period: h.Period, session: h.Session, ref: h.HistoryRef}
}

// lineRow is what it says there: used and charged by the newest word.
func (h *attemptHead) lineRow() lineRow {
	row := lineRow{Phase: h.Phase, Ended: h.Ended, Estimate: h.Estimate, Resources: h.inForce(), adjustments: h.Moved}
	for _, l := range h.bill() {
		row.Charges = append(row.Charges, l.Quantity(l.Billed))
		if l.Unbilled != 0 {
			row.Unbilled = append(row.Unbilled, l.Quantity(l.Unbilled))
		}
	}
	return row
}

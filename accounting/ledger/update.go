package ledger

import (
	"fmt"

	"starling/accounting"
)

func applyRecordUpdates(c accounting.RecordUpdates, s *state) (accounting.Result, error) {
	h, err := s.attempt(c.Ref)
	if err != nil {
		return accounting.Result{}, err
	}
	result := accounting.Result{Late: h.Phase.Terminal()}
	changed, before := false, *h
	for _, u := range c.Updates {
		known, wrote, err := s.record(h, u)
		if err != nil {
			return accounting.Result{}, err
		}
		changed = changed || wrote
		if known {
			result.Duplicates++
			continue
		}
		result.Accepted++
	}
	result.Duplicate = result.Accepted == 0 && result.Duplicates > 0
	if !changed {
		return result, nil
	}
	if h.Phase != before.Phase { // if it had stalled, it isn't lost after all
		if err := s.countService(&before, -1); err != nil {
			return accounting.Result{}, err
		}
	}
	return result, s.putAttempt(h)
}

// record adds one update. It reports whether its key was known already, and
// whether the head changed. Keys are remembered of what is kept: the rest is of
// no effect, and could be any number.
func (s *state) record(h *attemptHead, u accounting.Update) (known, changed bool, err error) {
	if u.Type == accounting.Heartbeat {
		return false, h.beat(), nil
	}
	ref, _ := accounting.UUIDBytes(string(h.HistoryRef))
	seen := append(key(tagUpdateKey, ref), u.Key...)
	if s.has(seen) {
		return true, false, nil
	}
	if h.Phase.Terminal() {
		changed, err = s.note(h, seen, accounting.Note{Time: timeOf(u), Text: fmt.Sprintf("late report %s: %s", u.Key, u.Type)})
		return false, changed, err
	}
	h.wake(u)
	if u.Type == accounting.ProgressMade {
		h.Progress = u.Progress // the latest counts; a repetition does no harm
		return false, true, nil
	}
	if h.Kept[u.Type] >= keptUpdates[u.Type] {
		return false, true, s.drop(h, u)
	}
	s.putUpdateKey(seen)
	if h.Kept == nil {
		h.Kept = make(map[accounting.UpdateType]int, len(keptUpdates))
	}
	h.Kept[u.Type]++
	h.Rows++
	return false, true, s.putJSON(numberedKey(tagUpdate, ref, h.Rows), u)
}

// timeOf is when the update was known, by the best clock there is.
func timeOf(u accounting.Update) accounting.Instant {
	if u.Recorded != 0 {
		return u.Recorded
	}
	return u.Time
}

// wake takes a report of the lease's holder for a sign of work: the attempt
// runs, also if it had been given up.
func (h *attemptHead) wake(u accounting.Update) {
	h.Phase = accounting.Running
	if h.Started == 0 {
		h.Started = timeOf(u)
	}
	h.Updated = max(h.Updated, timeOf(u))
}

// beat is a sign of life only.
func (h *attemptHead) beat() (changed bool) {
	if h.Phase != accounting.Stalled {
		return false
	}
	h.Phase = accounting.Running
	if h.Started == 0 {
		h.Phase = accounting.Despatched
	}
	return true
}

// drop turns away an update of a type of which the entry has its fill. Only the
// first makes a note.
func (s *state) drop(h *attemptHead, u accounting.Update) error {
	limit := keptUpdates[u.Type]
	if h.Kept[u.Type] > limit {
		return nil
	}
	h.Kept[u.Type] = limit + 1
	text := fmt.Sprintf("further reports of type %s are not kept: the limit is %d", u.Type, limit)
	_, err := s.note(h, nil, accounting.Note{Time: timeOf(u), Text: text})
	return err
}

func applyAddNote(c accounting.AddNote, s *state) (accounting.Result, error) {
	h, err := s.attempt(c.Ref)
	if err != nil {
		return accounting.Result{}, err
	}
	ref, _ := accounting.UUIDBytes(string(c.Ref))
	seen := append(key(tagUpdateKey, ref), c.Key...)
	if s.has(seen) {
		return accounting.Result{Duplicate: true}, nil
	}
	changed, err := s.note(h, seen, accounting.Note{Time: c.Time, Text: c.Text, Kind: c.Kind})
	if err != nil || !changed {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.putAttempt(h)
}

// note keeps a note in a row of its own, and the key it came with, if any. The
// last that fits says that it is the last.
func (s *state) note(h *attemptHead, seen []byte, n accounting.Note) (changed bool, err error) {
	if h.NoteRows >= accounting.MaxNotes {
		return false, nil
	}
	h.NoteRows++
	if h.NoteRows == accounting.MaxNotes {
		n.Text = "further notes are not kept"
	}
	if seen != nil {
		s.putUpdateKey(seen)
	}
	ref, _ := accounting.UUIDBytes(string(h.HistoryRef))
	return true, s.putJSON(numberedKey(tagNote, ref, uint64(h.NoteRows)), n)
}

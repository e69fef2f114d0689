package ledger

import (
	"encoding/binary"
	"fmt"
	"slices"

	"starling/accounting"
)

// History is the record of one attempt, with all that was reported. An attempt
// that is not there, or not the caller's to see, is ErrNotFound.
func History(view accounting.View, caller accounting.Caller, ref accounting.Ref) (accounting.HistoryEntry, error) {
	raw, ok := accounting.UUIDBytes(string(ref))
	if !ok {
		return accounting.HistoryEntry{}, accounting.NotFound("attempt " + accounting.Clip(string(ref)))
	}
	h, err := readRenamed(view, raw)
	if err != nil {
		return accounting.HistoryEntry{}, err
	}
	if h == nil || !caller.SeesSession(h.Owners) {
		return accounting.HistoryEntry{}, accounting.NotFound("attempt " + string(ref))
	}
	entry := h.HistoryEntry
	entry.Pending = accounting.IsPending(view, key(tagAttempt, raw))
	if err := gather(view, raw, &entry); err != nil {
		return accounting.HistoryEntry{}, fmt.Errorf("attempt %s: %w", ref, err)
	}
	return entry, nil
}

// HasAttempt reports whether an attempt is on record, whoever may see it.
func HasAttempt(view accounting.View, ref accounting.Ref) bool {
	raw, ok := accounting.UUIDBytes(string(ref))
	return ok && view.Get(key(tagAttempt, raw)) != nil
}

// PhaseOf is how far an attempt has come, whoever may see it; "": it is not on record.
func PhaseOf(view accounting.View, ref accounting.Ref) (accounting.Phase, error) {
	raw, ok := accounting.UUIDBytes(string(ref))
	if !ok {
		return "", nil
	}
	h, err := readAttempt(view, raw)
	if err != nil || h == nil {
		return "", err
	}
	return h.Phase, nil
}

// readAttempt reads a head; nil if there is none.
func readAttempt(view accounting.View, raw [16]byte) (*attemptHead, error) {
	h := new(attemptHead)
	found, err := readRow(view.Get(key(tagAttempt, raw)), h)
	if err != nil {
		return nil, fmt.Errorf("attempt %x: %w", raw, err)
	}
	if !found {
		return nil, nil
	}
	return h, nil
}

// gather adds what has rows of its own. The limits of what is kept bound it.
func gather(view accounting.View, raw [16]byte, entry *accounting.HistoryEntry) error {
	actions := make(map[string]int)
	files := make(map[[2]string]int) // by name and location
	for _, value := range view.Scan(accounting.Prefix(key(tagUpdate, raw))) {
		var u accounting.Update
		if err := accounting.DecodeJSON(value, &u); err != nil {
			return fmt.Errorf("decode update: %w", err)
		}
		switch u.Type {
		case accounting.ActionStarted, accounting.ActionCompleted, accounting.ActionFailed:
			i, seen := actions[u.Action]
			if !seen {
				i = len(entry.Actions)
				actions[u.Action] = i
				entry.Actions = append(entry.Actions, accounting.Action{ID: u.Action})
			}
			takeUpdate(&entry.Actions[i], u)
		case accounting.ExposureTaken:
			if len(entry.Exposures) == accounting.MaxShown {
				entry.Omitted++
				continue
			}
			exposure := *u.Exposure
			if exposure.Action == "" {
				exposure.Action = u.Action
			}
			entry.Exposures = append(entry.Exposures, exposure)
		case accounting.FileMade:
			// A file is reported when it is opened and again when it is whole.
			place := [2]string{u.File.Name, u.File.Location}
			if i, seen := files[place]; seen {
				entry.Files[i] = *u.File
				continue
			}
			if len(entry.Files) == accounting.MaxShown {
				entry.Omitted++
				continue
			}
			files[place] = len(entry.Files)
			entry.Files = append(entry.Files, *u.File)
		case accounting.LogWritten:
			entry.Log = append(entry.Log, accounting.LogLine{Time: timeReported(u), Text: u.Text})
		}
	}
	for _, value := range view.Scan(accounting.Prefix(key(tagNote, raw))) {
		var n accounting.Note
		if err := accounting.DecodeJSON(value, &n); err != nil {
			return fmt.Errorf("decode note: %w", err)
		}
		entry.Notes = append(entry.Notes, n)
	}
	for _, value := range view.Scan(accounting.Prefix(key(tagAdjusted, raw))) {
		var a accounting.Adjustment
		if err := accounting.DecodeJSON(value, &a); err != nil {
			return fmt.Errorf("decode adjustment: %w", err)
		}
		entry.Adjustments = append(entry.Adjustments, a)
	}
	return nil
}

// takeUpdate adds a report to an action.
func takeUpdate(a *accounting.Action, u accounting.Update) {
	switch u.Type {
	case accounting.ActionStarted:
		a.Started = timeReported(u)
	case accounting.ActionCompleted:
		a.Completed = timeReported(u)
	case accounting.ActionFailed:
		a.Failed, a.Message = timeReported(u), u.Text
	}
}

// Updates lists what was reported of one attempt as it was recorded, in order,
// and the cursor of the rest.
func Updates(view accounting.View, caller accounting.Caller, ref accounting.Ref, cursor accounting.Cursor, limit int) ([]accounting.Update, accounting.Cursor, error) {
	raw, ok := accounting.UUIDBytes(string(ref))
	if !ok {
		return nil, "", accounting.NotFound("attempt " + accounting.Clip(string(ref)))
	}
	h, err := readRenamed(view, raw)
	if err != nil {
		return nil, "", err
	}
	if h == nil || !caller.SeesSession(h.Owners) {
		return nil, "", accounting.NotFound("attempt " + string(ref))
	}
	span, err := cursor.After(accounting.Prefix(key(tagUpdate, raw)))
	if err != nil {
		return nil, "", err
	}
	limit = accounting.PageLimit(limit)
	page := []accounting.Update{}
	var last []byte
	for k, value := range view.Scan(span) {
		if len(page) == limit {
			return page, accounting.CursorAt(last), nil
		}
		last = slices.Clone(k)
		var u accounting.Update
		if err := accounting.DecodeJSON(value, &u); err != nil {
			return nil, "", fmt.Errorf("attempt %s: decode update: %w", ref, err)
		}
		page = append(page, u)
	}
	return page, "", nil
}

// timeReported is the executor's own time of what it reports, if it gave one.
func timeReported(u accounting.Update) accounting.Instant {
	if u.Time != 0 {
		return u.Time
	}
	return u.Recorded
}

// Histories lists attempts without their reports, in order of opening, and the
// cursor of the rest. A page may be short and still have a cursor: a query
// looks at a bounded number of rows.
func Histories(view accounting.View, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int) ([]accounting.HistoryEntry, accounting.Cursor, error) {
	return attempts(view, filter, cursor, limit, func(filter accounting.HistoryFilter, raw [16]byte) (entry accounting.HistoryEntry, wanted bool, err error) {
		h, err := readRenamed(view, raw)
		if err != nil || h == nil || !wantsAttempt(filter, &h.HistoryEntry) {
			return entry, false, err
		}
		h.Pending = accounting.IsPending(view, key(tagAttempt, raw))
		return h.HistoryEntry, true, nil
	})
}

// HistoryRows is Histories for a table.
func HistoryRows(view accounting.View, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int) ([]accounting.HistoryRow, accounting.Cursor, error) {
	return attempts(view, filter, cursor, limit, func(filter accounting.HistoryFilter, raw [16]byte) (row accounting.HistoryRow, wanted bool, err error) {
		at := key(tagAttempt, raw)
		head := view.Get(at)
		if head == nil {
			return row, false, nil
		}
		var h shown
		if err := accounting.DecodeSome(head, &h); err != nil {
			return row, false, fmt.Errorf("attempt %x: %w: decode row: %w", raw, accounting.ErrCorrupt, err)
		}
		entry := accounting.HistoryEntry{
			HistoryRef: h.HistoryRef, Session: h.Session, Name: h.Name, Phase: h.Phase, Node: h.Node, Executor: h.Executor, Owners: h.Owners,
			Trace: h.Trace, Opened: h.Opened, Ended: h.Ended, Charges: h.Charges, Bill: h.Bill, Superseded: h.Superseded,
		}
		if err := applyRename(view, &entry); err != nil || !wantsAttempt(filter, &entry) {
			return row, false, err
		}
		entry.Pending = accounting.IsPending(view, at)
		return entry.Row(), true, nil
	})
}

// shown is as much of an attempt's head as filters and tables look at.
type shown struct {
	HistoryRef accounting.Ref        `json:"historyRef"`
	Session    accounting.SessionID  `json:"session"`
	Name       string                `json:"name"`
	Phase      accounting.Phase      `json:"phase"`
	Node       accounting.NodeName   `json:"node"`
	Executor   accounting.ExecutorID `json:"executor"`
	Owners     accounting.Owners     `json:"owners"`
	Trace      accounting.Trace      `json:"trace"`
	Opened     accounting.Instant    `json:"opened"`
	Ended      accounting.Instant    `json:"ended"`
	Charges    []accounting.Quantity `json:"charges"`
	Bill       []accounting.BillLine `json:"bill"`
	Superseded bool                  `json:"superseded"`
}

// attempts lists those that a filter may want, as read reads them and says whether it does.
func attempts[T any](view accounting.View, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int, read func(accounting.HistoryFilter, [16]byte) (T, bool, error)) ([]T, accounting.Cursor, error) {
	if !filter.Caller.All {
		if filter.Caller.User == "" || filter.User != "" && filter.User != filter.Caller.User {
			return nil, "", nil
		}
		filter.User = filter.Caller.User
	}
	filter = narrowed(filter)
	span, err := historySpan(filter)
	if err != nil {
		return nil, "", err
	}
	if span, err = cursor.After(span); err != nil {
		return nil, "", err
	}
	return accounting.PageOf(withRenamed{view, filter.User}, span, limit, func(k []byte) (T, bool, error) {
		_, raw := timedRef(k)
		return read(filter, raw)
	})
}

// narrowed lets a user's or a proposal's own index answer for an owner. The others
// have none: what is theirs is looked for among all, or in the index of what else
// is asked.
func narrowed(f accounting.HistoryFilter) accounting.HistoryFilter {
	switch {
	case f.Owner.Kind == accounting.KindUser && f.User == "":
		f.User = f.Owner.ID
	case f.Owner.Kind == accounting.KindProposal && f.Proposal == "":
		f.Proposal = f.Owner.ID
	}
	return f
}

// historySpan is the part of the narrowest index that the filter needs.
func historySpan(f accounting.HistoryFilter) (accounting.Range, error) {
	var prefix []byte
	switch {
	case f.Session != "":
		raw, ok := accounting.UUIDBytes(string(f.Session))
		if !ok {
			return accounting.Range{}, accounting.Invalid("filter", "session %.40q is not a lower-case UUID", string(f.Session))
		}
		prefix = key(tagBySession, raw)
	case f.User != "":
		prefix = nameKey(tagByUser, string(f.User))
	case f.Proposal != "":
		prefix = nameKey(tagByProposal, string(f.Proposal))
	default:
		prefix = []byte{tagByTime}
	}
	span := accounting.Prefix(prefix)
	span.Reverse = !f.Oldest
	if f.Since > 0 {
		span.From = binary.BigEndian.AppendUint64(slices.Clone(prefix), uint64(f.Since))
	}
	if f.Until > 0 {
		span.To = binary.BigEndian.AppendUint64(slices.Clone(prefix), uint64(f.Until))
	}
	return span, nil
}

func wantsAttempt(f accounting.HistoryFilter, e *accounting.HistoryEntry) bool {
	return f.Caller.SeesSession(e.Owners) &&
		(f.Owner.IsZero() || e.Owners.Has(f.Owner) || f.Owner == accounting.Node(e.Node)) &&
		(f.User == "" || e.Owners.User.ID == f.User) &&
		(f.Proposal == "" || e.Owners.Proposal.ID == f.Proposal) &&
		(f.Node == "" || e.Node == f.Node) &&
		(f.Executor == "" || e.Executor == f.Executor) &&
		(f.Phase == "" || e.Phase == f.Phase) &&
		(f.Trace == "" || e.Trace == f.Trace)
}

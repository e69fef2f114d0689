package record

import (
	"errors"
	"strconv"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/store"
	"starling/scheduling"
)

// What the record says of results that are sent once a session's attempt has ended: a hold of
// nothing is pending meanwhile, and a note says how that ended.

// ResultsLost records why a session's results are not where they belong.
func ResultsLost(s *store.Session, now scheduling.Instant, why string) accounting.AddNote {
	return accounting.AddNote{
		Ref: accounting.Ref(s.Attempt.Ref.String()), Key: "results", Time: accounting.Instant(now),
		Text: text.Line(accounting.ResultsLostText+why, accounting.MaxText), Kind: accounting.NoteResultsLost,
	}
}

// ResultsSent records that a session's results are where they belong.
func ResultsSent(s *store.Session, now scheduling.Instant, files int) accounting.AddNote {
	note := ResultsLost(s, now, "")
	note.Kind, note.Text = accounting.NoteResultsSent, accounting.ResultsSentText+strconv.Itoa(files)+" files"
	return note
}

// EndOf is in which phase an execution has ended whose charge is on record; "": its results are
// still being sent, or nobody has said that they were. The execution is named as its hold is.
func EndOf(view accounting.View, who accounting.Caller, execution identity.UUID, last accounting.HistoryEntry) (ivoa.SessionPhase, error) {
	if last.Phase != accounting.Completed && last.Phase != accounting.Partial {
		return ivoa.SessionFailed, nil
	}
	_, err := ledger.FindHold(view, who, store.ResultsHold(execution))
	if errors.Is(err, accounting.ErrNotFound) { // it had none
		return ivoa.SessionCompleted, nil
	}
	if err != nil {
		return "", err
	}
	whole, err := ledger.History(view, who, last.HistoryRef)
	for _, note := range whole.Notes {
		switch accounting.KindOf(note) {
		case accounting.NoteResultsSent:
			return ivoa.SessionCompleted, nil
		case accounting.NoteResultsLost:
			return ivoa.SessionFailed, nil
		}
	}
	return "", err
}

// ResultsSentLater records that a session's results are where they belong, which had ended without.
// The phase of its end stays.
func ResultsSentLater(s *store.Session, now scheduling.Instant, files int) accounting.AddNote {
	note := ResultsLost(s, now, "")
	note.Key, note.Kind, note.Text = "results-later", "", "its results were sent later: "+strconv.Itoa(files)+" files"
	return note
}

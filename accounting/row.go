package accounting

import "slices"

// A HistoryRow is what a table shows of an attempt.
type HistoryRow struct {
	HistoryRef Ref       `json:"historyRef"`
	Session    SessionID `json:"session,omitempty"`
	Name       string    `json:"name,omitempty"`
	Phase      Phase     `json:"phase"`
	Pending    bool      `json:"pending,omitzero"`
	Superseded bool      `json:"superseded,omitzero"`
	Opened     Instant   `json:"opened"`
	Ended      Instant   `json:"ended,omitzero"`
	Charged    *Quantity `json:"charged,omitempty"` // in money
}

// Row is what a table shows of the attempt.
func (e *HistoryEntry) Row() HistoryRow {
	row := HistoryRow{HistoryRef: e.HistoryRef, Session: e.Session, Name: e.Name, Phase: e.Phase, Pending: e.Pending, Superseded: e.Superseded, Opened: e.Opened, Ended: e.Ended}
	charges := e.Billed()
	if money := slices.IndexFunc(charges, func(q Quantity) bool { return q.Name == Monetary }); money >= 0 {
		row.Charged = &charges[money]
	}
	return row
}

// Rows is what a table shows of attempts.
func Rows(entries []HistoryEntry) []HistoryRow {
	rows := make([]HistoryRow, len(entries))
	for i := range entries {
		rows[i] = entries[i].Row()
	}
	return rows
}

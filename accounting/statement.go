package accounting

// A Statement is what an owner estimated, used and was charged in a period,
// altogether and session by session, and where that leaves its allocations.
type Statement struct {
	Owner  Owner  `json:"owner"`
	Name   string `json:"name,omitempty"`
	Period Period `json:"period"`
	// Budgets are those in which something was allocated; of a programme or a
	// TAG, which have no sessions of their own, all in which anything happened.
	Budgets  []Budget           `json:"budgets,omitempty"`
	Totals   []StatementLine    `json:"totals,omitempty"`
	Sessions []SessionStatement `json:"sessions,omitempty"`
	// Archived counts the attempts that are in the totals and no longer among the sessions: their period was closed.
	Archived uint64 `json:"archived,omitzero"`
	// Next is the cursor of further sessions. Totals are always over all.
	Next Cursor `json:"next,omitempty"`
}

// A SessionStatement is one session's part.
type SessionStatement struct {
	Session  SessionID       `json:"session"`
	Name     string          `json:"name,omitempty"`
	User     OwnerID         `json:"user"`
	Attempts int             `json:"attempts"`
	Phase    Phase           `json:"phase,omitempty"` // of the last attempt that ended
	Ended    Instant         `json:"ended,omitzero"`
	Lines    []StatementLine `json:"lines,omitempty"`
	Pending  bool            `json:"pending,omitzero"` // some of it is not on record yet
	// Parent is the array or workflow that the session is a part of, if the filter asks for Parents.
	Parent     SessionID `json:"parent,omitempty"`
	ParentName string    `json:"parentName,omitempty"`
}

// A StatementLine is one resource's part. What was never counted is left out:
// nobody is charged core-seconds, and nobody uses euros. Where anything was
// adjusted,
//
//	priced + corrected - discounted - refunded = charged + unbilled
type StatementLine struct {
	Resource  Resource `json:"resource"`
	Unit      Unit     `json:"unit,omitempty"`
	Estimated Decimal  `json:"estimated,omitempty"`
	Held      Decimal  `json:"held,omitempty"` // of the estimate, not settled yet
	Used      Decimal  `json:"used,omitempty"`
	Charged   Decimal  `json:"charged,omitempty"`
	Unbilled  Decimal  `json:"unbilled,omitempty"` // due, but a hard limit forbade to charge it

	Priced     Decimal `json:"priced,omitempty"` // as first charged, before any adjustment
	Corrected  Decimal `json:"corrected,omitempty"`
	Discounted Decimal `json:"discounted,omitempty"`
	Refunded   Decimal `json:"refunded,omitempty"`
}

// A StatementFilter says whose statement, of when.
type StatementFilter struct {
	Caller Caller // who asks; the zero Caller gets ErrNotFound
	Owner  Owner
	Period Period
	// Parents asks the node to add each session's parent, and the names of unfinished sessions.
	Parents bool
}

package ivoa

// RowsType is the media type of lists that say no more of each thing than a table shows. Whoever
// doesn't know it answers with whole documents.
const RowsType = "application/vnd.starling.rows+json"

// SessionRow is what a table shows of a session.
type SessionRow struct {
	UUID      string       `json:"uuid"`
	Name      string       `json:"name,omitempty"`
	Phase     SessionPhase `json:"phase"`
	Created   Time         `json:"created,omitzero"`
	Summary   string       `json:"summary,omitempty"` // what it runs
	Site      string       `json:"site,omitempty"`
	Simulated bool         `json:"simulated,omitempty"` // nothing really runs
	User      string       `json:"user,omitempty"`      // its owner, unless that is the caller
	// UserName and Size are set in lists of a proposal.
	UserName string  `json:"userName,omitempty"`
	Size     RowSize `json:"size,omitzero"`
	// SharedWith is set in lists of a proposal and of parts.
	SharedWith string `json:"sharedWith,omitempty"`
	// Of the runs of an array: the array, the index, and how each went.
	PartOf   string `json:"partOf,omitempty"`
	Part     string `json:"part,omitempty"`
	Started  Time   `json:"started,omitzero"`
	Ended    Time   `json:"ended,omitzero"`
	ExitCode *int64 `json:"exitCode,omitempty"`
	// How far a session has come that is executed again and again, or an array. What was asked
	// for is left out.
	Repeats *Repeats `json:"repeats,omitempty"`
	Array   *Array   `json:"array,omitempty"`
}

// RowSize is what a session has booked on each of its machines.
type RowSize struct {
	Cores     int64 `json:"cores"`
	MemoryGiB int64 `json:"memoryGiB"`
	GPUs      int64 `json:"gpus,omitzero"`
	Machines  int32 `json:"machines,omitzero"`
}

func (c *SimpleComputeResource) rowSize() RowSize {
	least := func(r *Range) int64 {
		if r == nil || r.Min == nil {
			return 0
		}
		return *r.Min
	}
	size := RowSize{Cores: least(c.Cores), MemoryGiB: least(c.Memory), Machines: c.Machines}
	for _, extra := range c.Extras {
		if gpus, are := extra.(*GPUs); are {
			size.GPUs = least(gpus.Count)
		}
	}
	return size
}

// SessionRows is a page of them.
type SessionRows struct {
	Rows     []SessionRow `json:"rows"`
	Next     string       `json:"next,omitempty"`
	Messages []Message    `json:"messages,omitempty"` // as a SessionList has them
}

// Row is what a table shows of the session.
func (s *Session) Row() SessionRow {
	row := SessionRow{UUID: s.UUID(), Name: s.Name(), Phase: s.Phase, SharedWith: s.SharedWith, Summary: s.Summary}
	if row.Summary == "" {
		row.Summary = Summary(s.Executable)
	}
	if s.PartOf != "" {
		row.PartOf, row.Part, row.Started, row.Ended, row.ExitCode = s.PartOf, s.Part, s.Started, s.Ended, s.ExitCode
	}
	if s.Repeats != nil {
		repeats := *s.Repeats
		repeats.Timing = nil
		row.Repeats = &repeats
	}
	if s.Array != nil {
		array := *s.Array
		array.Timing, array.Pending, array.Held, array.GivenUp = nil, "", "", ""
		row.Array = &array
	}
	if compute, is := s.Compute.(*SimpleComputeResource); is {
		row.Size = compute.rowSize()
	}
	if s.Meta == nil {
		return row
	}
	row.Created = s.Meta.Created
	for _, m := range s.Meta.Messages {
		if row.Site == "" {
			row.Site = m.Values["site"]
		}
		switch m.Kind {
		case MessageSimulated:
			row.Simulated = true
		case MessageUser:
			row.User, row.UserName = m.Values["user"], m.Values["userName"]
		}
	}
	return row
}

// Rows is what a table shows of the page.
func (l *SessionList) Rows() *SessionRows {
	rows := &SessionRows{Rows: make([]SessionRow, len(l.Sessions)), Next: l.Next, Messages: l.Messages}
	for i, s := range l.Sessions {
		rows.Rows[i] = s.Row()
	}
	return rows
}

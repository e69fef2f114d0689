package store

import (
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/scheduling"
)

// RunStart is when the program begins, once all is prepared.
func (p Plan) RunStart() scheduling.Instant { return p.Start.Add(p.Preparing) }

// RunEnd is when the program's time is up.
func (p Plan) RunEnd() scheduling.Instant { return p.End.Add(-p.Releasing) }

// StartingAt returns the plan with a slot that starts exactly at an instant.
func (p Plan) StartingAt(start scheduling.Instant) Plan {
	p.Start, p.Latest, p.End = start, start, start.Add(p.Preparing+p.Duration+p.Releasing)
	return p
}

// SlotOf is where a plan lies on its timeline.
func SlotOf(p Plan) scheduling.Slot {
	return scheduling.Slot{
		Window:    scheduling.Window{Start: p.Start, End: p.End},
		Resources: p.Resources,
	}
}

// EntryID is what timelines call a session.
func EntryID(id identity.UUID) scheduling.EntryID { return scheduling.EntryID(id) }

// Instant is an instant as documents have it. In all records, zero means "not yet".
func Instant(at scheduling.Instant) ivoa.Time {
	if at == 0 {
		return ivoa.Time{}
	}
	return ivoa.At(at.Time())
}

// Duration is a span as documents have it.
func Duration(s scheduling.Span) string {
	return ivoa.FormatDuration(s.Duration())
}

package store

import (
	"slices"

	"starling/scheduling"
)

// Bringing is a piece of a session's data that a service of the site brings to one of its storage
// elements.
type Bringing struct {
	Data      int    `json:"data"` // its place among those of the session, from 0
	Catalogue string `json:"catalogue"`
	Element   string `json:"element"`
	// Job is by which name the service knows it, once it has been asked, and Since when that was.
	Job   string             `json:"job,omitzero"`
	Since scheduling.Instant `json:"since,omitzero"`
	// Part is how much has come, from 0 to 1; Here says that all is there.
	Part float64 `json:"part,omitzero"`
	Here bool    `json:"here,omitzero"`
	// Next is when the service is asked next, and Silent since when it doesn't answer.
	Next   scheduling.Instant `json:"next,omitzero"`
	Silent scheduling.Instant `json:"silent,omitzero"`
	// Until is how long the service keeps the data, and Renew when it is asked to keep them longer.
	Until scheduling.Instant `json:"until,omitzero"`
	Renew scheduling.Instant `json:"renew,omitzero"`
}

// spare is how much earlier than it has to be a service is asked at least.
const spare = 10 * scheduling.Minute

// ToBring are the data that are to be brought for a session that is accepted at a time. The service
// is asked twice as early as it probably takes.
func ToBring(s *Session, now scheduling.Instant) (all []Bringing) {
	takes := max(s.NotBefore.Sub(s.Created), 0)
	for i, staging := range s.Staging {
		if staging.BringTo != "" {
			all = append(all, Bringing{Data: i, Catalogue: staging.By, Element: staging.BringTo, Next: max(now, s.Plan.Start.Add(-2*takes-spare))})
		}
	}
	return all
}

// AwaitsData reports whether data of a session are still on their way to the site.
func AwaitsData(s *Session) bool {
	return !Terminal(s.Phase) && slices.ContainsFunc(s.Bringing, func(b Bringing) bool { return !b.Here })
}

// Bounds of what a session is delayed at a time while its data come.
const (
	shortestDelay = scheduling.Minute
	usualDelay    = 5 * scheduling.Minute
	longestDelay  = scheduling.Hour
)

// Arrival is when the data of a session will be at the site, by how fast they have come so far.
func Arrival(s *Session, now scheduling.Instant) (at scheduling.Instant) {
	for _, b := range s.Bringing {
		left := usualDelay
		if b.Part > 0 && b.Since > 0 {
			left = scheduling.Span(float64(now.Sub(b.Since)) * (1 - b.Part) / b.Part)
		}
		if !b.Here {
			at = max(at, now.Add(min(max(left, shortestDelay), longestDelay)))
		}
	}
	return at
}

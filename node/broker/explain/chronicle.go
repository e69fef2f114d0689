package explain

import (
	"starling/accounting"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/sessions"
	"starling/node/store"
	"starling/scheduling"
)

// What is told of a session.
type (
	Explanation = wire.Explanation
	Chapter     = wire.Chapter
)

// The phases that only chapters have, beside those of sessions.
const (
	phaseOffered    = string(ivoa.SessionOffered)
	phaseWaiting    = string(ivoa.SessionWaiting)
	phaseDespatched = "DESPATCHED"
	phasePreparing  = string(ivoa.SessionPreparing)
	phaseRunning    = string(ivoa.SessionRunning)
	phaseReleasing  = string(ivoa.SessionReleasing)
)

// Material is what an explanation is made of.
type Material struct {
	Now  scheduling.Instant
	ID   identity.UUID
	Node identity.NodeName // whose session it is
	// Session is nil where this node hasn't it, or no longer. Set is that which offered it.
	Session *store.Session
	Set     *store.OfferSet
	// FirstRun is the run that an array which hasn't started is waiting for, or nil. Its Session is nil if it is at another site.
	FirstRun *Material
	// FirstIndex is the index of that run.
	FirstIndex string
	// Inputs are the names of the request's data, in its order, if the request is still kept.
	Inputs []string
	// Attempts are those on record, the oldest first, with what was reported of them.
	Attempts []accounting.HistoryEntry
	Outages  []store.Outage
	// Cores are those that each attempt had booked, where the record has them.
	Cores map[accounting.Ref]int64
	// Present is how a session that waits stands now; nil: it doesn't wait, or nobody knows.
	Present *Present
	// Superseded has a warning for each job of which it has read results that no longer count.
	Superseded []ivoa.Message
	// Stranded are the runs of an array that are at unreachable sites.
	Stranded []Stranded
	// RunFailure is that of an array's first failed run, if the record has it.
	RunFailure *Failure
	// StartedRuns and QueuedRuns count the active runs of an array.
	StartedRuns, QueuedRuns int
	RunWaits                sessions.RunWaits
}

// Present is for whom a session waits, of all executors that might run it.
type Present struct {
	Able   int  // could run it and are there
	Away   int  // could run it and haven't been heard of for a while
	Unable int  // never can
	Closed bool // they don't work now
	Sick   int  // could run it, and get only trial jobs
	Wait   booking.Wait
}

// The kinds of reasons.
const (
	kindWait    = "urn:starling:message:wait"    // why it began no earlier
	kindEvent   = "urn:starling:message:event"   // what happened
	kindData    = "urn:starling:message:staging" // how long data took
	kindAccount = "urn:starling:message:account" // what it held and was charged
	kindUnknown = "urn:starling:message:unknown" // what isn't on record
)

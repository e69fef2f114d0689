package store

import (
	"cmp"

	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/scheduling"
)

// Carried is what goes with a job: into the record, to another site, and to its next offer. It holds no secret, and nothing
// that changes often. It is always copied whole, so that no field is lost on the way.
type Carried struct {
	Created scheduling.Instant `json:"created"`
	// Asked and Accepted are the traces of the requests that made the session, and that accepted it.
	Asked     identity.Trace `json:"asked,omitzero"`
	Accepted  identity.Trace `json:"accepted,omitzero"`
	AcceptKey string         `json:"acceptKey,omitzero"` // the Idempotency-Key it was accepted with

	// Part says that this is part of another session.
	Part         Part          `json:"part,omitzero"`
	Predecessors []Predecessor `json:"predecessors,omitempty"`
	// RerunOf is that of its request, which the record doesn't keep.
	RerunOf string `json:"rerunOf,omitzero"`

	submit.Options
	Terms Terms `json:"terms"`
	Spent Spent `json:"spent,omitzero"`

	Held bool `json:"held,omitzero"` // it doesn't start until it is released
	// HeldByOperator says that only an operator can release it.
	HeldByOperator bool `json:"heldByOperator,omitzero"`
	// HeldByManager says that the managers of its proposal can, too.
	HeldByManager bool `json:"heldByManager,omitzero"`
	// Quarantine counts only while the job is active: see IsQuarantined.
	Quarantine *Quarantine `json:"quarantine,omitempty"`

	// Checkpoint is the location of the last saved checkpoint: an archive that the node named there
	// keeps as an upload of the session's user.
	Checkpoint ivoa.Location `json:"checkpoint,omitzero"`
	Failures   SiteFailures  `json:"failures,omitzero"`
	Custody    Custody       `json:"custody,omitzero"`
}

// MovedTo returns a job that has come from another site, with the placement of an offer.
func MovedTo(offer, job *Session) *Session {
	s := new(*offer)
	s.ID, s.Carried = job.ID, job.Carried
	s.Arrived, s.Tries = cmp.Or(job.Arrived, offer.Created), job.Failures.Tries
	return s
}

// PlacedAt returns a deferred job of this site, with the placement and the messages of an offer.
func PlacedAt(offer, job *Session) *Session {
	s := MovedTo(offer, job)
	resume(s, job)
	s.OfferSet, s.Span, s.Times.Hold = job.OfferSet, job.Span, job.Times.Hold
	s.Attempt, s.Fence, s.Tries, s.Grants, s.Ran = job.Attempt, job.Fence, job.Tries, job.Grants, job.Ran
	s.Waited, s.Notify, s.Front = job.Waited, job.Notify, job.Front
	s.TokensOf, s.RenewTokensBy = job.TokensOf, job.RenewTokensBy
	return s
}

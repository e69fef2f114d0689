package store

import (
	"encoding/json/jsontext"
	"reflect"
	"slices"

	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/scheduling"
)

// Custody is how a session stands with the federation's record (accounting.Custody).
type Custody struct {
	// Kept says that the record describes the session while it lives, so that other nodes can list it and take it over.
	Kept  bool `json:"kept,omitzero"`
	Epoch int  `json:"epoch,omitzero"`
	// Gone says that this copy counts no more, since another node has the session. It is CANCELLED, and hidden.
	Gone bool `json:"gone,omitzero"`
	// Auto says that the broker chose its site, not its user: it may move to start sooner.
	Auto bool `json:"auto,omitzero"`
	// Fixed says why it can never move; "": it can.
	Fixed string `json:"fixed,omitzero"`
}

// Origin is what it takes to ask for a session again at another node.
type Origin struct {
	Request jsontext.Value `json:"request"` // as peers get it, without this node's defaults
	Subject Subject        `json:"subject"`
	// Options are those of the submission. The session has the current ones.
	submit.Options
	// Email is the user's address, if the request asks for mail.
	Email identity.Email `json:"email,omitzero"`
	// Grants are those of StoreAccess. They serve only the node that has the job.
	Grants map[identity.NodeName]string `json:"storeGrants,omitempty"`
}

// Absence marks a session that was read from the record, since its node can't answer for it.
type Absence struct {
	Request []byte            // may be empty
	Node    identity.NodeName // had it last
	EndedAt identity.NodeName // set if the session was built from its outcome
}

// StepsPerEpoch is how far apart the steps of a session's trail are numbered at two nodes, so that a reader who
// resumes at the new node misses nothing.
const StepsPerEpoch = 1 << 30

// SiteFailures describes the attempts of a session that may have failed for a site's reasons.
type SiteFailures struct {
	Site    identity.NodeName `json:"site,omitzero"`    // of the last one
	Before  identity.NodeName `json:"before,omitzero"`  // the site at which it failed before that
	Attempt int               `json:"attempt,omitzero"` // the number of the last one
	AtSite  int               `json:"atSite,omitzero"`  // how many in a row were there
	Excused int               `json:"excused,omitzero"` // how many didn't count against sessions.attempts
	// Tries is Session.Tries after the last one. Without it, a job with a dead URL would tour the sites for ever.
	Tries int `json:"tries,omitzero"`
	// Own says that a probe has shown the last one to be the job's own fault: no other machine is worth a long wait.
	Own bool `json:"own,omitzero"`
	// Resume is the end of the pause after the last one, if it counted. A server that is down is so for all sites.
	Resume scheduling.Instant `json:"resume,omitzero"`
}

// Any reports whether there was such an attempt.
func (f SiteFailures) Any() bool { return f.AtSite > 0 }

// Portable returns the part of a session that other nodes get to know. It holds no secret, and nothing that changes often.
func Portable(s *Session) *Session {
	p := &Session{
		ID: s.ID, Carried: s.Carried, Name: s.Name, Kind: s.Kind, Summary: s.Summary, Labels: s.Labels, Costs: s.Costs,
		Plan: Plan{Resources: s.Plan.Resources, Machines: s.Plan.Machines, Duration: s.Plan.Duration, Simulated: s.Plan.Simulated, Unreserved: true},
	}
	p.Notify = WithoutAddresses(s.Notify)
	for _, staging := range s.Staging {
		if staging.Location.IsHeld() {
			p.Staging = append(p.Staging, Staging{Location: staging.Location})
		}
	}
	p.Reads, p.Places = ReadsOf(s), s.Places
	p.Reads = p.Reads[:min(len(p.Reads), maxPortableReads)]
	if s.Deferred != nil {
		p.Deferred = new(*s.Deferred)
	}
	if s.Array != nil {
		a := *s.Array
		a.After, a.Running, a.Made, a.Completed, a.Failed = slices.Clone(a.After), nil, 0, 0, 0
		a.RunRows, a.Cancelled, a.Gaps, a.GivenUp, p.Array = 0, 0, nil, nil, &a
	}
	return p
}

// PortableChanged reports whether other nodes need to hear of a change.
func PortableChanged(was, is *Session) bool {
	return !reflect.DeepEqual(&was.Carried, &is.Carried) || HoldsDiffer(was, is) ||
		was.Plan.Duration != is.Plan.Duration || was.Times.Hold != is.Times.Hold || !was.Needs.Equal(is.Needs) ||
		(was.Deferred == nil) != (is.Deferred == nil) || DeferredOf(is) != nil && len(DeferredOf(was).After) != len(DeferredOf(is).After)
}

// HoldsDiffer reports whether two copies of a session differ in whether it, or any of its pending runs, is held or quarantined.
func HoldsDiffer(a, b *Session) bool {
	return a.Held != b.Held || a.HeldByOperator != b.HeldByOperator || a.HeldByManager != b.HeldByManager ||
		QuarantinesDiffer(a.Quarantine, b.Quarantine) ||
		a.Array != nil && b.Array != nil && !(slices.Equal(a.Array.Held, b.Array.Held) && slices.Equal(a.Array.HeldByOperator, b.Array.HeldByOperator))
}

// SentFiles lists the uploads that a session needs: its inputs and its checkpoint.
func SentFiles(s *Session) (files []ivoa.SentFile) {
	add := func(location ivoa.Location) {
		if f, uploaded := location.Upload(); uploaded {
			files = append(files, f)
		}
	}
	for _, staging := range s.Staging {
		add(staging.Location)
	}
	add(s.Checkpoint)
	return files
}

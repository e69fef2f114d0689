package store

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"

	"starling/api/submit"
)

// releasedSession is a Session as JSON. Releases up to format 3 have two of its options in other places. They are still
// written there too: those releases read the record, and this store after an upgrade is rolled back.
type releasedSession struct {
	*sessionFields
	Custody releasedCustody `json:"custody,omitzero"`
	Array   *releasedArray  `json:"array,omitempty"`

	Terms    *Terms            `json:"terms,omitzero"` // nil: see releasedterms.go
	Deferred *releasedDeferred `json:"deferred,omitempty"`
	Revision releasedRevision  `json:"revision,omitzero"`
	Requeued releasedRequeued  `json:"requeued,omitzero"`
}

// sessionFields is Session without its JSON methods.
type sessionFields Session

type releasedCustody struct {
	Custody
	NoRestart bool    `json:"noRestart,omitzero"`
	Accepted  float64 `json:"accepted,omitzero"` // the agreed price, if the job has moved to a lower one
}

type releasedArray struct {
	Array
	Placement string `json:"placement,omitzero"`
}

// MarshalJSONTo writes a session so that the last release can read it.
func (s *Session) MarshalJSONTo(out *jsontext.Encoder) error {
	r := releasedSession{sessionFields: (*sessionFields)(s), Custody: releasedCustody{Custody: s.Custody, NoRestart: s.NoRestart}}
	r.writeTerms(s)
	if s.Array != nil {
		r.Array = &releasedArray{*s.Array, s.Placement}
	}
	return json.MarshalEncode(out, &r)
}

// UnmarshalJSONFrom reads a session that any release has written.
func (s *Session) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	r := releasedSession{sessionFields: (*sessionFields)(s)}
	if err := json.UnmarshalDecode(in, &r); err != nil {
		return err
	}
	s.Custody, s.NoRestart = r.Custody.Custody, s.NoRestart || r.Custody.NoRestart
	if r.Array != nil {
		s.Array, s.Placement = &r.Array.Array, cmp.Or(s.Placement, r.Array.Placement)
	}
	r.readTerms(s)
	return nil
}

// RestoreOptions gives a session the options that a node of an earlier release has left out of its description.
func (o *Origin) RestoreOptions(s *Session) {
	shared := s.Shared // its owner may have stopped sharing it
	s.Options = submit.WithDefaults(s.Options, o.Options)
	s.Shared = shared
}

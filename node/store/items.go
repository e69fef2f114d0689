package store

import (
	"encoding/json/jsontext"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// Items are the parts of a large array that would fit neither its row nor the record. They are stored beside its offer
// set, and reach other nodes as an upload.
type Items struct {
	ivoa.ItemList
	// Uploads are the checksums of the files that its runs need, by the nodes that they were sent to.
	Uploads map[string][]string `json:"uploads,omitempty"`
}

// HasItemList reports whether a session is an array that has Items.
func HasItemList(s *Session) bool { return s.Array != nil && !s.Array.ItemList.IsZero() }

// PutItems stores encoded Items. They are deleted with the offer set.
func (tx sessionRows) PutItems(set identity.UUID, items jsontext.Value) error {
	return tx.putLasting(bucketItems, set[:], items)
}

// Items reads those of an offer set; nil if it has none.
func (tx sessionRows) Items(set identity.UUID) (items *Items, err error) {
	_, err = tx.get(bucketItems, set[:], &items)
	return items, err
}

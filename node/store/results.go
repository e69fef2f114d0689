package store

import (
	"starling/api/despatch"
	"starling/node/data/tree"
)

// Results says where the manifest of an attempt is, and what it holds.
type Results struct {
	Manifest despatch.Manifest `json:"manifest"`
	Totals   tree.Totals       `json:"totals"`
}

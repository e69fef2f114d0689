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

// Room is what a request says about the size of its results, beside the storage that it books.
type Room struct {
	Inputs int64 `json:"inputs,omitzero"` // GiB of the storage that hold nothing but inputs
	Copies int64 `json:"copies,omitzero"` // bytes of writable inputs
	// Unasked are further GiB that the job has only by default or by rounding, and Staged the bytes that are copied there.
	Unasked int64 `json:"unasked,omitzero"`
	Staged  int64 `json:"staged,omitzero"`
}

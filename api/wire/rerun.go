package wire

import "starling/api/ivoa"

// Rerun is how a rerun differs from the job that it repeats.
type Rerun struct {
	Uploads []Replacement `json:"uploads,omitempty"`
	// Synced are inherited jobs whose changes the uploaded directory now contains.
	Synced []string `json:"synced,omitempty"`
	Change Change   `json:"change,omitzero"`
}

// Replacement is a file or a directory that was uploaded again for a rerun, by the locations of its parts.
type Replacement struct {
	Run  *int            `json:"run,omitempty"` // the index of the run that alone reads it; nil: all do
	From []ivoa.Location `json:"from"`
	To   []ivoa.Location `json:"to"`
}

package wire

import (
	"starling/api/ivoa"
	"starling/federation/identity"
)

// Whereabouts is where data are that somebody has named, and how far from each site.
type Whereabouts struct {
	Name      string `json:"name"`
	Catalogue string `json:"catalogue,omitempty"`
	// Asked is when the catalogue has told.
	Asked ivoa.Time `json:"asked,omitzero"`
	Files int       `json:"files,omitempty"`
	// Bytes is their size; absent: not known.
	Bytes     int64           `json:"bytes,omitempty"`
	Checksums []ivoa.Checksum `json:"checksums,omitempty"` // of a single file
	Copies    []Copies        `json:"copies,omitempty"`
	Sites     []Distance      `json:"sites,omitempty"` // the nearest first
	// Problem is what the catalogue could not tell.
	Problem string `json:"problem,omitempty"`
	// Pending says that the look-up goes on: ask again.
	Pending bool `json:"pending,omitempty"`
}

// Copies are the files that one place has.
type Copies struct {
	At    string `json:"at"` // a storage element, or the host of URLs
	Files int    `json:"files"`
	Bytes int64  `json:"bytes,omitempty"`
	Tape  bool   `json:"tape,omitempty"` // some must be read from tape first
}

// Distance is how long data take to come to a site.
type Distance struct {
	Node    identity.NodeName `json:"node"`
	Seconds float64           `json:"seconds"`
	Moved   int64             `json:"moved"` // bytes that come from elsewhere
}

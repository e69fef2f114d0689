package wire

import "time"

// Copied is the answer to a copy between two places of one site.
type Copied struct {
	Files int64 `json:"files"`
	Bytes int64 `json:"bytes"`
	// Kept counts the files and links at the target that stay because of the parameter overwrite.
	Kept int `json:"kept,omitzero"`
	// Omitted names the first of OmittedCount entries that were not copied.
	Omitted      []OmittedFile `json:"omitted,omitempty"`
	OmittedCount int           `json:"omittedCount,omitzero"`
	// Error says why the copy has stopped, if the answer had begun by then.
	Error string `json:"error,omitempty"`
	// Unavailable says that the error is an outage, after which the same copy resumes.
	Unavailable bool `json:"unavailable,omitzero"`
}

// ManifestFailed and a reason follow the heartbeat in the place of a store's manifest that can't be made.
const ManifestFailed = '!'

// PulledFile is a file that a node is to fetch from a store of another, with that one's grant.
type PulledFile struct {
	Grant    string    `json:"grant"`
	Bytes    int64     `json:"bytes"`
	SHA256   string    `json:"sha256"`
	Mode     uint32    `json:"mode"` // permission bits
	Modified time.Time `json:"modified"`
}

// OmittedFile is an entry that was not copied.
type OmittedFile struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

package store

import (
	"starling/api/despatch"
	"starling/federation/identity"
	"starling/scheduling"
)

// Closure is a time in which no new work begins.
type Closure struct {
	Executor identity.UUID      `json:"executor,omitzero"` // zero: the whole node
	From     scheduling.Instant `json:"from"`
	To       scheduling.Instant `json:"to,omitzero"` // 0: until somebody resumes
	// StopAt is when running sessions are stopped and queued again; 0: they go on.
	StopAt scheduling.Instant `json:"stopAt,omitzero"`
	Reason string             `json:"reason,omitzero"`
	By     string             `json:"by"`
}

// Covers reports whether an instant is within the time.
func (c Closure) Covers(at scheduling.Instant) bool { return c.From <= at && (c.To == 0 || at < c.To) }

var keyClosures = []byte("closures")

// Closures are those that are not over, as they were made.
func (tx *Tx) Closures() (list []Closure, err error) {
	_, err = tx.get(bucketMeta, keyClosures, &list)
	return list, err
}

// PutClosures replaces them.
func (tx *Tx) PutClosures(list []Closure) error { return tx.put(bucketMeta, keyClosures, list) }

// Resized is what a node's own executors share since an operator has said so. It holds as long
// as the configuration says what it said then.
type Resized struct {
	Configured despatch.Capacity `json:"configured"`
	To         despatch.Capacity `json:"to"`
}

var keyResized = []byte("resized")

// Resized is the last that was said; zero: nothing.
func (tx *Tx) Resized() (r Resized, err error) {
	_, err = tx.get(bucketMeta, keyResized, &r)
	return r, err
}

// PutResized replaces it.
func (tx *Tx) PutResized(r Resized) error { return tx.put(bucketMeta, keyResized, r) }

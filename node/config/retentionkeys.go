package config

import "time"

// Retention is how long a site keeps what has ended. History and ledger aren't affected: starling close archives those.
type Retention struct {
	// How long this node keeps a session after its end, with its request and its list
	// of files. Its attempts stay in the history. 0s keeps sessions for ever.
	Sessions time.Duration `key:"sessions" min:"0s" max:"876000h"`
	// How long all nodes keep the audit records of this node's decisions. 0s keeps
	// them for ever.
	Audit time.Duration `key:"audit" min:"0s" max:"876000h"`
}

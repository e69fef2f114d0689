package wire

import (
	"starling/accounting"
)

// A Revocation says that certificates of a node are good for nothing any more.
type Revocation struct {
	Node string `json:"node"`
	// Fingerprint is that of one certificate; empty: all that the node has shown to
	// this one.
	Fingerprint string `json:"fingerprint,omitempty"`
	Reason      string `json:"reason,omitempty"`
}

// An Exclusion is what came of a revocation.
type Exclusion struct {
	Revocations []accounting.RevokeCertificate `json:"revocations"`
	// Pending reports that nothing is revoked yet: a second site has to approve.
	Pending bool `json:"pending,omitempty"`
	// Removed reports whether the node is out of the replicated log, where it could
	// vote.
	Removed bool `json:"removed"`
	// Messages say what is still to be done.
	Messages []string `json:"messages,omitempty"`
}

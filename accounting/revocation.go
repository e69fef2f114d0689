package accounting

import (
	"encoding/hex"
	"strings"
)

// A Fingerprint is the SHA-256 of a certificate (its DER), in lower-case
// hexadecimal.
type Fingerprint string

// RevokeCertificate says that a node's certificate is good for nothing any more,
// whatever its CA and its dates say. The first to say so of a certificate is the one
// that is recorded. As a command it is for federations with nodes of older releases;
// elsewhere it is the record of a Motion that has passed.
type RevokeCertificate struct {
	Fingerprint Fingerprint `json:"fingerprint"`
	Node        NodeName    `json:"node"` // whose it is
	Reason      string      `json:"reason,omitempty"`
	By          OwnerID     `json:"by"`
	Time        Instant     `json:"time"`
}

// Validate is described at Command.
func (c RevokeCertificate) Validate() error {
	subject := "certificate " + Clip(string(c.Fingerprint))
	return firstOf(
		c.Fingerprint.validate(subject),
		validateName(subject, "node", string(c.Node), maxShort),
		validateName(subject, "by", string(c.By), maxOwnerName),
		validateText(subject, "reason", c.Reason),
		check(len(c.Reason) <= maxRevocationReason, subject, "the reason is longer than 500 bytes"),
		validateTime(subject, "time", c.Time),
	)
}

// maxRevocationReason bounds a reason, in bytes: every node keeps all of them at
// hand, and tells them to whom it refuses.
const maxRevocationReason = 500

func (f Fingerprint) validate(subject string) error {
	_, err := hex.DecodeString(string(f))
	return check(err == nil && len(f) == 64 && strings.ToLower(string(f)) == string(f),
		subject, "a fingerprint is the SHA-256 of a certificate, 64 digits of lower-case hexadecimal")
}

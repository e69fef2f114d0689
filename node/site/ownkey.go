package site

import (
	"slices"
	"strings"
)

// OwnKey describes the node's own key as an issuer of tokens (auth.ownKey).
type OwnKey struct {
	Issuer string // its name in tokens and audit records
	// Prefixed says that its users are called local:SITE:NAME.
	Prefixed bool
	// OtherPrefixes are those of the node's other issuers, "" for one without.
	OtherPrefixes []string
}

// SharesName reports whether a user of another issuer can have a name.
func (k OwnKey) SharesName(name string) bool {
	return slices.ContainsFunc(k.OtherPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

package credentials

import (
	"slices"
	"strings"

	"starling/federation/identity"
)

// service is the token with which a service itself is asked, and no data below it.
func (s Source) service() Need {
	return Need{Source: s, Words: strings.Fields(strings.ReplaceAll(s.Scope, Placeholder, "/"))}
}

// ServiceNeeds lists the tokens that services at some URLs want to see. A nil Keeper knows none
// that does.
func (k *Keeper) ServiceNeeds(services []string) (needs []Need) {
	if k == nil {
		return nil
	}
	for _, service := range services {
		source := sourceOf(k.Sources, service)
		if source != nil && !slices.ContainsFunc(needs, func(n Need) bool { return n.Source == *source }) {
			needs = append(needs, source.service())
		}
	}
	return needs
}

// Protects reports whether the server of a location wants tokens. A nil Keeper knows none that does.
func (k *Keeper) Protects(location string) bool {
	return k != nil && sourceOf(k.Sources, location) != nil
}

// CanWrite reports whether tokens are got to write to a location.
func (k *Keeper) CanWrite(location string) bool {
	return k != nil && sourceOf(k.Targets, location) != nil
}

// ForService returns the token that a service wants to see; zero: none.
func (t Tokens) ForService(service string) identity.Secret {
	if source := sourceOf(t.sources, service); source != nil {
		return t.tokens[*source].Secret
	}
	return identity.Secret{}
}

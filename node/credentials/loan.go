package credentials

import (
	"slices"
	"strings"

	"starling/federation/identity"
)

// Loan is the tokens of an array, which its runs share: their user isn't there when they are accepted, and a
// refresh token that is replaced at each use can't be copied.
type Loan struct {
	Tokens
	Array identity.UUID
}

var _ identity.Loan = Loan{}

// Holder implements identity.Loan.
func (l Loan) Holder() identity.UUID { return l.Array }

// Covers implements identity.Loan. A word that ends in a path covers the paths below it.
func (l Loan) Covers(server string, writes bool, scope []string) bool {
	i := slices.IndexFunc(l.sources, func(s Source) bool { return s.URL == server && s.Writes == writes })
	if i < 0 {
		return false
	}
	for _, word := range scope {
		covers := func(had string) bool { return had == word || strings.Contains(had, "/") && below(word, had) }
		if !slices.ContainsFunc(l.tokens[l.sources[i]].scope, covers) {
			return false
		}
	}
	return true
}

// Merged joins the needs that have the same source: Tokens has one token for each.
func Merged(needs []Need) (all []Need) {
	for _, n := range needs {
		i := slices.IndexFunc(all, func(other Need) bool { return other.Source == n.Source })
		if i < 0 {
			all = append(all, n)
			continue
		}
		all[i].Words = slices.Compact(slices.Sorted(slices.Values(slices.Concat(all[i].Words, n.Words))))
	}
	return all
}

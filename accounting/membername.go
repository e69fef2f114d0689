package accounting

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A NamedMember is the user whom a text means within a proposal.
type NamedMember struct {
	Party
	// Unseen says that nobody has run a job under the id, so it may be a name or a mistake.
	Unseen bool `json:"unseen,omitzero"`
}

// ErrEmptyMember is what NameMember says of an empty text.
var ErrEmptyMember = errors.New("the user is empty; is a variable unset?")

// NameMember is the one rule for whom a text means: the member with that id, or else with that name or word of a name.
// Anything else is an id, as ID is in user:ID. The members are those who have run, and hasRun also knows other users.
func NameMember(typed string, members []Party, hasRun func(OwnerID) bool) (NamedMember, error) {
	id := OwnerID(strings.TrimPrefix(typed, "user:"))
	if strings.TrimSpace(string(id)) == "" {
		return NamedMember{}, ErrEmptyMember
	}
	var alike []Party
	for _, m := range members {
		if m.ID == id {
			return NamedMember{Party: m}, nil
		}
		spellings := append(strings.Fields(m.Name), m.Name, string(m.ID))
		if slices.ContainsFunc(spellings, func(s string) bool { return strings.EqualFold(s, typed) }) && !slices.Contains(alike, m) {
			alike = append(alike, m)
		}
	}
	if len(alike) == 0 {
		return NamedMember{Party{ID: id}, !hasRun(id)}, nil
	}
	var meanings []string
	for _, m := range alike {
		meanings = append(meanings, m.Label())
	}
	if hasRun(id) {
		meanings = append(meanings, User(id).String())
	}
	if len(meanings) > 1 {
		return NamedMember{}, fmt.Errorf("%s could be %s; give the id", typed, strings.Join(meanings, " or "))
	}
	return NamedMember{Party: alike[0]}, nil
}

// UnseenWarning is for someone who has named a member by an id under which nobody has run. Her own id is the example.
func UnseenWarning(id, own OwnerID) string {
	return "nobody has run a job under the id " + string(id) + ". Ids look like yours, " + string(own) + "; `starling whoami` shows a member theirs"
}

package accounting_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	. "starling/accounting"
)

func TestATextNamesOneMemberOrIsRefused(t *testing.T) {
	ng, oke, ann := Party{ID: "7f3a", Name: "Ben Ng"}, Party{ID: "c41d", Name: "Ben Oke"}, Party{ID: "lee", Name: "Ann"}
	members := []Party{ng, ng, oke, {ID: "9b", Name: "Kim Lee"}, ann}
	hasRun := func(id OwnerID) bool { return id == "oke" || id == "carol" }
	for typed, want := range map[string]NamedMember{
		"7f3a": {Party: ng}, "7F3A": {Party: ng}, "user:7f3a": {Party: ng}, "NG": {Party: ng}, "ben oke": {Party: oke}, "lee": {Party: ann},
		"carol": {Party: Party{ID: "carol"}}, "user:oke": {Party: Party{ID: "oke"}},
		"tom": {Party: Party{ID: "tom"}, Unseen: true}, "user:ng": {Party: Party{ID: "ng"}, Unseen: true},
	} {
		got, err := NameMember(typed, members, hasRun)
		assert.NoError(t, err, typed)
		assert.Equal(t, want, got, typed)
	}
	for typed, why := range map[string]string{
		"ben": "Ben Ng (7f3a) or Ben Oke (c41d)", "oke": "Ben Oke (c41d) or user:oke", " ": "empty", "user:": "empty",
	} {
		_, err := NameMember(typed, members, hasRun)
		assert.ErrorContains(t, err, why, typed)
	}
}

package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyRulesQuotasAndPayersRestrictByGroup(t *testing.T) {
	proposals := []ProposalRule{{Proposal: "P-7"}}
	for name, c := range map[string]Config{
		"rule":  {Policy: Policy{Rules: []PolicyRule{{When: `"students" in groups`}}}},
		"quota": {Policy: Policy{Quotas: []Quota{{For: "group"}}}},
		"payer": {Auth: Auth{Payer: "only", Proposals: proposals}},
	} {
		assert.True(t, c.RestrictsByGroup(), name)
	}
	assert.False(t, Config{
		Auth:   Auth{Payer: "personal", Proposals: proposals},
		Policy: Policy{Rules: []PolicyRule{{When: "cores > 2"}}, Quotas: []Quota{{For: "user"}}},
	}.RestrictsByGroup())
}

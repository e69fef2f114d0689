package policy

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOnlyARuleThatDecidesByTheCommandForbidsShells(t *testing.T) {
	for when, want := range map[string]string{`"xmrig" in executable.command`: "rule", `executable.kind == "process"`: ""} {
		p, err := New(Config{Rules: []RuleConfig{{Name: "rule", When: when, Then: Deny}}})
		require.NoError(t, err)
		assert.Equal(t, want, p.RuleOnCommands(), when)
	}
}

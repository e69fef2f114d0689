package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAnUnsetVariableDoesNotWidenADestructiveCommand(t *testing.T) {
	n := newFakeNode(t)
	for _, args := range [][]string{
		{"cancel", "--all", "--proposal", ""},
		{"cancel", "--name", "fit", "--proposal", " "},
		{"cancel", "--all", "--user", ""},
		{"cancel", "--all", "--name", ""},
		{"cancel", "--all", "--phase", ""},
		{"drain", "--stop", "--executor", ""},
		{"nodes", "revoke", "b", "--certificate", ""},
		{"nodes", "revoke", "b", "--fingerprint", ""},
	} {
		got := starling(t, n.URL, args...)
		assert.Equal(t, 2, got.status, args)
		assert.Contains(t, got.err, args[len(args)-2]+" is empty", args)
	}
	assert.Empty(t, n.calls())
}

// Scripts may rely on these, and they can be undone.
func TestAnUnsetVariableThatWidensAnotherOrderIsWarnedOf(t *testing.T) {
	for _, args := range [][]string{{"drain", "--executor", ""}, {"resume", "--executor", ""}, {"enrol", "proposal:P-7", "--in", ""}} {
		n := newFakeNode(t)
		assert.Contains(t, starling(t, n.URL, args...).err, args[len(args)-2]+" is empty", args)
		assert.NotEmpty(t, n.calls(), args)
	}
}

func TestAnEmptyProposalIsWarnedOfWhereAnotherFlagSelects(t *testing.T) {
	for _, selection := range [][]string{{"--name", "fit"}, {"--match", "fit*"}, {"--phase", "waiting"}, {"--user", "ben"}} {
		n := newFakeNode(t)
		assert.Contains(t, starling(t, n.URL, append([]string{"cancel", "--proposal", ""}, selection...)...).err, "warning: --proposal is empty", selection)
		assert.NotEmpty(t, n.calls(), selection)
	}
}

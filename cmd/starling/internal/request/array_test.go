package request

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAWarningSaysThatAVariableKeepsItsPlaceholder(t *testing.T) {
	var said string
	w := Wish{Command: []string{"true"}, Array: "1-2", Env: []string{"SEED={index}"}, Warn: func(what string) { said += what }}
	_, err := w.Build(t.Context())
	require.NoError(t, err)
	assert.Contains(t, said, "{index} in --env is replaced only if")
}

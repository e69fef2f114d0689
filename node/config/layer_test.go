package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheChoicesInATypedListMayHaveCapitals(t *testing.T) {
	c, err := Load(Sources{Host: "a", Flags: []Flag{{Name: "--set", Key: "executors", Value: "Process"}}})
	require.NoError(t, err)
	assert.Equal(t, []string{"process"}, c.Executors)
}

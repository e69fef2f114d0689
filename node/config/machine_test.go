package config

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheMachineHasSomethingToGive(t *testing.T) {
	c, err := MachineCapacity(filepath.Join(t.TempDir(), "not", "yet"))
	require.NoError(t, err)
	assert.Positive(t, c.Cores)
	assert.Positive(t, c.Memory)
	assert.Positive(t, c.Storage)
	assert.Zero(t, c.GPUs)
}

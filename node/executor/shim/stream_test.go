//go:build linux

package shim

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAStreamSaysWhatAFullDiskHasCost(t *testing.T) {
	stream, err := OpenStream("/dev/full")
	require.NoError(t, err)
	_, err = stream.Input.WriteString("printed")
	require.NoError(t, err)
	assert.EqualError(t, stream.Close(), "the program's output can't be saved in full: no space left on device")
}

//go:build linux

package view

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The shim closes the descriptor that it gets.
func TestAUserNamespaceThatCannotBeMadeHasNoDescriptor(t *testing.T) {
	unusable := filepath.Join(t.TempDir(), "bwrap")
	users, err := openUserNamespace(65534, unusable)
	require.Error(t, err)
	assert.Equal(t, -1, users)
}

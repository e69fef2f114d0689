package submission

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAFileIsNoLineForAShellWhateverItsName(t *testing.T) {
	program := filepath.Join(t.TempDir(), "R&D fit")
	assert.True(t, isShellLine(program))
	require.NoError(t, os.WriteFile(program, nil, 0o755))
	assert.False(t, isShellLine(program))
	assert.False(t, isShellLine("a&b"))
}

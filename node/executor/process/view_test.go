//go:build linux

package process

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Nearly all packages are initialised after unicode, and together they take 30 ms.
func TestAViewIsEnteredBeforeOtherPackagesAreInitialised(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	enter := exec.Command(self, "shim", "enter")
	enter.Env = []string{"GODEBUG=inittrace=1"}
	out, _ := enter.CombinedOutput()
	assert.Contains(t, string(out), "expected a view and a program")
	assert.Contains(t, string(out), "init os @")
	assert.NotContains(t, string(out), "init unicode @")
}

package program

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// The small program runs its own commands, and leaves all others to the whole one. /bin/echo stands
// in for that, and says what it was asked for.
func TestTheSmallProgramStartsTheWholeOne(t *testing.T) {
	dir := t.TempDir()
	small, whole := filepath.Join(dir, "starling"), filepath.Join(dir, "starling-node")
	require.NoError(t, launch.Build(t.Context(), small, "-tags", "client"))
	program, err := os.ReadFile(small)
	require.NoError(t, err)
	assert.False(t, bytes.Contains(program, []byte("reflect.Value.MethodByName")),
		"something calls methods by their names, as text/template does: so the linker keeps all, and the program is a quarter larger")
	echo, err := os.ReadFile("/bin/echo")
	require.NoError(t, err)
	run := func(args ...string) string {
		out, _ := exec.Command(small, args...).CombinedOutput()
		return string(out)
	}

	assert.Contains(t, run("--node", "http://127.0.0.1:1", "sessions", "--help"), "List your jobs")
	assert.Contains(t, run("sessions", "--help"), "List your jobs")
	assert.Contains(t, run("serve", "--dev"), "needs the program starling-node beside "+small)

	require.NoError(t, os.WriteFile(whole, echo, 0o755))
	assert.Equal(t, "serve --dev\n", run("serve", "--dev"))
	assert.Equal(t, "allocate A.XLSX\n", run("allocate", "A.XLSX"))
	assert.Equal(t, "--node http://127.0.0.1:1 nodes\n", run("--node", "http://127.0.0.1:1", "nodes"))
}

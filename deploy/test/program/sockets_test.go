package program

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPromise13CommandsGoOnWithFewerConnections(t *testing.T) {
	t.Parallel()
	n, dir := startConfigured(t, "limits: {socketsPerAddress: 20}"), filepath.Join(t.TempDir(), "many")
	require.NoError(t, os.Mkdir(dir, 0o755))
	for i := range 200 {
		require.NoError(t, os.WriteFile(filepath.Join(dir, strconv.Itoa(i)), []byte(strconv.Itoa(i)), 0o644))
	}
	for _, line := range [][]string{
		{"run", "--detach", "--start", "now+1h", "--each", dir + "/*", "--", "true"},
		{"cp", "-r", dir, "home:"},
		{"rm", "home:many/*"},
	} {
		said := n.starling(line...)
		require.Zero(t, said.status, said.err)
	}
	assert.Empty(t, n.starling("ls", "home:many/").out)
}

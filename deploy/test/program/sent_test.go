package program

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A file of the user's own goes by way of her node and of the one that runs her session to
// an executor that speaks to that one only; once, however often it is asked for.
func TestAFileOfTheUsersReachesAnotherNodesSession(t *testing.T) {
	f := federate(t, 2, "--executors", "")
	hers, other := f.nodes[0], f.nodes[1]
	r := other.remote(other.URL)
	r.start()
	content := make([]byte, 100<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	file := filepath.Join(t.TempDir(), "sky.fits")
	require.NoError(t, os.WriteFile(file, content, 0o600))

	run := func() {
		t.Helper()
		var got said
		eventually(t, "the other node to be known to have an executor", func() bool {
			got = hers.starling("run", "--data", file, "--", "sha256sum", "input/sky.fits")
			return got.status == 0
		})
		assert.Equal(t, fmt.Sprintf("%x  input/sky.fits\n", sha256.Sum256(content)), got.out, got.err)
	}
	run()
	sent := hers.metric("starling_user_files_bytes")
	assert.InDelta(t, len(content), sent, 0)
	assert.InDelta(t, len(content), other.metric("starling_user_files_bytes"), 0)
	run()
	assert.InDelta(t, sent, hers.metric("starling_user_files_bytes"), 0)
}

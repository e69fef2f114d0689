package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

// Promise 11: a node of the last release drops the member notify, and runs the rest.
func TestANodeThatIgnoresNotificationsIsFoundOut(t *testing.T) {
	file := filepath.Join(t.TempDir(), "request.yaml")
	const request = "executable: {kind: process, command: [date]}\nnotify: [{to: 'mailto:', optional: "
	require.NoError(t, os.WriteFile(file, []byte(request+"false}]\n"), 0o600))
	for _, args := range [][]string{{"run", "--notify", "mailto:", "--", "true"}, {"run", "-f", file}} {
		n := newFakeNode(t).offering()
		got := starling(t, n.URL, args...)
		assert.Equal(t, 1, got.status)
		assert.Contains(t, got.err, "too old for --notify")
		assert.Equal(t, ivoa.SessionCancelled, n.sessions[firstID].Phase)
	}

	require.NoError(t, os.WriteFile(file, []byte(request+"true}]\n"), 0o600))
	got := starling(t, newFakeNode(t).offering().URL, "run", "--detach", "-f", file)
	assert.Zero(t, got.status)
	assert.Contains(t, got.err, "no notification will be sent")
}

package slurm

import (
	"bytes"
	"crypto/rand"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAShellReachesAJobOfTheCluster(t *testing.T) {
	s := start(t)
	out, err := s.command("run", "--detach", "--for", "10m", "--", "sh", "-c", "cat /proc/self/cgroup >own; exec sleep 600").Output()
	require.NoError(t, err)
	id := strings.TrimSpace(string(out))
	s.Await("the job accepts a shell", func() bool { return s.command("shell", id, "--", "test", "-s", "own").Run() == nil })

	input := make([]byte, 1<<20)
	_, _ = rand.Read(input)
	shell := s.command("shell", id, "--", "sh", "-c", "cat /proc/self/cgroup | cmp - own >&2; cat; printf %s $STARLING_SESSION >&2; exit 3")
	var said strings.Builder
	shell.Stdin, shell.Stderr = bytes.NewReader(input), &said
	out, _ = shell.Output()
	assert.Equal(t, 3, shell.ProcessState.ExitCode())
	assert.Equal(t, id, said.String())
	assert.True(t, bytes.Equal(input, out), "%d bytes came back", len(out))

	left := s.command("shell", id, "--", "sh", "-c", "echo $$ >pid; exec sleep 600")
	require.NoError(t, left.Start())
	s.Await("the command runs", func() bool { return s.command("shell", id, "--", "test", "-s", "pid").Run() == nil })
	require.NoError(t, left.Process.Kill())
	assert.Error(t, left.Wait())
	s.Await("the command has ended with its client", func() bool {
		return s.command("shell", id, "--", "sh", "-c", "! kill -0 $(cat pid)").Run() == nil
	})
	require.NoError(t, s.command("cancel", id).Run())
}

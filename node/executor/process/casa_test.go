//go:build linux

package process

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/executor/executortest"
)

func TestCASAIsToldItsMemory(t *testing.T) {
	standIn := "(" + executortest.ReadCASASettings + ") | sed -n 's/^system.resources.memory: //p' | head -1"
	testCASAMemory(t, newBackend(t, t.TempDir(), sandboxOff), standIn)
	testCASAMemory(t, newBackend(t, t.TempDir(), sandboxed(t)), standIn)
}

// testCASAMemory takes a command that prints with how many MiB CASA plans.
func testCASAMemory(t *testing.T, b *Backend, command string) {
	done := run(t, b, shellLine(command+"; echo 'system.resources.memory: 500' >~/.casarc; "+command))
	assert.Equal(t, "716\n500\n", content(t, done, "stdout"), "%+v", done.Failure)
}

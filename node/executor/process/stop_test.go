//go:build linux

package process

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/executor"
	"starling/node/executor/executortest"
)

func TestPromise24AStopIsAStop(t *testing.T) {
	for name, mode := range map[string]func(*Options){"sandbox": sandboxed(t), "bare": sandboxOff} {
		t.Run(name, func(t *testing.T) {
			open := func(t *testing.T) executor.Backend { return newBackend(t, t.TempDir(), mode) }
			executortest.Stops(t, executortest.OnBackend(open, executortest.Command))
		})
	}
}

func TestWritingToTheStreamsByNameKeepsWhatWasPrinted(t *testing.T) {
	modes(t, func(t *testing.T, b *Backend) {
		done := run(t, b, shellLine(`echo one; echo two >/dev/stdout; echo three >&2; echo four >/dev/stderr`))
		assert.Equal(t, "one\ntwo\n", content(t, done, "stdout"))
		assert.Equal(t, "three\nfour\n", content(t, done, "stderr"))
	})
}

func TestAScriptCanSignalItsOwnProcessGroup(t *testing.T) {
	modes(t, func(t *testing.T, b *Backend) {
		done := run(t, b, shellLine(`sleep 600 & trap '' TERM; kill 0; wait; echo survived`))
		assert.Nil(t, done.Failure)
		assert.Equal(t, "survived\n", content(t, done, "stdout"))
	})
}

//go:build linux

package process

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/executor/work"
)

// patient is a program that ends when it finds a file.
func patient() *despatch.Despatch {
	return shellLine(`echo $$ >main; while ! test -e go; do sleep 0.01; done; echo result >r.txt; exit 3`)
}

// live is a life of a broker, in a process of its own, that is going to be
// killed: see TestMain.
func live(root string) int {
	b, err := New(Options{Root: root, Shim: []string{"/proc/self/exe", "shim"}, Stager: transfer.New(transfer.Options{}),
		Sandbox: Sandbox(os.Getenv("SANDBOX")), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	b.supervisor.name = os.Getenv("SHIM")
	b.Run(context.Background(), patient(), func(despatch.Update) {})
	return 0
}

// The shim of a release lives on after an upgrade, and must get no new job: it would stop that job in the old way.
func TestTheShimHasNoNameOfAnEarlierRelease(t *testing.T) {
	assert.NotContains(t, []string{"shim", "shim-3", "shim-6", "shim-4"}, shimName)
}

// Promise 2: what was accepted survives kill -9 of the node. The work goes on
// under the shim, and the next life reports how it ended.
func TestPromise2WorkOutlivesAKilledBroker(t *testing.T) {
	for ends, name := range map[string]string{
		"after the next life has begun": shimName, "while nobody is there": shimName,
		"after an upgrade": "shim", "after a rollback": "shim-99",
	} {
		t.Run(ends, func(t *testing.T) {
			root := t.TempDir()
			broker := exec.Command("/proc/self/exe", "life", root)
			broker.Env = append(os.Environ(), "SANDBOX=off", "SHIM="+name)
			broker.Stderr = os.Stderr
			require.NoError(t, broker.Start())
			pid := started(t, &Backend{Options: Options{Root: root}}, "main")
			require.NoError(t, broker.Process.Kill())
			broker.Wait()
			let := func() {
				require.NoError(t, os.WriteFile(filepath.Join(root, "session-of-a.1", "work", "go"), nil, 0o600))
			}
			if ends == "while nobody is there" {
				let()
				require.Eventually(t, func() bool { return gone(pid) }, patience, poll)
			}

			b := newBackend(t, root, sandboxOff)
			found, err := b.Adopt(t.Context())
			require.NoError(t, err)
			require.Len(t, found, 1)
			if ends != "while nobody is there" {
				dir := work.Dir(filepath.Join(b.Options.Root, "session-of-a.1"))
				require.True(t, slices.ContainsFunc(append(b.others, b.supervisor), func(s *supervisor) bool { return s.runs(dir) }))
				let()
			}
			done := run(t, b, found[0])
			require.NotNil(t, done.ExitCode, "%+v", done.Failure)
			assert.Equal(t, 3, *done.ExitCode)
			assert.Contains(t, files(done), "r.txt")
		})
	}
}

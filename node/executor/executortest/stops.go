package executortest

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
)

// repeatsVariable says how often Stops tries each script; once if it isn't set. A race shows best on a calm machine.
const repeatsVariable = "STOP_REPEATS"

// prelude defines $solve, a program that takes a moment to save on SIGTERM, and would die of a second one.
const prelude = `solve='trap "trap - TERM; sleep 0.2 && echo saved; exit" TERM; (echo ready; exec sleep 600) & wait'
export solve
`

// stopCase is a script that is stopped when it has printed "ready".
type stopCase struct {
	script string
	prints []string      // besides "ready", in any order
	grace  time.Duration // 0: longer than the test waits, so that the job must end with its last process
}

func stopCases() map[string]stopCase {
	saved := []string{"saved"}
	return map[string]stopCase{
		"next line":           {script: `sh -c 'echo ready; exec sleep 600'; echo next`},
		"next line of solve":  {script: `sh -c "$solve"; echo next`, prints: saved},
		"beside another step": {script: `sh -c "$solve" & sleep 600; echo next`, prints: saved},
		"reader of a pipe":    {script: `sh -c "$solve" 3>&1 >&4 | { read -r line; echo next; }`, prints: saved},
		"EXIT trap": {
			script: `exec "$(command -v bash || echo sh)" -c 'trap ": cleaned" EXIT; sh -c "$solve"; echo next'`,
			prints: saved,
		},
		"TERM trap": {
			script: `trap 'echo trapped; exit' TERM; sh -c "$solve" & wait; echo next`,
			prints: []string{"saved", "trapped"},
		},
		"daemon": {script: `(setsid sh -c "$solve" &); sleep 600; echo next`, prints: saved},
		"forks meanwhile": {
			script: `sleep 600 | { n=0; while [ $((n += 1)) -le 2000 ]; do
				older=$!; (read -r line <&5; echo next) &
				if [ $n = 1 ]; then echo ready; else kill -KILL $older; wait $older; fi
			done; wait; } 5<&0 2>/dev/null`,
		},
		"ignores SIGTERM": {script: `trap '' TERM; echo ready; sleep 600; echo next`, grace: 200 * time.Millisecond},
	}
}

// Script is a shell script that a backend runs.
type Script struct {
	Printed func() string // its standard output so far
	Stop    func()        // stops it, and returns when the job has ended
}

// Stops checks promise 24: a stopped script runs no further line, and its programs get one SIGTERM and their grace.
// The scripts need sh, sleep and setsid.
func Stops(t *testing.T, start func(t *testing.T, script string, grace time.Duration) Script) {
	repeats, err := strconv.Atoi(cmp.Or(os.Getenv(repeatsVariable), "1"))
	require.NoError(t, err, repeatsVariable)
	for name, c := range stopCases() {
		for range repeats {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				c.check(t, start)
			})
		}
	}
}

func (c stopCase) check(t *testing.T, start func(*testing.T, string, time.Duration) Script) {
	script := start(t, "exec 4>&1\n"+prelude+c.script, cmp.Or(c.grace, patience))
	ready := func() bool { return strings.Contains(script.Printed(), "ready\n") }
	assert.Eventually(t, ready, patience, time.Millisecond)
	began := time.Now()
	script.Stop()
	assert.Less(t, time.Since(began), patience, "a process got no signal")
	printed := strings.Fields(script.Printed())
	assert.ElementsMatch(t, slices.Concat([]string{"ready"}, c.prints), printed)
}

// OnBackend is the argument of Stops for a backend. executable makes an executable of a command.
func OnBackend(
	open func(t *testing.T) executor.Backend, executable func(argv ...string) jsontext.Value,
) func(*testing.T, string, time.Duration) Script {
	return func(t *testing.T, script string, grace time.Duration) Script {
		backend, d := open(t), Despatch("a", executable("sh", "-c", script))
		d.GraceSeconds = grace.Seconds()
		var stdout atomic.Value
		stdout.Store("")
		ctx, cancel := context.WithCancelCause(t.Context())
		var running sync.WaitGroup
		running.Go(func() {
			done, err := backend.Run(ctx, d, func(u despatch.Update) {
				if u.File != nil && u.File.Role == despatch.RoleStdout {
					location, err := url.Parse(u.File.Location)
					if assert.NoError(t, err) {
						stdout.Store(location.Path)
					}
				}
			})
			assert.NoError(t, err)
			assert.Equal(t, despatch.Abandoned, done.Outcome, "%+v", done.Failure)
		})
		return Script{
			Printed: func() string {
				text, _ := os.ReadFile(stdout.Load().(string)) // it may not be there yet
				return string(text)
			},
			Stop: func() {
				cancel(&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopCancelled}})
				running.Wait()
			},
		}
	}
}

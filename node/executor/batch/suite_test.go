package batch

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// open makes a backend that the test closes.
func open(t testing.TB, system System, root string, timing Timing) *Backend {
	t.Helper()
	stager := transfer.New(transfer.Options{AllowPrivate: true, Tries: 1})
	b, err := New(Options{System: system, Root: root, Stager: stager, Logger: slog.New(slog.DiscardHandler), Timing: timing})
	require.NoError(t, err)
	t.Cleanup(stager.Close)
	return b
}

// quick is for systems that take no time.
var quick = Timing{Look: time.Second, Poll: 10 * time.Millisecond, Soon: time.Millisecond, Idle: 20 * time.Millisecond, Doubt: 50 * time.Millisecond, Print: 10 * time.Millisecond}

func TestSuite(t *testing.T) {
	t.Parallel()
	systems, lives := map[string]*fakeSystem{}, map[string]*Backend{}
	executortest.Suite{
		Backend: func(t testing.TB, dir string) executor.Backend {
			if old := lives[dir]; old != nil {
				old.Close()
			} else {
				systems[dir] = newFake()
				systems[dir].queue = 20 * time.Millisecond
				t.Cleanup(func() { lives[dir].Close() })
			}
			lives[dir] = open(t, systems[dir], dir+"/work", quick)
			return lives[dir]
		},
		Program:  fakeProgram,
		Outlives: true,
	}.Run(t)
}

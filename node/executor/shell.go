package executor

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"starling/api/shell"
)

// programTimeout is how long a shell waits for the program: the node calls a job running a moment
// before its program is, and a task has pauses between its steps.
const programTimeout = 30 * time.Second

// shells are the commands that an attempt's owner runs beside its program.
type shells struct {
	known  []string // the ids in the node's last answer; only the reporting goroutine uses it
	served sync.WaitGroup

	mu      sync.Mutex
	runner  shell.Runner  // nil while no program runs
	offered chan struct{} // closed when runner is set; nil if nobody waits for that
}

// OfferShell lets the owner of a job run commands in it until withdraw is called. work is the
// context of Backend.Run. A backend that calls it registers despatch.Registration.Shells.
func OfferShell(work context.Context, run shell.Runner) (withdraw func()) {
	a, ok := work.Value(attemptKey{}).(*attempt)
	if !ok {
		return func() {}
	}
	a.shells.set(run)
	return func() { a.shells.set(nil) }
}

func (s *shells) set(run shell.Runner) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.runner = run; run != nil && s.offered != nil {
		close(s.offered)
		s.offered = nil
	}
}

// current returns the runner, or a channel that is closed when there is one.
func (s *shells) current() (shell.Runner, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.runner == nil && s.offered == nil {
		s.offered = make(chan struct{})
	}
	return s.runner, s.offered
}

// run is the shell.Runner of the attempt.
func (s *shells) run(ctx context.Context, c shell.Command) (int, error) {
	timeout := time.NewTimer(programTimeout)
	defer timeout.Stop()
	for {
		run, offered := s.current()
		if run != nil {
			return run(ctx, c)
		}
		select {
		case <-offered:
		case <-timeout.C:
			return 0, errors.New("the job's program isn't running at the moment; try again later")
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
}

// openShells connects to the users who wait for a shell, and serves each until ctx is done. The
// node repeats an id until it has been connected.
func (a *attempt) openShells(ctx context.Context, ids []string) {
	for _, id := range ids {
		if !slices.Contains(a.shells.known, id) {
			a.shells.served.Go(func() { a.serveShell(ctx, id) })
		}
	}
	a.shells.known = ids
}

func (a *attempt) serveShell(ctx context.Context, id string) {
	dialing, cancel := context.WithTimeout(ctx, a.Timing.Answer)
	defer cancel()
	conn, err := a.Client.Shell(dialing, a.despatch.HistoryRef, a.despatch.Fence, id)
	if err != nil {
		a.log.Warn("a shell can't be connected to the node", "error", err)
		return
	}
	shell.Serve(ctx, conn, a.shells.run)
}

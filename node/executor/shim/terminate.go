//go:build linux

package shim

import (
	"context"
	"slices"
	"syscall"
	"time"

	"starling/node/executor/shim/procs"
)

// startPause is how often the shim looks whether the program of a job that is to stop has started.
const startPause = 10 * time.Millisecond

// terminate sends SIGTERM to all of a job's processes together, and returns when all have ended. It kills those that
// are left when the grace is over.
func (s *server) terminate(j *job, grace time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), grace)
	defer cancel()
	programs := func() []int { return s.programs(j) }
	for len(programs()) == 0 { // the sandbox is still being made
		select {
		case <-j.firstEnded:
			return
		case <-ctx.Done():
			s.kill(j)
			return
		case <-time.After(startPause):
		}
	}
	keeper := procs.Freeze(func() []int { return s.keeper(j) })
	procs.Freeze(func() []int { return s.toSignal(j) }).Terminate()
	if !procs.Await(ctx, programs) {
		s.kill(j)
	}
	for _, pid := range keeper {
		_ = syscall.Kill(pid, syscall.SIGCONT)
	}
	select {
	case <-j.firstEnded:
	case <-ctx.Done(): // a container's runtime may hang
		s.kill(j)
	}
}

// kill kills a job's processes, and then its sandbox.
func (s *server) kill(j *job) {
	procs.Kill(func() []int { return s.list(j, func(_, depth int) bool { return depth >= j.Depth }) })
	_ = syscall.Kill(-j.pid, syscall.SIGKILL)
}

// keeper lists the process that would end a job's sandbox, and all in it, as soon as the first program has ended. It
// stays frozen while the job stops.
func (s *server) keeper(j *job) []int {
	at := j.Depth - 1
	if j.InitWaits {
		at--
	}
	return s.list(j, func(pid, depth int) bool { return depth == at && len(procs.Children(pid)) > 0 })
}

// toSignal lists the processes of a job that get SIGTERM.
func (s *server) toSignal(j *job) []int {
	return s.list(j, func(_, depth int) bool {
		return depth == j.Depth || depth > j.Depth && (!j.Forwards || depth >= StrayDepth)
	})
}

// programs lists the processes for which a job that stops waits. An interactive shell ignores SIGTERM, so shells
// that were opened in the job aren't among them.
func (s *server) programs(j *job) []int {
	var shells []int
	j.shellPids.Range(func(pid, _ any) bool {
		procs.Descend(pid.(int), 0, func(pid, _ int) { shells = append(shells, pid) })
		return true
	})
	return s.list(j, func(pid, depth int) bool { return depth >= j.Depth && !slices.Contains(shells, pid) })
}

// list lists some of a job's processes, parents first.
func (s *server) list(j *job, wanted func(pid, depth int) bool) (pids []int) {
	s.visit(j, func(pid, depth int) {
		if wanted(pid, depth) {
			pids = append(pids, pid)
		}
	})
	return pids
}

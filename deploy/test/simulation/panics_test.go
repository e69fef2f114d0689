package simulation

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"

	"starling/api/ivoa"
	"starling/cmd/starling/daemon"
	"starling/federation/identity"
	"starling/node/store"
	workers "starling/node/worker"
)

var errPlanted = errors.New("a planted bug")

// A bug makes every node panic for the jobs of one name, and for their runs.
type bug struct {
	name string
	trigger
	// onExit is told that a node has exited, and returns what is to be done when it is back. It may be nil.
	onExit func(*site) (back func())
	known  sync.Map // the newest version of each such job, by its id
}

// A trigger says when a bug strikes: in the background work for a job, or in the transaction that changes it. was is nil when
// a job is new or restored.
type trigger struct {
	inWork        func(s *store.Session) bool
	inTransaction func(was, is *store.Session) bool
}

func inWorkAt(stages store.Stage) trigger {
	return trigger{inWork: func(s *store.Session) bool { return s.In(stages) }}
}

// onEntering spares a job that is restored in those stages.
func onEntering(stages store.Stage) trigger {
	return trigger{inTransaction: func(was, is *store.Session) bool { return was != nil && !was.In(stages) && is.In(stages) }}
}

// onEveryChangeIn strikes once a job has been in those stages, and so also when it is restored.
func onEveryChangeIn(stages store.Stage, phase ivoa.SessionPhase) trigger {
	return trigger{inTransaction: func(was, is *store.Session) bool {
		return was.In(stages) && was.Phase == phase || was == nil && is.In(stages) && is.Phase == phase
	}}
}

// plant gives all sites a bug, until it is mended.
func (f *federation) plant(name string, when trigger) (mend func()) {
	return f.plantWith(&bug{name: name, trigger: when})
}

func (f *federation) plantWith(b *bug) (mend func()) {
	f.note("FAULT a bug is planted for the jobs called %s", b.name)
	for _, s := range f.sites {
		s.bug.Store(b)
	}
	return func() {
		f.note("FAULT the bug is mended")
		for _, s := range f.sites {
			s.bug.Store(nil)
		}
	}
}

// panics are the site.Faults of one process.
type panics struct {
	site    *site
	process *process
}

func (p panics) InWork(id identity.UUID) {
	b := p.site.bug.Load()
	if b == nil || b.inWork == nil {
		return
	}
	if s, known := b.known.Load(id); known && b.inWork(s.(*store.Session)) {
		panic(errPlanted)
	}
}

func (p panics) InTransaction(was, is *store.Session) {
	b := p.site.bug.Load()
	if b == nil || !strings.HasPrefix(is.Name, b.name) || p.process.killed.Load() {
		return
	}
	if b.inTransaction != nil && b.inTransaction(was, is) {
		panic(errPlanted)
	}
	b.known.Store(is.ID, is)
}

func (p panics) Recovered(recovered *workers.Panic) {
	if recovered.Value != errPlanted && !p.process.exited.Load() {
		p.site.f.t.Errorf("VIOLATION: %s has panicked: %v", p.site.name, recovered)
	}
}

// Exit disconnects the process. It goes on with a state that is changed by half, so its further panics mean nothing.
func (p panics) Exit(reason any, stack []byte) {
	if p.process.exited.Swap(true) {
		return
	}
	if reason != errPlanted {
		p.site.f.t.Errorf("VIOLATION: a transaction of %s has panicked: %v\n%s", p.site.name, reason, stack)
	}
	p.site.f.note("FAULT %s exits, since a transaction has panicked", p.site.name)
	p.site.exits.Add(1)
	p.process.killed.Store(true)
	p.process.host.Kill()
	if b := p.site.bug.Load(); b != nil && b.onExit != nil {
		p.process.back.Store(new(b.onExit(p.site)))
	}
}

// failAfterExit has a disk refuse the commits of a process that has exited.
func failAfterExit(disk daemon.Disk, exited *atomic.Bool) daemon.Disk {
	commit := disk.Commit
	disk.Commit = func(tx *bbolt.Tx) error {
		if exited.Load() {
			return errors.Join(errors.New("the process has exited"), tx.Rollback())
		}
		return commit(tx)
	}
	return disk
}

// maxExits is how often an array may end a site's process: three times for one run, and twice for all others together.
const maxExits = 5

// supervise restarts the nodes that exit, as systemd does, until a condition holds and none has exited for a while.
func (f *federation) supervise(what string, holds func() bool) {
	f.t.Helper()
	const calm = 15 * time.Second
	lastExit, exitsBefore := time.Now(), map[*site]int64{}
	for _, s := range f.sites {
		exitsBefore[s] = s.exits.Load()
		if s.hasExited() {
			exitsBefore[s]--
		}
	}
	f.eventually(what, func() bool {
		for _, s := range f.sites {
			for s.hasExited() {
				if s.exits.Load()-exitsBefore[s] > maxExits {
					f.t.Fatalf("VIOLATION: %s has exited more than %d times", s.name, maxExits)
				}
				exited := s.node
				s.kill()
				s.start()
				if back := exited.back.Load(); back != nil {
					(*back)()
				}
				lastExit = time.Now()
			}
		}
		return time.Since(lastExit) > calm && holds() && !f.anyHasExited()
	})
}

func (s *site) hasExited() bool { return s.node != nil && s.node.exited.Load() }

func (f *federation) anyHasExited() bool {
	return slices.ContainsFunc(f.sites, (*site).hasExited)
}

// fate returns "quarantined" for a job whose wait would say so, and otherwise its phase.
func (s *site) fate(u user, id string) string {
	var job struct{ Phase, Blocked string }
	_ = s.get(u, "/sessions/"+id, &job)
	if job.Blocked != "" {
		return "quarantined"
	}
	return job.Phase
}

// awaitFate supervises the nodes until a job is quarantined or has ended, and says which.
func (s *site) awaitFate(u user, id string) (fate string) {
	s.f.t.Helper()
	s.f.supervise("job "+id+" to be quarantined or to end", func() bool {
		fate = s.fate(u, id)
		return fate == "quarantined" || ended(fate)
	})
	return fate
}

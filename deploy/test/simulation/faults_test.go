package simulation

import (
	"context"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"starling/cmd/starling/daemon"
	"starling/consensus"
	"starling/node/config"
)

// faults is what is wrong with a site.
type faults struct {
	paused, outboxHeld, diskFull atomic.Bool
	sharedStalls                 atomic.Bool
	diskLow                      atomic.Bool  // the node finds no free space, but its commits succeed
	diskSize                     atomic.Int64 // bytes that results may take of it; 0: plenty
	skew                         atomic.Int64 // nanoseconds
	broken                       sync.Map     // the names of executors that fail every attempt
	unmounted                    sync.Map     // the names of executors at which every program fails at once
	batch                        batchSystem
	walltime                     time.Duration // the most that its executors give; 0: no limit
	refusesTime                  atomic.Bool   // its batch system gives no job more time than givenSeconds
	givenSeconds                 atomic.Int64
	foreign                      atomic.Bool // its executors have no probe, and a failure code of their own
	bug                          atomic.Pointer[bug]
	exits                        atomic.Int64 // by panics in transactions
}

// kill is kill -9 of the node. Its programs and the other executor go on.
func (s *site) kill() {
	if s.node == nil {
		return
	}
	s.copyData(s.remains())
	s.f.note("FAULT %s is killed", s.name)
	s.abandonNode()
	s.resume()
}

// copyData copies the data directory at one instant: every other goroutine waits, and the clock stands still.
func (s *site) copyData(to string) {
	synctest.Wait()
	require.NoError(s.f.t, copyTree(s.config.Data, to, map[uint64]string{}))
}

// powerOff ends the node, the executors and their programs. The disks stay.
func (s *site) powerOff() {
	s.kill()
	s.f.note("FAULT %s loses its power", s.name)
	s.stopWorker()
	s.f.losePrograms(s.name)
}

// loseDisk powers the site off, and deletes all of its data.
func (s *site) loseDisk() {
	s.powerOff()
	s.f.note("FAULT %s loses its disks", s.name)
	s.awaitStopped()
	require.NoError(s.f.t, os.RemoveAll(filepath.Dir(s.config.Data)))
}

// backup returns the directory of a new backup of a running node.
func (s *site) backup() string {
	dir, err := os.MkdirTemp(s.f.dir, "backup")
	require.NoError(s.f.t, err)
	snapshot, backup := filepath.Join(dir, "snapshot"), filepath.Join(dir, "backup")
	s.copyData(snapshot)
	s.f.note("%s is backed up", s.name)
	_, err = daemon.MakeBackup(context.Background(), snapshot, backup, false)
	require.NoError(s.f.t, err)
	require.NoError(s.f.t, os.RemoveAll(snapshot))
	return backup
}

// restore starts a site that has lost its disk from a backup.
func (s *site) restore(backup string) {
	s.f.note("%s is restored", s.name)
	_, err := daemon.Restore(context.Background(), backup, s.config.Data, false)
	require.NoError(s.f.t, err)
	if _, lost := os.Stat(s.config.Shared.Directory); s.config.Shared.Directory != "" && lost != nil { // as the node tells its operator
		require.NoError(s.f.t, os.RemoveAll(filepath.Join(s.config.Data, "shared.marker")))
	}
	s.start()
}

// pause holds all traffic of the node, with users and executors too, until resume. Unlike after SIGSTOP, its timers go on.
func (s *site) pause() {
	s.f.note("FAULT %s is paused", s.name)
	s.paused.Store(true)
	s.f.network.Pause(s.addr)
}

func (s *site) resume() {
	if s.paused.Swap(false) {
		s.f.note("%s resumes", s.name)
		s.f.network.Resume(s.addr)
	}
}

// pausable sends no request while its process is paused. It connects the built-in executor to its node, and the node to its issuer.
type pausable struct {
	site *site
	node *process
	next http.RoundTripper
}

func (p pausable) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := waitWhile(r.Context(), &p.site.paused); err != nil || p.node.killed.Load() {
		if r.Body != nil {
			r.Body.Close()
		}
		return nil, net.ErrClosed
	}
	response, err := p.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if err := waitWhile(r.Context(), &p.site.paused); err != nil {
		response.Body.Close()
		return nil, err
	}
	return response, nil
}

func waitWhile(ctx context.Context, fault *atomic.Bool) error {
	for ; fault.Load(); time.Sleep(100 * time.Millisecond) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

// holdOutbox keeps the node's commands from the leader, while it still follows the log. It doesn't affect the leader.
func (s *site) holdOutbox(held bool) {
	s.f.note("FAULT the outbox of %s is held: %t", s.name, held)
	s.outboxHeld.Store(held)
}

type lateOutbox struct {
	site *site
	next consensus.Forwarder
}

func (l lateOutbox) Forward(ctx context.Context, node string, request []byte) ([]byte, error) {
	const askTerm = 6 // a leader asks that for every node's strong reads
	if request[0] != askTerm {
		if err := waitWhile(ctx, &l.site.outboxHeld); err != nil {
			return nil, err
		}
	}
	return l.next.Forward(ctx, node, request)
}

// fillDisk has the node find no free space, and the commits of its session store fail.
func (s *site) fillDisk(full bool) {
	s.f.note("FAULT the disk of %s is full: %t", s.name, full)
	s.diskFull.Store(full)
}

func (s *site) disk() daemon.Disk {
	return daemon.Disk{
		ReadMarker: s.readMarker,
		Free: func(string) (uint64, error) {
			if s.diskFull.Load() || s.diskLow.Load() {
				return 0, nil
			}
			if size := s.diskSize.Load(); size > 0 {
				return config.DiskReserve(s.config.Data) + uint64(max(size-s.resultBytes(), 0)), nil
			}
			return 1 << 40, nil
		},
		Commit: func(tx *bbolt.Tx) error {
			if s.diskFull.Load() {
				_ = tx.Rollback()
				return syscall.ENOSPC
			}
			return tx.Commit()
		},
	}
}

// setClock sets the node's wall clock ahead or back. The broker reads that only when it starts.
func (s *site) setClock(skew time.Duration) {
	s.f.note("FAULT the clock of %s is off by %s", s.name, skew)
	s.skew.Store(int64(skew))
}

func (s *site) now() time.Time { return time.Now().Add(time.Duration(s.skew.Load())) }

// breakExecutors has executors fail every attempt, and mends all others.
func (s *site) breakExecutors(names ...string) {
	s.f.note("FAULT broken executors at %s: %v", s.name, names)
	s.broken.Clear()
	for _, name := range names {
		s.broken.Store(name, true)
	}
}

// unmount has every program fail at once at some executors, and mends all others.
func (s *site) unmount(names ...string) {
	s.f.note("FAULT executors without their mount at %s: %v", s.name, names)
	s.unmounted.Clear()
	for _, name := range names {
		s.unmounted.Store(name, true)
	}
}

// isolate cuts some sites off from all others. Their users and executors still reach them.
func (f *federation) isolate(sites ...*site) {
	for _, s := range sites {
		f.note("FAULT %s is cut off", s.name)
		for _, other := range f.others(sites...) {
			f.network.Cut(s.addr, other.addr)
			f.network.Cut(other.addr, s.addr)
		}
	}
}

// cut keeps one node from calling another.
func (f *federation) cut(from, to *site) {
	f.note("FAULT %s can't reach %s", from.name, to.name)
	f.network.Cut(from.addr, to.addr)
}

// delay slows the links of a site.
func (f *federation) delay(s *site, d time.Duration) {
	f.note("FAULT the links of %s take %s", s.name, d)
	for _, other := range f.others(s) {
		f.network.Delay(s.addr, other.addr, d)
		f.network.Delay(other.addr, s.addr, d)
	}
}

// mendLinks ends all cuts and delays.
func (f *federation) mendLinks() {
	f.note("all links work")
	for _, s := range f.sites {
		for _, other := range f.others(s) {
			f.network.Mend(s.addr, other.addr)
			f.network.Delay(s.addr, other.addr, f.latency)
		}
	}
}

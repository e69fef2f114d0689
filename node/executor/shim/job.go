//go:build linux

package shim

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// job is a Job that runs.
type job struct {
	*Job
	began time.Time
	pid   int // of its first process, which leads its session and group; 0 until it is born
	ended chan struct{}
	// firstEnded is closed when the first process has ended.
	firstEnded chan struct{}
	gate       *os.File  // on which its sandbox waits; nil without a Serial
	info       *os.File  // on which bubblewrap names its init; nil unless that gets its own session
	streams    []*Stream // its standard output and error
	cores      coreLimit
	tmpfs      tmpfsUsage
	// reaped is the CPU time, in nanoseconds, of its processes that the shim has waited for.
	reaped atomic.Int64
	// shells wait for the processes that serve the job's shells.
	shells    sync.WaitGroup
	shellPids sync.Map // of those processes
	// shellCPU is the CPU time, in nanoseconds, of those that have ended.
	shellCPU atomic.Int64
	// continued gets the SIGCONT of a shim in the foreground.
	continued chan os.Signal
	// lifeline leads to the guard of its sandbox; nil without a guard.
	lifeline io.WriteCloser

	mu        sync.Mutex
	reason    string      // why it is being stopped; empty while it isn't
	late      *time.Timer // ends it when its walltime is over; nil unless it runs
	checkDue  time.Time   // when that timer should fire
	suspended time.Duration
	finished  time.Time // when its last process had ended
	// terminated is closed when all processes of a job that is being stopped have ended, or were killed; nil while
	// it isn't being stopped.
	terminated chan struct{}
}

// start runs a job in the background. A job that runs already is left alone.
func (s *server) start(spec *Job) {
	if j := s.add(spec); j != nil {
		go s.run(j)
	}
}

// add makes a job known; nil if it is already.
func (s *server) add(spec *Job) *job {
	j := &job{Job: spec, began: time.Now(), ended: make(chan struct{}), firstEnded: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, known := s.jobs[spec.Dir]; known {
		return nil
	}
	if !s.closing {
		s.jobs[spec.Dir] = j
	}
	return j
}

// run sees a job from its birth to its exit.json.
func (s *server) run(j *job) *Exit {
	exit := &Exit{Start: j.began.UTC(), Sandboxed: j.Depth > 0}
	reserved := reserveExit(j.Dir)
	if err := s.perform(j, exit); err != nil {
		exit.Error = err.Error()
		exit.Code = CodeNotExecutable
		if errors.Is(err, fs.ErrNotExist) {
			exit.Code = CodeNotFound
		}
	}
	for _, stream := range j.streams {
		if err := stream.Close(); err != nil {
			exit.Unsaved = err.Error()
		}
	}
	close(j.ended)
	exit.End = exit.Start.Add(cmp.Or(j.finished, time.Now()).Sub(j.began))
	exit.Start = exit.Start.Add(j.suspended) // the time between the two is charged
	if s.foreground && (exit.byOrder() || j.wasContinued()) {
		j.awaitReason()
	}
	exit.Reason = j.whyStopped()
	if exit.Reason == "" && exit.Code != 0 && s.unfit != nil {
		if err := s.unfit(); err != nil {
			exit.Reason, exit.Error = ReasonUnfit, err.Error()
		}
	}
	if s.cleanUp != nil {
		s.cleanUp()
	}
	s.record(j, exit, reserved)
	s.announce(j, exit)
	return exit
}

// record writes a job's exit. In a batch system nothing else tells it, so the shim tries until that system ends the job.
// The reserved file, which may be nil, still leads into a file system that was unmounted, as the program's own files did.
func (s *server) record(j *job, exit *Exit, reserved *os.File) {
	err := exit.Record(j.Dir)
	if err == nil {
		_ = reserved.Close()
		return
	}
	if exit.writeAndClose(reserved) == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "shim: exit status:", err)
	for err != nil && s.foreground && j.whyStopped() != ReasonStopped && !errors.Is(err, fs.ErrPermission) {
		time.Sleep(time.Second)
		err = exit.Record(j.Dir)
	}
}

// perform has a job's program run, and returns why it couldn't be started.
func (s *server) perform(j *job, exit *Exit) error {
	defer s.releaseCores(j)
	defer func() { _ = j.info.Close() }() // it may be nil
	if err := s.bear(j); err != nil {
		return err
	}
	s.watch(j, exit)
	return nil
}

// watch waits for a job's first process and then kills all others. If the job is being stopped, they have their
// grace first.
func (s *server) watch(j *job, exit *Exit) {
	if j.lifeline != nil {
		fmt.Fprintln(j.lifeline, j.pid)
	}
	stopClock := s.limit(j)
	init := j.readInit()
	if j.lifeline != nil && init != 0 {
		fmt.Fprintln(j.lifeline, init)
	}
	j.limitSandbox()
	j.movePIDs()
	j.makeSessionNice(init)
	done := make(chan struct{})
	var enforcing sync.WaitGroup
	enforcing.Go(func() { s.enforce(j, done) })
	var measured *gauge
	enforcing.Go(func() { measured = s.measure(j, done) })
	defer func() {
		stopClock() // first, since the gauge may hang in the file system
		close(done)
		enforcing.Wait()
		exit.Usage = measured.total(exit, j.finished.Sub(j.began)-j.suspended)
	}()
	refuseShells := s.acceptShells(j)
	defer refuseShells()
	if err := j.awaitFirst(exit); err != nil {
		fmt.Fprintln(os.Stderr, "shim: wait:", err)
		return
	}
	refuseShells()
	if s.foreground && j.firstDiedOfSIGTERM() {
		j.awaitReason()
	}
	j.mu.Lock()
	terminated := j.terminated
	j.mu.Unlock()
	if terminated != nil {
		<-terminated
	}
	syscall.Kill(-j.pid, syscall.SIGKILL)
	for {
		pid, status, err := waitGroup(j.pid, exit)
		if err != nil {
			break
		}
		if pid == j.pid {
			exit.setStatus(status)
		}
	}
	endInit(init, exit)
	s.clearStrays(j, exit)
	j.shells.Wait()
	exit.UserSeconds += time.Duration(j.shellCPU.Load()).Seconds()
	s.mu.Lock()
	delete(s.mains, j.pid)
	s.mu.Unlock()
}

// awaitFirst reaps a job's process group until the first process has ended. That stays a zombie, so that no other
// process gets the id of the job's group and session while the rest of the job has its grace.
func (j *job) awaitFirst(exit *Exit) error {
	defer close(j.firstEnded)
	for {
		var info childInfo
		err := unix.Waitid(unix.P_PGID, j.pid, (*unix.Siginfo)(unsafe.Pointer(&info)), unix.WEXITED|unix.WNOWAIT, nil)
		if err == unix.EINTR {
			continue
		}
		if err != nil || int(info.pid) == j.pid {
			return err
		}
		_, _, _ = wait(int(info.pid), syscall.WNOHANG, exit)
		j.reaped.Store(int64(exit.cpu()))
	}
}

// childInfo is unix.Siginfo with the pid that waitid reports.
type childInfo struct {
	_   [3]int32
	_   [0]uintptr // the union is aligned as a pointer is
	pid int32
	_   [unsafe.Sizeof(unix.Siginfo{})]byte
}

// stop ends a job on its executor's order.
func (s *server) stop(dir string, grace *float64) {
	s.mu.Lock()
	j := s.jobs[dir]
	s.mu.Unlock()
	if j == nil {
		return
	}
	if grace == nil {
		grace = &j.GraceSeconds
	}
	go s.end(j, ReasonStopped, *grace)
}

// stopAll ends every job and waits for their exit files.
func (s *server) stopAll() {
	s.mu.Lock()
	s.closing = true
	running := make([]*job, 0, len(s.jobs))
	for _, j := range s.jobs {
		running = append(running, j)
	}
	s.mu.Unlock()
	for _, j := range running {
		go s.end(j, ReasonStopped, j.GraceSeconds)
	}
	for _, j := range running {
		<-j.ended
	}
	for s.running() {
		time.Sleep(time.Millisecond)
	}
}

func (s *server) running() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.jobs) > 0
}

// end asks a job to terminate and kills it when its grace is over.
func (s *server) end(j *job, reason string, grace float64) {
	s.endWith(j, reason, func(j *job) { s.terminate(j, seconds(grace)) })
}

// endWith calls terminate, unless the job is being stopped already. The job's end waits for that call.
func (s *server) endWith(j *job, reason string, terminate func(*job)) {
	terminated := make(chan struct{})
	defer close(terminated)
	if !j.stopping(reason, terminated) {
		return
	}
	s.mu.Lock()
	pid := j.pid
	s.mu.Unlock()
	if pid == 0 {
		return // bear sees the reason
	}
	terminate(j)
}

// stopping notes the reason, and reports whether it is the first.
func (j *job) stopping(reason string, terminated chan struct{}) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.reason != "" {
		return false
	}
	j.reason, j.terminated = reason, terminated
	return true
}

func (j *job) whyStopped() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.reason
}

// Record writes exit.json into a job's directory. A shim that dies while it does leaves no
// JSON, and nobody reads the file before the shim has said so or is gone.
func (e *Exit) Record(dir string) error {
	file, err := openExit(dir)
	if err != nil {
		return err
	}
	return e.writeAndClose(file)
}

func (e *Exit) writeAndClose(file *os.File) error {
	text, err := json.Marshal(e)
	if err != nil {
		return errors.Join(err, file.Close())
	}
	_, err = file.Write(text)
	return errors.Join(err, file.Truncate(int64(len(text))), file.Close())
}

// openExit doesn't truncate the file, which would give its reserved space back.
func openExit(dir string) (*os.File, error) {
	return os.OpenFile(filepath.Join(dir, ExitFile), os.O_WRONLY|os.O_CREATE, 0o600)
}

// exitBytes is enough for an exit with its usage.
const exitBytes = 32 << 10

// reserveExit makes an empty exit.json that can be written on a full disk, where the file system allows that.
// It returns nil if the file can't be opened.
func reserveExit(dir string) *os.File {
	file, err := openExit(dir)
	if err == nil {
		_ = unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, exitBytes)
	}
	return file
}

// setStatus notes how the first process ended.
func (e *Exit) setStatus(status syscall.WaitStatus) {
	if status.Signaled() {
		e.Signal = int(status.Signal())
		e.Code = 128 + e.Signal
		return
	}
	e.Code = status.ExitStatus()
}

// waitGroup waits for any child of the group and adds what it used.
func waitGroup(group int, exit *Exit) (int, syscall.WaitStatus, error) {
	return wait(-group, 0, exit)
}

// wait waits for a child, as wait4 names it, and adds what it used.
func wait(which, options int, exit *Exit) (int, syscall.WaitStatus, error) {
	for {
		var status syscall.WaitStatus
		var used syscall.Rusage
		pid, err := syscall.Wait4(which, &status, options, &used)
		if err == syscall.EINTR {
			continue
		}
		if err == nil && pid > 0 && exit != nil {
			exit.add(&used)
		}
		return pid, status, err
	}
}

func (e *Exit) add(used *syscall.Rusage) {
	e.UserSeconds += time.Duration(used.Utime.Nano()).Seconds()
	e.SystemSeconds += time.Duration(used.Stime.Nano()).Seconds()
	e.MaxRSS = max(e.MaxRSS, used.Maxrss<<10) // Linux counts KiB
}

// longest is what a timer is set to at most, in seconds: a hundred years.
const longest = 100 * 365.25 * 86400

func seconds(n float64) time.Duration { return time.Duration(min(n, longest) * float64(time.Second)) }

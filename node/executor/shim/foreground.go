//go:build linux

package shim

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"starling/node/data/shared"
	"starling/node/executor/shim/procs"
)

// RequestFile is where a shim in the foreground finds a Request, in its job's directory, when
// it gets RequestSignal: its executor is on another machine.
const (
	RequestFile   = "request.json"
	RequestSignal = syscall.SIGWINCH // which does nothing to a process that isn't ready for it
)

// OwnJob stands for the directory in such a request.
const OwnJob = "."

// Run runs one job and returns when it has ended. The job is stopped when this process gets
// SIGTERM. If the program fails, unfit says whether that was the machine's fault. cleanUp runs before the exit is
// recorded, since the executor then ends this process.
func Run(spec *Job, unfit func() error, cleanUp func()) (*Exit, error) {
	server, err := become()
	if err != nil {
		return nil, err
	}
	server.foreground, server.unfit, server.cleanUp = true, unfit, cleanUp
	j := server.add(spec)
	if spec.InitWaits {
		j.lifeline, err = j.guard()
		if err != nil {
			return nil, fmt.Errorf("start the sandbox's guard: %w", err)
		}
		defer j.lifeline.Close()
	}
	server.inherited = procs.Children(os.Getpid())
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, RequestSignal, syscall.SIGCONT) // a suspended job can't be signalled
	j.continued = make(chan os.Signal, 1)
	signal.Notify(j.continued, syscall.SIGCONT)
	// SIGTERM isn't handled in the loop below, which may hang in the file system.
	signalled, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	context.AfterFunc(signalled, func() { server.endWith(j, ReasonStopped, server.terminateOnce) })
	ignoreOthers()
	ended := make(chan *Exit, 1)
	go func() { ended <- server.run(j) }()
	server.obeyFile(spec.Dir) // it may be older than this process
	for {
		select {
		case exit := <-ended:
			return exit, nil
		case <-signals:
			server.obeyFile(spec.Dir)
		}
	}
}

// obeyFile does what the executor asks for in a job's directory. There is one job, and no
// other is started.
func (s *server) obeyFile(dir string) {
	var r Request
	shared.Refresh(dir, "")
	text, err := os.ReadFile(filepath.Join(dir, RequestFile))
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "shim: request:", err)
		return
	}
	r.Start = nil
	if r.Stop != "" { // the executor may know the job's directory by another path
		r.Stop = dir
	}
	if r.Lengthen != "" {
		r.Lengthen = dir
	}
	s.obey(r)
}

// byOrder reports whether the program was ended by a signal with which others end programs.
func (e *Exit) byOrder() bool {
	return e.Code == 128+int(syscall.SIGTERM) || e.Code == 128+int(syscall.SIGKILL)
}

// awaitReason gives the signal that has ended the program time to reach this process: batch
// systems send it to all of a job's.
func (j *job) awaitReason() {
	for began := time.Now(); j.whyStopped() == "" && time.Since(began) < signalSpread; {
		time.Sleep(signalSpread / 100)
	}
}

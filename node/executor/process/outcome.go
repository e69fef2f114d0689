//go:build linux

package process

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/container/rootless"
	"starling/node/executor/shim"
	"starling/node/executor/work"
)

// fullFile tells a restarted executor that the program was stopped for its storage.
const fullFile = "full.json"

// outcome judges how the program ended; nil if well.
func (j *job) outcome(ctx context.Context) *despatch.Completion {
	if j.exit == nil {
		return work.Failure(executor.CodeLost, true, errors.New("the program and its supervisor are gone; the exit status is unknown"))
	}
	if j.exit.Reason == shim.ReasonStopped {
		var why string
		if j.Dir.Read(fullFile, &why) == nil {
			j.full = errors.New(why)
		}
		if j.full != nil {
			return work.Failure(executor.CodeSpace, false, j.full)
		}
		cause := context.Cause(ctx)
		if cause == nil {
			cause = errors.New("the machine's administrator has stopped the program")
		}
		done := executor.Stopped(cause)
		return &done
	}
	j.exit.Sandboxed = j.Sandboxed() // a shim of an earlier version doesn't say it
	return Judge(j.Attempt, j.exit)
}

// Judge says why a program failed that nobody has stopped; nil: it ended well.
func Judge(a *work.Attempt, exit *shim.Exit) *despatch.Completion {
	switch {
	case exit.Reason == shim.ReasonWalltime:
		return work.Failure(executor.CodeWalltime, false, fmt.Errorf("stopped at its time limit of %v s", a.State.Walltime()))
	case exit.Reason == shim.ReasonMemory:
		return a.OutOfMemory()
	case exit.Reason == shim.ReasonUnfit:
		return work.Failure(executor.CodeInternal, true, errors.New(exit.Error))
	case exit.Error != "":
		return work.Failure(exit.Code, false, fmt.Errorf("the program can't be started: %s", exit.Error))
	case exit.Code == 0:
		return nil
	}
	return misfortune(a, exit)
}

// misfortune explains an exit status or a signal.
func misfortune(a *work.Attempt, exit *shim.Exit) *despatch.Completion {
	line := a.LastLine()
	if exit.Sandboxed && exit.Code == 1 && strings.HasPrefix(line, "bwrap: execvp ") {
		code := shim.CodeNotFound
		if strings.HasSuffix(line, "Permission denied") {
			code = shim.CodeNotExecutable
		}
		exit.Code = code
		return work.Failure(code, false, fmt.Errorf("the program can't be started: %s", strings.TrimPrefix(line, "bwrap: execvp ")))
	}
	if strings.Contains(line, "device /dev/fuse not found") {
		return work.Failure(exit.Code, false, errors.New("the job has no /dev/fuse, which Apptainer needs to mount a SIF file: "+
			"use an unpacked image, or ask the site's operator to provide the device (executor.process.fuse)"))
	}
	if why, code := rootless.NotStarted(exit.Code, line); why != "" {
		exit.Code = code
		return work.Failure(code, false, fmt.Errorf("the program can't be started: %s", why))
	}
	if strings.Contains(line, "No space left on device") { // /dev/shm or Apptainer's overlay would be as small the next time
		return work.Failure(executor.CodeSpace, a.DiskLacksRoom(), errors.New(line))
	}
	// A sandbox passes a signal on as a shell does.
	if signal := syscall.Signal(exit.Code - 128); signal > 0 && signal <= 31 && (exit.Signal > 0 || exit.Sandboxed) {
		if signal == syscall.SIGXFSZ {
			return work.Failure(executor.CodeSpace, false, errors.New("a file would have exceeded the file size limit (ulimit -f) that the program or the machine has set"))
		}
		return work.Failure(exit.Code, false, fmt.Errorf("ended by %s (%v)", unix.SignalName(signal), signal))
	}
	if line == "" {
		line = fmt.Sprintf("exit status %d", exit.Code)
	}
	return work.Failure(exit.Code, false, errors.New(line))
}

// ended notes how the program ended, for the completion.
func (j *job) ended() {
	if j.exit != nil {
		j.Ended = Ended(j.exit)
	}
}

// Ended is what an exit says of a program, for the completion.
func Ended(exit *shim.Exit) *work.Ended {
	cpu := time.Duration((exit.UserSeconds + exit.SystemSeconds) * float64(time.Second))
	ended := &work.Ended{Start: exit.Start, End: exit.End, CPU: &cpu, MaxRSS: exit.MaxRSS, Usage: exit.Usage}
	ended.Unsaved = exit.Unsaved
	if exit.Reason == "" || exit.Reason == shim.ReasonMemory {
		code := exit.Code
		ended.ExitCode = &code
	}
	return ended
}

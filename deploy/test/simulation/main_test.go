package simulation

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"starling/consensus/consensustest"
)

// The variables of the environment.
const (
	workVariable     = "SIMULATION_WORK"     // the directory in which tests run; the supervisor sets it
	evidenceVariable = "SIMULATION_EVIDENCE" // where evidence is kept; the default is the directory for temporary files
	keepVariable     = "SIMULATION_KEEP"     // keeps the evidence of tests that pass, too
)

// TestMain runs the tests in a child process, and then keeps and reports the evidence that they have left. The tests can't
// do that themselves: a panic in a node's goroutine ends their process at once, and a test can't read its own failures.
func TestMain(m *testing.M) {
	if os.Getenv(workVariable) != "" {
		os.Exit(m.Run())
	}
	status, err := supervise()
	if err != nil {
		fmt.Fprintln(os.Stderr, "simulation:", err)
		status = max(status, 1)
	}
	os.Exit(status)
}

func supervise() (status int, err error) {
	work, err := os.MkdirTemp(consensustest.TempRoot(), "starling-simulation-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	program, err := os.Executable()
	if err != nil {
		return 0, err
	}
	var output strings.Builder
	tests := exec.Command(program, os.Args[1:]...)
	tests.Env = append(os.Environ(), workVariable+"="+work)
	tests.Stdout = io.MultiWriter(os.Stdout, &output)
	tests.Stderr = tests.Stdout
	interrupted, err := runWithSignals(tests)
	if tests.ProcessState == nil {
		return 0, err
	}
	status = tests.ProcessState.ExitCode()
	if status < 0 { // it was killed
		fmt.Fprintln(tests.Stdout, "fatal error:", err)
		status = 1
	}
	return status, keepEvidence(work, splitOutput(output.String()), interrupted)
}

// runWithSignals runs a command, and passes on the signals that would end this process.
func runWithSignals(command *exec.Cmd) (interrupted bool, err error) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	defer signal.Stop(signals)
	if err := command.Start(); err != nil {
		return false, err
	}
	ended := make(chan error)
	go func() { ended <- command.Wait() }()
	for {
		select {
		case s := <-signals:
			interrupted = interrupted || s != syscall.SIGQUIT // which asks for the stacks
			_ = command.Process.Signal(s)                     // it may have ended
		case err := <-ended:
			return interrupted, err
		}
	}
}

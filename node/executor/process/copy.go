//go:build linux

package process

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"starling/node/executor/installer"
	"starling/node/executor/shim"
	"starling/node/executor/work"
)

// runInCopy runs the program as its user.
func (e *errand) runInCopy(attempt *work.Attempt, command []string) (*shim.Exit, error) {
	syscall.Umask(0o022) // the program's own, for the directories that are made for it
	if err := attempt.EnterCopy(*e.Caches); err != nil {
		return nil, err
	}
	exit, err := e.runAttempt(attempt, command)
	if err != nil || e.Seat != nil && e.Seat.Rank > 0 {
		return exit, err
	}
	if err := attempt.LeaveCopy(exit.Code == 0 && exit.Reason == ""); err != nil {
		exit.Code = installer.StatusRefused
		return exit, errors.Join(appendLine(attempt.Dir.Join(work.StderrFile), err.Error()), exit.Record(string(attempt.Dir)))
	}
	return exit, nil
}

func appendLine(name, line string) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, line)
	return errors.Join(err, file.Close())
}

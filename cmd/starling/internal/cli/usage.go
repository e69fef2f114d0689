package cli

import (
	"errors"
	"fmt"
	"strings"

	"starling/cmd/starling/internal/guess"

	"github.com/spf13/cobra"
)

// ErrSaid ends a command with exit status 1 when all has been said already: a
// NO with its messages, a session that failed.
var ErrSaid = errors.New("said already")

// Ended is the exit status of a program that this one stands for: it is this one's too.
type Ended int

// Error implements error.
func (e Ended) Error() string { return fmt.Sprintf("exit status %d", int(e)) }

// FailureStatus is the annotation of a command that has an exit status of its own where it
// fails itself.
const FailureStatus = "failure-status"

// usageError is a mistake in the command line that only a command itself finds.
type usageError struct{ reason string }

func (e *usageError) Error() string { return e.reason }

// Usage returns the error of a command line that makes no sense: exit status 2.
func Usage(format string, args ...any) error { return &usageError{fmt.Sprintf(format, args...)} }

// Begin marks that the command line is understood and the work begins. Cobra
// would check the flags a moment later.
func (a *App) Begin(cmd *cobra.Command, args []string) error {
	if err := errors.Join(cmd.ValidateRequiredFlags(), CheckFlagGroups(cmd), a.checkFormat(cmd)); err != nil {
		return err
	}
	a.began, a.command = true, cmd.Name()
	a.Line = guess.LineOf(cmd, a.Args, len(args))
	a.warnOfUnusedFlags(cmd)
	return nil
}

// Misused reports whether an error is a mistake in the command line: one that a command
// says is, or any from before a command began its work.
func (a *App) Misused(err error) bool {
	var usage *usageError
	return !a.began || errors.As(err, &usage)
}

// HasBegun is false as long as a command line has only been parsed.
func (a *App) HasBegun() bool { return a.began }

// CheckFlagGroups is cobra's check, with plain words for flags that exclude each other.
func CheckFlagGroups(cmd *cobra.Command) error {
	err := cmd.ValidateFlagGroups()
	if err == nil {
		return nil
	}
	if _, given, exclusive := strings.Cut(err.Error(), "none of the others can be; ["); exclusive {
		given, _, _ = strings.Cut(given, "]")
		return errors.New("--" + strings.ReplaceAll(given, " ", " and --") + " can't be used together")
	}
	return err
}

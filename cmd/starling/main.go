// Command starling is a federated execution broker and all that people need to
// use one: the node itself (starling serve), and a client for astronomers,
// operators and programs.
//
// One file is one command: in sessions those of astronomers, in record those for the
// history and the ledger, in nodes those of operators, in credentials those for logins and
// keys. Package commands lists them all, and says what their end means to a shell. They share
// internal/cli. Package daemon makes a node of a configuration.
//
// `go build` makes the whole program (whole.go). Most commands only send a request or two, so the
// packages and `make install` put a small client in front of it (-tags client, client.go). That
// starts in a fifth of the time, and runs the whole program for all other commands.
package main

import (
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"starling/cmd/starling/commands"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/sessions"
)

// run runs the command line of this process, and ends it.
func run(a *cli.App, newRoot func() *cobra.Command) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// A second Ctrl-C ends the program at once. What comes within a second is the first one again: timeout(1)
	// signals a program and then its group, and that must not keep it from cancelling its session.
	context.AfterFunc(ctx, func() { time.AfterFunc(time.Second, stop) })
	os.Exit(commands.Execute(ctx, a, newRoot, arguments(os.Args)))
}

// arguments are those of a command line. A program called cwl-runner or sbatch is that command.
func arguments(line []string) []string {
	if name := filepath.Base(line[0]); name == sessions.CWLRunner || name == sessions.Sbatch {
		return append([]string{name}, line[1:]...)
	}
	return line[1:]
}

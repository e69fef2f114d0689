package sessions

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"starling/api/ivoa"
	"starling/api/shell"
	"starling/cmd/starling/internal/asking"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/client"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/request"
)

// An interactive exec is an ordinary job and two shells in it. The job's program only waits, for an
// exit status on a named pipe. The first shell holds that pipe open, and the second is the user's
// command. When the command has ended, we write its status to the pipe. If we die instead, the first
// shell is hung up, the pipe closes, and the job ends all the same.
const (
	makePipe = `p=/dev/shm/starling-$STARLING_SESSION; mkfifo -m 600 "$p" 2>/dev/null; `
	// waitScript gives up after two minutes if nobody connects.
	waitScript = makePipe + `(sleep 120; echo 125 >"$p") & exec 3<"$p"; kill $!; rm "$p"; read status <&3; exit "${status:-129}"`
	holdScript = makePipe + `exec cat >"$p"`
)

// waiter goes before the user's command in the job's request. It doesn't run that command.
func waiter() []string { return []string{"sh", "-c", waitScript, "interactive"} }

// wantsTerminal reports whether exec runs a command interactively: because of --tty, or because the
// user has started a shell or an interpreter at a terminal, with nothing for it to run.
func wantsTerminal(a *cli.App, cmd *cobra.Command, wish request.Wish, command []string) (bool, error) {
	_, atTerminal := terminalOf(a)
	possible := !cmd.Flags().Changed("file") && !wish.MPI && !wish.Dask
	if !cmd.Flags().Changed("tty") {
		return atTerminal && possible && isPrompt(command), nil
	}
	wanted, _ := cmd.Flags().GetBool("tty")
	switch {
	case wanted && !atTerminal:
		return false, cli.Usage("--tty needs a terminal as standard input and output")
	case wanted && !possible:
		return false, cli.Usage("--tty can't be combined with -f, --mpi or --dask")
	}
	return wanted, nil
}

// isPrompt reports whether a command does nothing but wait for what the user types.
func isPrompt(command []string) bool {
	programs := []string{"sh", "ash", "dash", "bash", "ksh", "zsh", "csh", "tcsh", "fish", "python", "python3", "ipython", "ipython3", "R", "julia", "casa", "gnuplot"}
	options := []string{"-i", "-l", "-il", "-li", "-q", "--login", "--norc", "--noprofile"}
	return len(command) > 0 && slices.Contains(programs, path.Base(command[0])) &&
		!slices.ContainsFunc(command[1:], func(word string) bool { return !slices.Contains(options, word) })
}

// interact runs the command of a job that was made with waiter, and then ends the job.
func interact(ctx context.Context, a *cli.App, session *ivoa.Session) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	id := session.UUID()
	code, err := runHeld(ctx, a, c, session)
	if err != nil {
		cancelling, done := context.WithTimeout(context.WithoutCancel(ctx), asking.GivingBack)
		defer done()
		var ended *client.Conflict
		if _, failed := c.SetPhase(cancelling, id, ivoa.SessionCancelled); failed != nil && !errors.As(failed, &ended) {
			return errors.Join(err, fmt.Errorf("job %s may still run: %w", id, failed))
		}
		return err
	}
	if session, err = waitFor(ctx, a, c, id); err != nil { // until its results are saved
		return err
	}
	if code != 0 {
		return cli.Ended(code)
	}
	return outcome(session, "")
}

// runHeld waits for the job's start, runs the user's command, and gives the job that command's status.
func runHeld(ctx context.Context, a *cli.App, c *client.Client, session *ivoa.Session) (int, error) {
	id, command := session.UUID(), commandOf(session)
	if len(command) < len(waiter()) {
		return 0, fmt.Errorf("the node doesn't show the command of job %s", id)
	}
	if err := awaitStart(ctx, a, c, session); err != nil {
		return 0, err
	}
	conn, err := c.OpenShell(ctx, id)
	if err != nil {
		return 0, fmt.Errorf("the job can't be interactive: %w", err)
	}
	status, report := io.Pipe()
	var holding sync.WaitGroup
	holding.Go(func() {
		defer status.Close()
		hold := shell.Request{Args: []string{"sh", "-c", holdScript}}
		_, _ = shell.Run(ctx, conn, shell.Command{Request: hold, Stdin: status, Stdout: io.Discard, Stderr: io.Discard}) // it ends with the job
	})
	defer holding.Wait()
	defer report.Close()
	code, err := runShell(ctx, a, c, id, command[len(waiter()):])
	if err == nil {
		fmt.Fprintln(report, code)
	}
	return code, err
}

func commandOf(session *ivoa.Session) []string {
	switch e := session.Executable.(type) {
	case *ivoa.Process:
		return e.Command
	case *ivoa.DockerContainer:
		return e.Command
	}
	return nil
}

// awaitStart returns when a job runs, and tells the user where.
func awaitStart(ctx context.Context, a *cli.App, c *client.Client, session *ivoa.Session) error {
	id := session.UUID()
	short := display.Ids([]string{id})[0]
	line := display.NewProgress(a.Err, a.ErrWidth > 0, a.ErrWidth)
	defer line.Clear()
	line.Show(fmt.Sprintf("job %s is waiting to start; Ctrl-C cancels it", short))
	for event, err := range c.Watch(ctx, id) {
		if err != nil {
			return err
		}
		if event.Type == client.EventPhase && event.Phase == ivoa.SessionRunning {
			break
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	session, err := c.Session(ctx, id)
	if err != nil {
		return err
	}
	if client.Terminal(session.Phase) {
		return fmt.Errorf("job %s ended before its terminal was open; an interactive job needs sh, mkfifo and cat. `starling explain %[1]s` says what happened", short)
	}
	line.Clear()
	cli.Say(a.Err, "job %s runs at %s until you leave it", short, session.Row().Site)
	return nil
}

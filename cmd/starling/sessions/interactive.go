package sessions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/api/shell"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/request"
	"starling/cmd/starling/internal/submission"
)

// An interactive exec is an ordinary job and two shells in it. The job's program only waits, for an
// exit status on a named pipe. The first shell holds that pipe open, and the second is the user's
// command. When the command has ended, we write its status to the pipe. If we die instead, the first
// shell is hung up, the pipe closes, and the job ends all the same.
const (
	makePipe = `p=/dev/shm/starling-$STARLING_SESSION; mkfifo -m 600 "$p" 2>/dev/null; `
	// waitScript gives up after two minutes if nobody connects.
	waitScript = makePipe + `(sleep 120; echo 125 >"$p") & exec 3<"$p"; kill $!; rm "$p"; read status <&3; exit "${status:-129}"`
	// holdScript prints a line once it has the pipe.
	holdScript = makePipe + `exec 3>"$p"; echo; exec cat >&3`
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
		cancelling, done := context.WithTimeout(context.WithoutCancel(ctx), submission.GivingBack)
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
	site, err := awaitStart(ctx, a, c, id)
	if err != nil {
		return 0, err
	}
	status, err := hold(ctx, c, id)
	if err != nil {
		return 0, fmt.Errorf("the job can't be interactive: %w", err)
	}
	defer status.Close()
	cli.Say(a.Err, "job %s will run at %s until you leave it", display.Ids([]string{id})[0], site)
	code, err := runShell(ctx, a, c, id, command[len(waiter()):])
	if err == nil {
		fmt.Fprintln(status, code)
	}
	return code, err
}

// holder is the shell that holds a job's pipe open. What is written to it arrives there.
type holder struct {
	*io.PipeWriter
	ended chan struct{}
}

// hold returns once the job's life depends on the connection.
func hold(ctx context.Context, c *client.Client, id string) (*holder, error) {
	conn, err := c.OpenShell(ctx, id)
	if err != nil {
		return nil, err
	}
	stdin, status := io.Pipe()
	printed, stdout := io.Pipe()
	defer printed.Close()
	h := &holder{status, make(chan struct{})}
	go func() {
		defer close(h.ended)
		defer stdin.Close()
		request := shell.Request{Args: []string{"sh", "-c", holdScript}}
		_, err := shell.Run(ctx, conn, shell.Command{Request: request, Stdin: stdin, Stdout: stdout, Stderr: io.Discard})
		stdout.CloseWithError(cmp.Or(err, errors.New("it needs sh, mkfifo, cat and a writable /dev/shm")))
	}()
	if _, err := printed.Read(make([]byte, 1)); err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h, nil
}

// Close lets the job end, and waits until the shell has.
func (h *holder) Close() error {
	err := h.PipeWriter.Close()
	<-h.ended
	return err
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

// awaitStart returns when a job runs, with the name of its site.
func awaitStart(ctx context.Context, a *cli.App, c *client.Client, id string) (site string, err error) {
	short := display.Ids([]string{id})[0]
	line := a.NewProgress()
	defer line.Clear()
	line.Show(fmt.Sprintf("job %s is waiting to start; Ctrl-C cancels it", short))
	for event, err := range c.Watch(ctx, id) {
		if err != nil {
			return "", err
		}
		if event.Type == client.EventPhase && event.Phase == ivoa.SessionRunning {
			break
		}
	}
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	session, err := c.Session(ctx, id)
	if err != nil {
		return "", err
	}
	if client.Terminal(session.Phase) {
		return "", fmt.Errorf("job %s ended before its terminal was open; an interactive job needs sh, mkfifo and cat. `starling explain %[1]s` says what happened", short)
	}
	return session.Row().Site, nil
}

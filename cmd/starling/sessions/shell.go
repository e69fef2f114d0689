package sessions

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/api/shell"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request/sbatch"
)

func NewShell(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "shell JOB [-- COMMAND…]",
		Short: "Open a terminal in a running job, or run a command in it",
		Long: `Open a terminal in one of your running jobs, or run a program (COMMAND) inside that
job. You see the job's files, processes and environment, and share its cores and memory.
To enter one run of an array, add the run's index to the array's name (JOB_INDEX), as in
fit_17. Leaving the shell doesn't end the job.

Your program gets a terminal if your standard input and output are both terminals.
Otherwise the program's input and output pass unchanged, as in a pipe.

starling shell exits with the exit status of your program. The status is 125 if the
program couldn't be run, or if the job or the connection ended before the program did.`,
		Example: `  starling shell fit
  starling shell fit -- top
  starling shell fit_17 -- cat partial.csv > partial.csv`,
		Annotations:       map[string]string{cli.FailureStatus: "125"},
		Args:              jobAndCommand,
		ValidArgsFunction: completeSessions(a, ivoa.SessionRunning),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			id, err := findStarted(a, cmd.Context(), c, args[0], ivoa.SessionRunning)
			if err != nil {
				return err
			}
			command := args[1:]
			if session, err := c.Session(cmd.Context(), id); err == nil { // else opening the shell says what is wrong
				command = sbatch.Beside(commandOf(session), command)
			}
			code, err := runShell(cmd.Context(), a, c, id, command)
			if err == nil && code != 0 {
				return cli.Ended(code)
			}
			return err
		},
	}
}

// jobAndCommand wants -- before a command, so that its options are never taken for ours.
func jobAndCommand(cmd *cobra.Command, args []string) error {
	switch dash := cmd.ArgsLenAtDash(); {
	case dash >= 0:
		args = args[:dash]
	case len(args) > 1:
		return cli.Usage("write -- before the command: starling shell %s -- %s", args[0], strings.Join(args[1:], " "))
	}
	return cli.One("a job")(cmd, args)
}

// runShell runs a command in a job with this program's input and output, and returns its exit status.
func runShell(ctx context.Context, a *cli.App, c *client.Client, id string, args []string) (int, error) {
	// A reader that has gone, as head has, is an error of writing: it ends the command.
	signal.Ignore(syscall.SIGPIPE)
	defer signal.Reset(syscall.SIGPIPE)
	conn, err := c.OpenShell(ctx, id)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	command := shell.Command{Request: shell.Request{Args: args}, Stdin: a.In, Stdout: a.Out, Stderr: a.Err}
	restore, err := attachTerminal(a, &command)
	if err != nil {
		return 0, err
	}
	code, err := shell.Run(ctx, conn, command)
	restore()
	switch {
	case ctx.Err() != nil:
		return 0, interrupted(context.Cause(ctx), nil)
	case errors.Is(err, syscall.EPIPE):
		return 0, interrupted(err, nil)
	case err == nil && code != bySignal+int(syscall.SIGKILL) && code != bySignal+int(syscall.SIGTERM):
		return code, nil
	}
	if err != nil && command.Terminal != nil {
		fmt.Fprintln(a.Err) // after the prompt
	}
	if ended := jobEnded(ctx, a, c, id); ended != nil {
		return 0, ended
	}
	return code, err
}

// A shell dies with its job a moment before the node hears of the job's end.
const (
	endChecks     = 12
	endCheckEvery = 250 * time.Millisecond
)

// jobEnded says that a shell was cut off by the end of its job; nil if the job still runs.
func jobEnded(ctx context.Context, a *cli.App, c *client.Client, id string) error {
	for range endChecks {
		session, err := c.Session(ctx, id)
		switch {
		case err != nil:
			return nil
		case session.Phase == ivoa.SessionReleasing, session.Phase == ivoa.SessionCompleted:
			return fmt.Errorf("job %s has ended, and its shell with it", id)
		case client.Terminal(session.Phase):
			why := strings.ToLower(string(session.Phase))
			if said := warnings(messagesOf(&session.Component)); len(said) > 0 {
				why = said[len(said)-1].Text
			}
			return fmt.Errorf("job %s has ended, and its shell with it: %s", id, why)
		case session.Phase != ivoa.SessionRunning:
			return fmt.Errorf("job %s was stopped and will start again; its shell has ended", id)
		}
		if a.Sleep(ctx, endCheckEvery) != nil {
			break
		}
	}
	return nil
}

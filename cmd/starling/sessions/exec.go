package sessions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/submission"
	"starling/cmd/starling/internal/upload"
)

func NewExec(a *cli.App) *cobra.Command {
	q := &submission.Request{Input: upload.Always}
	cmd := &cobra.Command{
		Use:   "exec (-f FILE | [flags] -- COMMAND…)",
		Short: "Run a command as if it ran here: for scripts and pipes",
		Long: `Run a command at the best site as if it ran on your own machine. Your program reads the
standard input of starling exec. The program's output appears unchanged on standard
output and standard error. Starling prints messages of its own only if something goes
wrong, or if a file named in COMMAND isn't uploaded.

Your program starts only after starling exec has read all of the standard input. Some
callers, such as ssh, keep the input open, so starling exec keeps waiting. If your
program needs no input, add < /dev/null.

If you are at a terminal and COMMAND is a shell or an interpreter without arguments, the
job is interactive. The job then ends when you exit the shell or interpreter. --tty
makes any program interactive.

starling exec exits with the exit status of your program. As in a shell, the status is
128+N if signal N ended the program, 127 if the program doesn't exist, and 126 if the
program can't be started. The status is 125 if Starling couldn't run the job, or doesn't
know how the job ended. A message then says why.

On Ctrl-C or SIGTERM, starling exec cancels the job and waits until the job has ended.
To stop waiting, press Ctrl-C again at least a second later.`,
		Example: `  starling exec -- wc -l < catalogue.csv
  starling exec --cores 4 --for 1h -- python3 fit.py > fit.json || echo "failed: $?"
  zcat survey.gz | starling exec -- sort -u | head
  starling exec --cores 4 --for 2h -- bash`,
		Annotations:       map[string]string{cli.FailureStatus: "125"},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			// A reader that has gone, as head has, is an error of writing: it ends the session.
			signal.Ignore(syscall.SIGPIPE)
			defer signal.Reset(syscall.SIGPIPE)
			interactive, err := wantsTerminal(a, cmd, q.Wish, args)
			if err != nil {
				return err
			}
			if interactive {
				q.Wish.Wrapper, q.Wish.Name = waiter(), cmp.Or(q.Wish.Name, "interactive") // lists show the waiter as its command
			}
			quiet := a.WithNotes(io.Discard, 0)
			q.Warnings = a.Err
			session, err := q.Take(cmd.Context(), quiet, cmd, args)
			var no *client.Refused
			if errors.As(err, &no) {
				printNo(a, no.Offers)
				return cli.ErrSaid
			}
			if err != nil || session == nil {
				return err
			}
			if session, err = startedOrCancelled(a, cmd.Context(), session); err != nil {
				return err
			}
			if factsOf(session).simulated {
				printMessages(a, warnings(messagesOf(&session.Component)))
			} else {
				printMessages(a, askWarnings(session))
			}
			if interactive {
				return interact(cmd.Context(), a, session)
			}
			return inPlace(cmd.Context(), a, session)
		},
	}
	q.Flags(cmd)
	cmd.Flags().BoolP("tty", "t", false, "give the command your terminal (default: only for a shell or an interpreter without arguments)")
	return cmd
}

// inPlace has a session's program stand for this one. The session is cancelled when ctx ends,
// or when nobody reads any more what it prints; its end is waited for all the same.
func inPlace(ctx context.Context, a *cli.App, session *ivoa.Session) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	id, whole := session.UUID(), context.WithoutCancel(ctx)
	wanted, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	cancelled := make(chan error, 1)
	forget := context.AfterFunc(wanted, func() {
		_, err := c.SetPhase(whole, id, ivoa.SessionCancelled)
		cancelled <- err
	})
	end := &lastPart{}
	to := &streams{out: unclosed{read{a.Out, stop}}, err: unclosed{read{io.MultiWriter(a.Err, end), stop}}}
	to.restarts = func(why string) { cli.Say(a.Err, "starling: %s", display.Local(why, a.Now())) }
	to.keepOneAttempt(a, session, isRegularFile(a.Out)) // a pipe's reader may wait for a line, and then end the job
	told, err := followSession(a, whole, c, session, display.NewProgress(io.Discard, false, 0), to)
	if !forget() {
		return interrupted(context.Cause(wanted), <-cancelled)
	}
	if err = errors.Join(cancelIfBlocked(whole, c, err), told.lost); err != nil {
		return fmt.Errorf("job %s: %w", id, err)
	}
	if session, err = c.Session(whole, id); err != nil {
		return err
	}
	// In other stores, this is said before the job is submitted.
	for _, warning := range submission.RunWarnings([]*ivoa.Session{session}, despatch.NewWorkdir) {
		cli.Say(a.Err, "%s", display.Clean(warning))
	}
	err = outcome(session, string(end.kept))
	if err == nil && told.isMixed {
		return fmt.Errorf("job %s: %w", id, errSeveralAttempts)
	}
	return err
}

// read is a writer that somebody reads from; where that ends, it says so.
type read struct {
	io.Writer
	stop context.CancelCauseFunc
}

// Write implements io.Writer.
func (r read) Write(p []byte) (int, error) {
	n, err := r.Writer.Write(p)
	if err != nil {
		r.stop(err)
	}
	return n, err
}

// interrupted is how a program ends that was cancelled here: by the signal that ended this one.
func interrupted(why, cancel error) error {
	var conflict *client.Conflict
	if cancel != nil && !errors.As(cancel, &conflict) { // it had ended
		return fmt.Errorf("the job may still be running: %w", cancel)
	}
	switch {
	case errors.Is(why, syscall.EPIPE):
		return cli.Ended(bySignal + syscall.SIGPIPE)
	case !errors.Is(why, context.Canceled):
		return why
	case strings.HasPrefix(why.Error(), syscall.SIGTERM.String()): // as signal.NotifyContext has it
		return cli.Ended(bySignal + syscall.SIGTERM)
	}
	return cli.Ended(bySignal + syscall.SIGINT)
}

// bySignal is what shells add to the number of the signal that ended a program.
const bySignal = 128

// cannotStart stands in every executor's message on a program that isn't there or can't be run.
const cannotStart = "the program can't be started: "

// outcome is a session's end as its program's exit status; any other error says why there is
// none, which signal it was that ended it, or why it couldn't be started, unless that is what stands on its
// standard error already: some executors write it there.
func outcome(session *ivoa.Session, printed string) error {
	completed, code := session.Phase == ivoa.SessionCompleted, session.ExitCode
	if completed && (code == nil || *code == 0) {
		return nil
	}
	said := warnings(messagesOf(&session.Component))
	why := fmt.Errorf("job %s is %s", session.UUID(), session.Phase)
	if len(said) > 0 {
		why = fmt.Errorf("%w: %s", why, said[len(said)-1].Text)
	}
	switch {
	case code == nil || *code == 0:
		return why
	case *code > bySignal, strings.Contains(why.Error(), cannotStart) && !strings.Contains(printed, cannotStart):
		return errors.Join(why, cli.Ended(*code))
	}
	return cli.Ended(*code)
}

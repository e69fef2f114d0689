package sessions

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
)

func NewHold(a *cli.App) *cobra.Command {
	return queueCommand(a, ivoa.QueueHold, "held", &cobra.Command{
		Use:   "hold (JOB… | --match PATTERN)",
		Short: "Keep waiting jobs from starting",
		Long: `Keep waiting jobs from starting until they are released. A held job loses its reserved
start time. Holding an array holds all its runs that have not started; runs that have
started continue. To hold a single run, add the run's index: JOB_17 means run 17 of the
array JOB.

Only an operator can release a job that an operator has held. A job that a manager of
its proposal has held can be released by managers and operators.`,
	})
}

func NewRelease(a *cli.App) *cobra.Command {
	return queueCommand(a, ivoa.QueueRelease, "released", &cobra.Command{
		Use:   "release (JOB… | --match PATTERN)",
		Short: "Put held jobs back into the queue",
		Long: `Put held jobs back into the queue. An operator also ends a job's quarantine this way. A
job that was held apart from its quarantine then stays held, until it is released again.`,
	})
}

func NewFront(a *cli.App) *cobra.Command {
	return queueCommand(a, ivoa.QueueFront, "at the front of the queue", &cobra.Command{
		Use:   "front JOB…",
		Short: "Move queued jobs to the front (for operators)",
		Long: `Move queued jobs ahead of all other queued jobs, except urgent jobs. No running job is
stopped to make room, and jobs with a reserved start time keep that time. You must be an
operator of the site that has the job.`,
	})
}

// queueCommand completes a command that changes the place of sessions in the queue. It goes on after one that fails.
func queueCommand(a *cli.App, change ivoa.QueueChange, done string, cmd *cobra.Command) *cobra.Command {
	apply := func(ctx context.Context, c *client.Client, typed string) error {
		id, err := a.Find(ctx, c, typed, active...)
		if err != nil && change != ivoa.QueueFront {
			return withMatchAdvice(a, typed, err)
		}
		if err != nil {
			return err
		}
		session, err := c.ChangeQueue(ctx, id, change)
		if err != nil {
			return fmt.Errorf("%s: %w", typed, err)
		}
		if wasDropped(c, session) {
			cli.Say(a.Err, "warning: %s", droppedReason)
		}
		if a.ForPrograms() {
			return a.WriteIVOA(session)
		}
		if change == ivoa.QueueRelease && isHeld(session.Waiting) {
			cli.Say(a.Out, "%s is out of quarantine, but is still held as it was before", session.UUID())
			return nil
		}
		cli.Say(a.Out, "%s is %s", session.UUID(), done)
		return nil
	}
	var pattern string
	if change != ivoa.QueueFront {
		matchFlag(cmd, &pattern, cmd.Name())
	}
	cmd.ValidArgsFunction = completeSessions(a, active...)
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case !cmd.Flags().Changed("match"):
			return cli.Some("a job")(cmd, args)
		case len(args) > 0:
			return cli.Usage("either name jobs or select them with --match, not both; put the pattern in quotes")
		}
		return checkPattern(cmd, pattern)
	}
	var why reason
	if change == ivoa.QueueHold {
		why.flag(cmd)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, err := why.connect(a)
		if err != nil {
			return err
		}
		check := checkJobs
		if change == ivoa.QueueHold {
			check = checkJobsToStop
		}
		if err := check(cmd.Context(), a, c, args); err != nil {
			return err
		}
		if pattern != "" {
			args, err = ownMatching(cmd.Context(), a, c, pattern, func(s *ivoa.Session) bool { return canChange(s, change) })
		}
		failed := []error{err}
		for _, typed := range args {
			failed = append(failed, apply(cmd.Context(), c, typed))
		}
		return errors.Join(failed...)
	}
	return cmd
}

// canChange reports whether a job has anything to hold or to release. A pattern passes over the others, such as running jobs.
func canChange(s *ivoa.Session, change ivoa.QueueChange) bool {
	waits := s.Phase == ivoa.SessionAccepted || s.Phase == ivoa.SessionWaiting
	return s.Array != nil || waits && isHeld(s.Waiting) == (change == ivoa.QueueRelease)
}

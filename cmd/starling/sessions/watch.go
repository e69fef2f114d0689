package sessions

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewWatch(a *cli.App) *cobra.Command {
	var tail bool
	cmd := &cobra.Command{
		Use:   "watch JOB",
		Short: "Follow a job until it ends",
		Long: `Follow a job until it ends. The exit status is 0 if the job was completed. The status
is 1 if the job failed, was cancelled, was never accepted, or is blocked (see starling
wait). With --tail, the status is also 1 if part of the job's output couldn't be shown.
At a terminal, JOB defaults to your newest job.`,
		Args:              jobOrNone(a),
		ValidArgsFunction: completeSessions(a, active...),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			id, err := findOfUser(cmd.Context(), a, c, "", args)
			if err != nil {
				return err
			}
			session, err := c.Session(cmd.Context(), id)
			if err != nil {
				return err
			}
			if !client.Terminal(session.Phase) && !a.ForPrograms() {
				cli.Say(a.Err, "%s", statusText(session, a.Now()))
			}
			return watchSession(a, cmd.Context(), c, session, tail && !a.ForPrograms(), destination{})
		},
	}
	cmd.Flags().BoolVar(&tail, "tail", false, "also show the output of the program")
	verboseFlag(a, cmd, "also show the job's phases, the job's resource usage every minute, detailed charges, and each file's name")
	return cmd
}

// statusText says in one line what an unfinished job is doing.
func statusText(s *ivoa.Session, now time.Time) string {
	f := factsOf(s)
	status := string(s.Phase) + at(f.site)
	switch {
	case isHeld(s.Waiting):
		return status + ": held until it is released"
	case isDeferred(s.Waiting), client.Single(s) && s.Phase == ivoa.SessionWaiting:
		return string(s.Phase) + ": starts when " + awaited(s)
	case s.Array != nil && !s.Array.Single:
		return string(s.Phase) + ": " + arrayText(s.Array)
	case s.Phase == ivoa.SessionPreparing:
		return status + ": copying its inputs"
	case s.Phase == ivoa.SessionReleasing:
		return status + ": storing its results"
	case s.Phase == ivoa.SessionRunning && s.Usage != nil:
		return status + ": " + usageOf(s).text()
	case s.Waiting != nil && !f.start.IsZero():
		return status + ": starts " + display.Start(f.start, now) + startNote(s.Waiting, f.start, now)
	}
	return status
}

// watchSession follows a session, tells its end and fetches its files if they have a
// destination. Any end but COMPLETED is errSaid, and so is an output that was
// not shown to its end.
func watchSession(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session, tail bool, results destination) error {
	err := watchToEnd(a, ctx, c, session, tail, results)
	if isBlocked(err) {
		return errors.Join(tellBlocked(ctx, a, c, session.UUID(), results), err)
	}
	return err
}

// watchToEnd is watchSession, but only returns the error for a blocked job.
func watchToEnd(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session, tail bool, results destination) error {
	if client.Single(session) && !a.ForPrograms() {
		return watchSingle(a, ctx, c, session, tail, results)
	}
	if session.Array != nil {
		return watchArray(a, ctx, c, session, tail, results)
	}
	if _, ok := session.Executable.(*ivoa.Workflow); ok {
		return watchWorkflow(a, ctx, c, session, results.dir)
	}
	id := session.UUID()
	line := a.NewProgress()
	if isNotebook(session) { // whose server prints nothing for its user
		tail = false
		defer showNotebook(ctx, c, id, line.Say)()
	}
	end := &endReader{client: c, id: id, summary: !a.ForPrograms()}
	reading, stop := context.WithCancel(ctx)
	defer end.reading.Wait()
	defer stop()
	var to *streams
	if tail {
		to = besideLine(a, line)
		to.completes = func() { end.begin(reading) }
		to.keepOneAttempt(a, session, true)
	}
	told, err := followSession(a, ctx, c, session, line, to)
	if errors.Is(err, context.Canceled) {
		cli.Say(a.Err, "job %s continues in the background\n`starling watch %[1]s` follows it\n`starling cancel %[1]s` stops it", shortID(a, id))
		return err
	}
	if err != nil {
		return err
	}
	if session, err = end.wait(reading); err != nil {
		return err
	}
	if a.ForPrograms() {
		err = a.WriteIVOA(session)
	} else {
		summarise(a, ctx, end, told, tail, results)
	}
	if told.isMixed { // a log is no worse for it, and scripts go by the job's own status
		cli.Say(a.Err, "warning: %v", errSeveralAttempts)
	}
	lost := tellLost(a, id, told.lost)
	if err == nil {
		err = results.fetch(a, ctx, c, session)
	}
	if err == nil && (lost || session.Phase != ivoa.SessionCompleted) {
		return cli.ErrSaid
	}
	return err
}

// tellLost says why not all of what a session printed was shown, and reports
// whether it should have been: some executors keep it elsewhere.
func tellLost(a *cli.App, id string, why error) bool {
	switch {
	case why == nil:
		return false
	case client.NotFound(why):
		cli.Say(a.Err, "its output can't be shown: %v", why)
		return false
	}
	cli.Say(a.Err, "some of its output was not shown: %v\n`starling logs %s` shows it", why, id)
	return true
}

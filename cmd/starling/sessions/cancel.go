package sessions

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewCancel(a *cli.App) *cobra.Command {
	var filter client.SessionFilter
	var all bool
	var why reason
	var pattern string
	cmd := &cobra.Command{
		Use:   "cancel (JOB… | --all | [--user USER] [--phase PHASE] [--name NAME] [--match PATTERN])",
		Short: "Stop jobs and free their resources",
		Long: `Stop jobs and free their resources. Either name the jobs, or use flags to select jobs
at all sites. Flags select only your own jobs unless you give --user. An array or a
workflow is selected as a whole.

The exit status is 1 if a job couldn't be cancelled. The status is also 1 if a site
didn't answer, because that site may have jobs that were not cancelled.`,
		Example: `  starling cancel fit
  starling cancel --phase waiting
  starling cancel --match 'night1-*'
  starling cancel --user alice --name fit
  starling cancel --proposal P-7 --user ben --reason "the script loops"`,
		ValidArgsFunction: completeSessions(a, active...),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkPattern(cmd, pattern); err != nil {
				return err
			}
			selects, err := checkSelection(cmd, args, &filter, all || pattern != "")
			if err != nil {
				return err
			}
			if selects {
				if err := checkProposal(a, cmd, filter, pattern); err != nil {
					return err
				}
			}
			c, err := why.connect(a)
			if err != nil {
				return err
			}
			if selects {
				filter.Proposal = a.Proposal
				return cancelSelected(a, cmd.Context(), c, filter, pattern)
			}
			if err := checkJobsToStop(cmd.Context(), a, c, args); err != nil {
				return err
			}
			var failed []error
			for _, typed := range args {
				failed = append(failed, cancel(a, cmd.Context(), c, typed))
			}
			return errors.Join(failed...)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&all, "all", false, "cancel all of your jobs that haven't ended")
	f.StringVar(&filter.Owner, "user", "", "cancel the jobs of this user (for operators, and with --proposal for its managers)")
	why.flag(cmd)
	f.StringSliceVar(&filter.Phases, "phase", nil, "cancel the jobs in these phases, such as waiting or running")
	f.StringVar(&filter.Name, "name", "", "cancel the jobs with this name")
	matchFlag(cmd, &pattern, "cancel")
	return cmd
}

// checkSelection reports whether flags select the sessions. An empty flag is an error: it would select too much.
func checkSelection(cmd *cobra.Command, args []string, filter *client.SessionFilter, all bool) (selects bool, err error) {
	if err := cli.RefuseEmpty(cmd, "user", "name", "phase"); err != nil {
		return false, err
	}
	selects = all || filter.Owner != "" || filter.Name != "" || len(filter.Phases) > 0
	for i, phase := range filter.Phases {
		if filter.Phases[i] = cli.Phase(phase); !slices.Contains(active, ivoa.SessionPhase(filter.Phases[i])) {
			return false, cli.Usage("--phase: %q is not one of %s", phase, strings.ToLower(strings.Join(client.Names(active), ", ")))
		}
	}
	switch {
	case !selects:
		return false, cli.Some("a job")(cmd, args)
	case len(args) > 0:
		return false, cli.Usage("either name jobs or select them with flags, not both")
	}
	return true, nil
}

// checkProposal refuses an empty --proposal if no other flag narrows the selection. A wrapper may give it to every command.
func checkProposal(a *cli.App, cmd *cobra.Command, filter client.SessionFilter, pattern string) error {
	isNarrowed := filter.Owner != "" || filter.Name != "" || len(filter.Phases) > 0 || pattern != ""
	if !isNarrowed || a.Proposal != "" {
		return cli.RefuseEmpty(cmd, "proposal")
	}
	a.WarnIfEmpty(cmd, "proposal", "jobs are selected whoever pays for them")
	return nil
}

func cancel(a *cli.App, ctx context.Context, c *client.Client, typed string) error {
	id, err := a.Find(ctx, c, typed, active...)
	if err != nil {
		return withMatchAdvice(a, typed, err)
	}
	session, err := c.SetPhase(ctx, id, ivoa.SessionCancelled)
	if err != nil {
		return err
	}
	if wasDropped(c, session) {
		cli.Say(a.Err, "warning: %s", droppedReason)
	}
	return printPhase(a, session)
}

// cancellation is the result of cancelling selected sessions.
type cancellation struct {
	Cancelled []string       `json:"cancelled"`
	Failed    []failedCancel `json:"failed"`
	// Messages name the sites whose sessions couldn't be listed.
	Messages []ivoa.Message `json:"messages,omitempty"`

	reasonDropped atomic.Bool
}

type failedCancel struct {
	UUID   string `json:"uuid"`
	Reason string `json:"reason"`
}

func cancelSelected(a *cli.App, ctx context.Context, c *client.Client, filter client.SessionFilter, pattern string) error {
	member, err := resolveMember(ctx, c, &filter)
	if err != nil {
		return err
	}
	if filter.Owner == "" { // an operator's list would have everybody's
		who, err := c.Whoami(ctx)
		if err != nil {
			return err
		}
		filter.Owner = who.User
		if slices.Contains(who.Manages, filter.Proposal) {
			cli.Say(a.Err, "this selects only your own jobs; for a member's, add --user USER")
		}
	}
	everything := filter.Name == "" && pattern == "" && len(filter.Phases) == 0
	if len(filter.Phases) == 0 {
		filter.Phases = client.Names(active)
	}
	result := &cancellation{Cancelled: []string{}, Failed: []failedCancel{}}
	err = result.cancel(ctx, c, filter, pattern)
	if err == nil && everything { // and the runs of arrays that are at a site where the caller has no say
		filter.Parts = true
		err = result.cancel(ctx, c, filter, pattern)
	}
	if err != nil && len(result.Cancelled) == 0 {
		return err
	}
	if member.Unseen && len(result.Cancelled)+len(result.Failed)+len(result.Messages) == 0 {
		return errors.Join(result.print(a), cli.Unseen(ctx, c, member))
	}
	if len(result.Cancelled) == 0 && hasWildcards(filter.Name) {
		defer adviseMatch(a, filter.Name)
	}
	if err = errors.Join(err, result.print(a)); err == nil && len(result.Failed)+len(result.Messages) > 0 {
		return cli.ErrSaid
	}
	return err
}

// selectedIDs lists rows, which is quick. Only whole documents are also fetched from the sites where a manager has to ask herself.
func selectedIDs(ctx context.Context, c *client.Client, filter client.SessionFilter, pattern string) (ids []string, missing []ivoa.Message, err error) {
	take := func(row ivoa.SessionRow) {
		if matches(pattern, row.Name) {
			ids = append(ids, row.UUID)
		}
	}
	if filter.Proposal == "" {
		_, missing, err = c.SessionRows(ctx, filter, true, take)
		return ids, missing, err
	}
	list, err := c.Sessions(ctx, filter, true)
	if err != nil {
		return nil, nil, err
	}
	for _, s := range list.Sessions {
		take(s.Row())
	}
	return ids, list.Messages, nil
}

// cancelsAtOnce is how many cancels are under way at a time, so that a node commits several in one write.
const cancelsAtOnce = 8

// cancel cancels all sessions that a filter lists. The newest go first, so that queued jobs don't start in the place
// of cancelled ones.
func (r *cancellation) cancel(ctx context.Context, c *client.Client, filter client.SessionFilter, pattern string) error {
	tried := map[string]bool{}
	for _, f := range r.Failed {
		tried[f.UUID] = true
	}
	ids, messages, err := selectedIDs(ctx, c, filter, pattern)
	if err != nil {
		return err
	}
	ids = slices.DeleteFunc(ids, func(id string) bool { return tried[id] })
	if r.Messages == nil {
		r.Messages = warnings(messages)
	}
	for some := range slices.Chunk(ids, cancelsAtOnce) {
		failures := make([]error, len(some))
		var cancelling sync.WaitGroup
		for i, id := range some {
			cancelling.Go(func() {
				session, err := c.SetPhase(ctx, id, ivoa.SessionCancelled)
				failures[i] = err
				if err == nil && wasDropped(c, session) {
					r.reasonDropped.Store(true)
				}
			})
		}
		cancelling.Wait()
		for i, err := range failures {
			var conflict *client.Conflict
			switch {
			case err == nil:
				r.Cancelled = append(r.Cancelled, some[i])
			case errors.As(err, &conflict) && client.Terminal(conflict.Session.Phase): // it has ended meanwhile
			default:
				r.Failed = append(r.Failed, failedCancel{some[i], err.Error()})
			}
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

// maxFailuresShown bounds the failures that are printed for people.
const maxFailuresShown = 10

func (r *cancellation) print(a *cli.App) error {
	if r.reasonDropped.Load() {
		cli.Say(a.Err, "warning: %s", droppedReason)
	}
	if a.ForPrograms() {
		return a.WriteDocument(r)
	}
	cli.Say(a.Out, "cancelled %s", display.Many(len(r.Cancelled), "job"))
	if len(r.Failed) > 0 {
		cli.Say(a.Err, "%s couldn't be cancelled:", display.Many(len(r.Failed), "job"))
	}
	for _, f := range r.Failed[:min(len(r.Failed), maxFailuresShown)] {
		cli.Say(a.Err, "  %s: %s", f.UUID, f.Reason)
	}
	printMessages(a, r.Messages)
	return nil
}

package submission

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
)

// notifyFlags declares the flags of notifications.
func (q *Request) notifyFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringArrayVar(&q.Wish.Notify, "notify", nil, "where to report the job's start and end: a webhook's URL, or the bare word \"mailto:\" to use the email address of your login")
	f.StringSliceVar(&q.Wish.NotifyOn, "notify-on", nil, "which events are reported to the --notify address: start, end, fail (default: all)")
	_ = cmd.RegisterFlagCompletionFunc("notify-on", cobra.FixedCompletions(ivoa.NotifyEvents(), cobra.ShellCompDirectiveNoFileComp))
}

// checkNotified finds out whether a node of an earlier release has ignored the notifications of a
// request, which may be a user's own file. That is an error, unless all are optional.
func (q *Request) checkNotified(a *cli.App, req *client.Request, sessions ...*ivoa.Session) error {
	if !slices.ContainsFunc(sessions, func(s *ivoa.Session) bool { return len(s.Notify) == 0 }) {
		return nil
	}
	var asked ivoa.ExecutionRequest
	if _, err := ivoa.Decode(req.Media, req.Body, ivoa.Limits{}, &asked); err != nil || len(asked.Notify) == 0 {
		return nil // the node has read it, and has the last word on its form
	}
	if slices.ContainsFunc(asked.Notify, func(t ivoa.NotifyTarget) bool { return !t.Optional }) {
		return errors.New("this node's release is too old for --notify: ask another node")
	}
	q.warn(a, "no notification will be sent if the job runs at a site whose release doesn't support notifications")
	return nil
}

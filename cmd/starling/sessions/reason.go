package sessions

import (
	"slices"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
)

// reason is why somebody cancels or holds a job.
type reason string

func (r *reason) flag(cmd *cobra.Command) {
	cmd.Flags().StringVar((*string)(r), "reason", "", "a reason for the job's owner to read, which is also kept in the audit trail")
}

// connect returns a client that gives the reason.
func (r reason) connect(a *cli.App) (*client.Client, error) {
	c, err := a.ConnectWithoutPayer()
	if err == nil {
		c.Reason = string(r)
	}
	return c, err
}

// wasDropped reports whether a site of an older release has ignored the reason.
func wasDropped(c *client.Client, s *ivoa.Session) bool {
	hasReason := func(m ivoa.Message) bool { return m.Values["reason"] != "" }
	return c.Reason != "" && !slices.ContainsFunc(messagesOf(&s.Component), hasReason)
}

const droppedReason = "the job's site runs an older release, which has dropped the reason: tell the owner yourself"

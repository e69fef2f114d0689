package nodes

import (
	"github.com/spf13/cobra"

	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
)

func newAssign(a *cli.App) *cobra.Command {
	var to string
	cmd := &cobra.Command{
		Use:   "assign USER --to own-key|issuer",
		Short: "Say who owns the files and limits of an ambiguous user name",
		Long: `Say who owns the home, uploads and limits that are stored under a user name.

Users whose tokens are signed with the node's own key (auth.ownKey) are called
local:SITE:USER. Earlier releases called such a user just USER. Files stored under the
name alice may therefore belong to the local user alice or to the issuer's user alice.
The node gives a warning if it can't tell which user is the owner. Run this command at
that node, as an operator.

With --to own-key, the files move to local:SITE:USER, and the limits still apply
to that user. The move can't be undone. With --to issuer, the files stay with
USER, and the limits no longer apply to local:SITE:USER.`,
		Example: "  starling nodes assign alice --to own-key",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			out, err := c.AssignName(cmd.Context(), wire.AssignName{User: args[0], To: to})
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(out)
			}
			cli.Say(a.Out, "the files and limits belong to %s", out.Owner)
			if out.Left != "" {
				cli.Say(a.Out, "files whose paths were taken are in home:%s/", out.Left)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "who owns the files: own-key (the local user) or issuer (the user who logs in at the issuer)")
	_ = cmd.MarkFlagRequired("to") // fails only for an unknown flag
	return cmd
}

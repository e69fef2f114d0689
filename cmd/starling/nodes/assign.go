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
		Long: `Say who owns the home, uploads and limits that were stored under a name before
the users of auth.ownKey were called local:SITE:NAME. A node warns of each name
for which its record can't tell. Run this at that node, as an operator.

With --to own-key, the files move to local:SITE:USER, and the limits go on
binding her. That can't be undone. With --to issuer, the files stay with USER,
and the limits no longer bind local:SITE:USER.`,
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
	cmd.Flags().StringVar(&to, "to", "", "own-key: the user of this node's key; issuer: her namesake")
	_ = cmd.MarkFlagRequired("to") // fails only for an unknown flag
	return cmd
}

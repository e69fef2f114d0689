package nodes

import (
	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
)

func newFinalise(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "finalise",
		Aliases: []string{"finalize"},
		Short:   "Finalise an upgrade: turn on new features, and rule out a downgrade",
		Long: `Finalise the upgrade of the federation. Until you finalise, you can downgrade any node to the previous release. New features whose data
that release can't read stay off until then.

Run this command once, at any node, as an operator, when all nodes have the new program
and work well. Finalising can't be undone, so make a backup first (starling backup
--record).`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			out, err := c.Finalise(cmd.Context())
			switch {
			case err != nil:
				return err
			case a.ForPrograms():
				return a.WriteDocument(out)
			case out.Duplicate:
				cli.Say(a.Out, "there is no upgrade to finalise")
			default:
				cli.Say(a.Out, "the upgrade is finalised: new features are on, and nodes can't go back")
			}
			return nil
		},
	}
}

package nodes

import (
	"fmt"

	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func newRemoveNode(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "remove NODE",
		Short: "Remove a lost node from the federation",
		Long: `Remove a node from the federation that is lost for good. The other nodes stop
waiting for it. Its open attempts are closed on record, and the money that was
held for its jobs is released. Records that it had not sent are lost,
unless it comes back: then it joins again. To keep it out, also run starling nodes
revoke, which makes its certificate worthless.

To remove a node that still runs, use starling leave.`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			remembering, err := c.Expel(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(map[string]any{"removed": args[0], "listedBy": remembering})
			}
			fmt.Fprintf(a.Out, "%s is no longer a member\n", display.Clean(args[0]))
			for _, r := range remembering {
				fmt.Fprintf(a.Out, "%s still lists it: %s\n", display.Clean(r.Node), display.Clean(r.Detail))
			}
			cli.Say(a.Err, "it joins again if its machine comes back: `starling nodes revoke %s` keeps it out", display.Clean(args[0]))
			return nil
		},
	}
}

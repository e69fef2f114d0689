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
		Long: `Remove a permanently lost node from the federation. The other nodes stop waiting
for the lost node, record its running attempts as ended, and release the money
that was held for its jobs. Records that the node had not yet sent are lost.

If the node does come back, it rejoins and sends those records. To prevent the node from
rejoining, also revoke the node's certificate with starling nodes revoke.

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
			cli.Say(a.Err, "unless it is revoked, it joins again if its machine comes back: `starling nodes revoke %s` keeps it out", display.Clean(args[0]))
			return nil
		},
	}
}

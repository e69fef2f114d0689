package nodes

import (
	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
)

// NewDebug returns the commands that look into the data directory of a node
// that is down. They change nothing, but for recover when it is told to.
func NewDebug(a *cli.App) *cobra.Command {
	var data string
	cmd := &cobra.Command{
		Use:   "debug",
		Short: "Inspect the data directory of a stopped node",
		Long: `Inspect the data directory of a stopped node. These commands change nothing, except
recover --yes. The commands don't work while the node runs, because a running node locks
its files.`,
	}
	cmd.PersistentFlags().StringVar(&data, "data", "./starling-data", "data directory of the node")
	_ = cmd.MarkPersistentFlagDirname("data")
	cmd.AddCommand(
		newDebugSessions(a, &data),
		newDebugSession(a, &data),
		newDebugHistory(a, &data),
		newDebugAudit(a, &data),
		newDebugRecover(a, &data),
	)
	return cmd
}

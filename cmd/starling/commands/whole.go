//go:build !client

package commands

import (
	"github.com/spf13/cobra"

	"starling/cmd/starling/archives"
	"starling/cmd/starling/credentials"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/nodes"
	"starling/cmd/starling/sessions"
	"starling/cmd/starling/setup"
)

// Whole returns the program's command with all others: also those that take a node's code with
// them, and what needs all commands.
func Whole(a *cli.App) *cobra.Command {
	root := newRoot(a, light)
	add(root, groupRun, sessions.NewData(a), sessions.NewSoftware(a))
	add(root, groupNode, setup.NewInit(a), setup.NewInvite(a), nodes.NewServe(a), nodes.NewHealth(a), nodes.NewNodes(a), nodes.NewLeave(a), nodes.NewExecutor(a), nodes.NewExecutors(a), nodes.NewDisks(a), nodes.NewDrain(a), nodes.NewResume(a), nodes.NewResize(a), nodes.NewBackup(a), nodes.NewRestore(a), nodes.NewConfig(a), nodes.NewPolicy(a), credentials.NewToken(a), credentials.NewIssuer(a), credentials.NewKeygen(a), nodes.NewDebug(a))
	add(root, groupLedger, archives.NewClose(a), archives.NewArchives(a), archives.NewVerify(a))
	add(root, groupLogin, credentials.NewLogin(a), credentials.NewLogout(a), credentials.NewWhoami(a))
	root.AddCommand(newCommands(), newManual())
	complete(a, root)
	return root
}

func newCommands() *cobra.Command {
	return &cobra.Command{
		Use:   "commands",
		Short: "List all commands, and the flags that they share",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Root().Usage() },
	}
}

package nodes

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"starling/cmd/starling/daemon"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// NewBackup returns the command that copies what a node has, while it runs.
func NewBackup(a *cli.App) *cobra.Command {
	var data string
	var record bool
	cmd := &cobra.Command{
		Use:   "backup DIRECTORY",
		Short: "Back up a node, while it runs",
		Long: `Copy the data directory of a node on this machine to a new directory. The node can keep running: the backup takes a consistent snapshot of its databases. Run this command from
the account that runs the node, or as root.

To restore the node, stop the node and run starling restore. Never run two nodes from
the same backup. The backup contains users' files and tokens, and the key that decrypts
the tokens (credentials.key), so protect the backup as you protect the node.

The backup leaves out:
  - cached data, which the node can fetch again
  - the federation's history and ledger, if other nodes have a copy; add
    --record to include them
  - the site's shared directory, with homes and results, unless the node made
    that directory for --dev`,
		Example: `  starling backup --data /var/lib/starling /backup/starling-$(date +%F)`,
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usage("the directory for the backup is missing")
			}
			made, err := daemon.MakeBackup(cmd.Context(), data, args[0], record)
			if err != nil {
				return err
			}
			return reportCopy(a, made, lacking(made))
		},
	}
	cmd.Flags().StringVar(&data, "data", "./starling-data", "data directory of the node")
	cmd.Flags().BoolVar(&record, "record", false, "include the federation's history and ledger")
	_ = cmd.MarkFlagDirname("data")
	return cmd
}

// NewRestore returns the command that copies a backup into an empty data directory.
func NewRestore(a *cli.App) *cobra.Command {
	var data string
	var record bool
	cmd := &cobra.Command{
		Use:   "restore DIRECTORY",
		Short: "Copy a backup into a node's empty data directory",
		Long: `Copy a backup, or a snapshot of a data directory, into a data directory that is empty or
doesn't exist. Unlike cp, starling restore can copy very deeply nested directories. Run
this command from the account that runs the node, or as root, and then start the node.
Never run two nodes from the same backup.

With --record, the whole federation is restored from a backup that was made with
--record. This node becomes the federation's only member, and everything that was
recorded after the backup is lost. Use --record at one node only, and only if no
remaining node has the federation's record (the history and the ledger). The other nodes
then join the restored node.`,
		Example: `  starling restore --data /var/lib/starling /backup/starling-2026-11-22`,
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usage("the directory of the backup is missing")
			}
			made, err := daemon.Restore(cmd.Context(), args[0], data, record)
			if err != nil {
				return err
			}
			return reportCopy(a, made, nextSteps(made))
		},
	}
	cmd.Flags().StringVar(&data, "data", "./starling-data", "data directory of the node")
	cmd.Flags().BoolVar(&record, "record", false, "restore the federation, too, from the record in the backup")
	_ = cmd.MarkFlagDirname("data")
	return cmd
}

func lacking(backup daemon.Backup) string {
	const configuration = "the node's configuration and certificates are not in the copy"
	if backup.LacksRecord {
		return configuration + ". Nor are the history and the ledger: --record adds them, and at least one site should use that"
	}
	return configuration
}

func nextSteps(restored daemon.Backup) string {
	switch {
	case restored.Federation:
		return "this node is now the only member of its federation: start it first. Then restore the other nodes without --record, and start them. " +
			"Remove each node that is lost for good: starling nodes remove NAME"
	case restored.OnlyMember && restored.LacksRecord:
		return "the backup has neither the history nor the ledger, and no other node had them. " +
			"Use one that was made with --record, or start the node and allocate all limits again"
	case restored.OnlyMember:
		return "start the node: without federation.join, it continues with the backup's history and ledger. " +
			"If sites have joined since the backup, first set federation.join to one of them"
	case restored.LacksRecord:
		return "see that federation.join names a node that is up, and start this node: it gets the history and the ledger from there. " +
			"In a federation of two, first stop the other node, run starling debug recover --yes there, and start it"
	}
	return "start the node"
}

// reportCopy prints what was copied. It returns an error if anything was left out.
func reportCopy(a *cli.App, made daemon.Backup, advice string) error {
	if !a.ForPrograms() {
		cli.Say(a.Out, "%s has %s, %s", made.Directory, display.Many(made.Files, "file"), display.Size(made.Bytes))
	} else if err := a.WriteDocument(made); err != nil {
		return err
	}
	if made.LeftOut != "" {
		cli.Say(a.Err, "homes and results are not in the copy, but in the shared directory %s: the node needs that, with its file marker. Back it up with its file system", made.LeftOut)
	}
	cli.Say(a.Err, "%s", advice)
	if len(made.Unreadable) == 0 {
		return nil
	}
	return fmt.Errorf("the copy is usable, but lacks what could not be read (root can read everything):\n  %s", strings.Join(made.Unreadable, "\n  "))
}

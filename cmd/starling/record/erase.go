package record

import (
	"strings"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/cmd/starling/internal/cli"
)

// NewErase returns the command that replaces a person by a pseudonym.
func NewErase(a *cli.App) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "erase USER --yes",
		Short: "Erase a user at all sites, but keep the accounting totals",
		Long: `Replace a user's id and name by a random pseudonym in the history, the ledger and the
audit trail, and delete what the user's jobs have reported. All recorded amounts stay
the same. Each site then deletes the user's jobs, commands, results, uploads and home.
This can't be undone. The user's jobs must have ended before you erase the user.

This command is for operators, and needs the approval of two sites. An operator of each
site runs the same command at that site's node. At the first site, the command exits
with status 1, because the second approval is still missing. If you are an operator of
two sites, you need to run the command only once.

"starling approvals" lists the sites that haven't finished erasing.

Backups, archives of closed periods and log files are not changed.`,
		Example: `  starling erase alice --yes`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || strings.TrimPrefix(args[0], "user:") == "" {
				return cli.Usage("give one user's id, as in: starling erase alice --yes")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			user := strings.TrimPrefix(args[0], "user:")
			if !yes {
				return cli.Usage("this deletes the jobs and files of %s at all sites, for good; add --yes to do it", user)
			}
			return a.Approve(cmd.Context(), accounting.Motion{Erase: accounting.OwnerID(user)}, "", user+
				" is erased from the record. The sites now delete the jobs and files; starling approvals lists those that haven't finished. "+
				"Backups, archives of closed periods and log files still have the name")
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "confirm the erasure")
	return cmd
}

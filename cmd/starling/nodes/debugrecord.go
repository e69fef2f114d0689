package nodes

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/spf13/cobra"
	berrors "go.etcd.io/bbolt/errors"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/record"
	"starling/consensus/statedb"
)

func newDebugHistory(a *cli.App, data *string) *cobra.Command {
	var limit int
	cmd := &cobra.Command{
		Use:   "history [REF]",
		Short: "List the attempts on record, or show one attempt",
		Args:  cli.Whole("an attempt", cli.OneOrNone("an attempt")),
		RunE: func(_ *cobra.Command, args []string) error {
			return inspect(*data, func(view accounting.View) error {
				if len(args) == 1 {
					entry, err := ledger.History(view, accounting.Everyone(), accounting.Ref(args[0]))
					if err != nil {
						return err
					}
					return record.PrintEntry(a, &entry)
				}
				filter := accounting.HistoryFilter{Caller: accounting.Everyone()}
				entries, _, err := ledger.Histories(view, filter, "", limit)
				if err != nil {
					return err
				}
				if a.ForPrograms() {
					return a.WriteDocument(map[string]any{"history": entries})
				}
				t, add := record.HistoryTable(a.Now(), nil)
				for _, entry := range entries {
					add(entry.Row())
				}
				return a.WriteTable(t, "nothing has run yet")
			})
		},
	}
	cmd.Flags().IntVar(&limit, "limit", 100, "maximum number of entries")
	return cmd
}

func newDebugAudit(a *cli.App, data *string) *cobra.Command {
	return &cobra.Command{
		Use:   "audit",
		Short: "Check that the ledger balances, entry by entry",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if err := inspect(*data, ledger.Audit); err != nil {
				return err
			}
			cli.Say(a.Out, "the ledger balances")
			return nil
		},
	}
}

// inspect opens the record for reading only, which fails while a node has it
// open.
func inspect(data string, read func(accounting.View) error) error {
	err := statedb.Inspect(recordDir(data), read)
	var opening *fs.PathError
	if errors.As(err, &opening) || errors.Is(err, berrors.ErrTimeout) {
		return explainOpen(data, filepath.Join(recordDir(data), statedb.FileName), err)
	}
	return err
}

// recordDir is the directory of the replicated state in a data directory: history
// and ledger.
func recordDir(data string) string { return data }

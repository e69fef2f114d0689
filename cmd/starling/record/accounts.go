package record

import (
	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewAccounts(a *cli.App) *cobra.Command {
	var filter client.AccountFilter
	var how cli.Reading
	var all bool
	cmd := &cobra.Command{
		Use:   "accounts",
		Short: "List accounts with their balances",
		Long:  "List the ledger's accounts with their balances." + beginWithBudgets,
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			filter.Owner = a.OwnerOr(filter.Owner)
			return a.Read(&how, func(c *client.Client) error {
				list, err := c.Accounts(cmd.Context(), filter, all)
				if err != nil {
					return err
				}
				if a.ForPrograms() {
					return a.WriteDocument(list)
				}
				if err := a.WriteTable(accountTable(list.Accounts), cli.Nothing(cmd, "there are no accounts yet, because nothing has run")+seeBudgets); err != nil {
					return err
				}
				a.More(list.Next)
				return nil
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&filter.Owner, "owner", "", "only this owner: user:NAME or proposal:ID")
	f.StringVar(&filter.Period, "period", "", "only this semester: 2026B")
	f.StringVar(&filter.Resource, "resource", "", "only this resource: core-seconds")
	f.StringVar(&filter.Side, "side", "", "only accounts of this kind: used, charged or held")
	f.Var(cli.Positive(&filter.Limit), "limit", "number of entries on each page of the list")
	f.BoolVar(&all, "all-pages", false, "list all entries; without this flag, a long list stops after its first page")
	how.Flag(cmd)
	return cmd
}

func accountTable(accounts []accounting.Account) *display.Table {
	t := display.NewTable(
		display.Column{Name: "owner", Flexible: true},
		display.Column{Name: "period"},
		display.Column{Name: "resource"},
		display.Column{Name: "side"},
		display.Column{Name: "balance", Right: true},
		display.Column{Name: "unit", Optional: true},
		display.Column{Name: "on record", Optional: true},
	)
	for _, acc := range accounts {
		t.Add(acc.Owner.String(), string(acc.Period), string(acc.Resource), string(acc.Side),
			display.Decimal(string(acc.Balance)), string(acc.Unit), notYet(acc.Pending))
	}
	return t
}

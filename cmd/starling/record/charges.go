package record

import (
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/when"
)

func NewCharges(a *cli.App) *cobra.Command {
	var owner string
	var since, until time.Time
	var how cli.Reading
	cmd := &cobra.Command{
		Use:   "charges",
		Short: "Show what each site has charged, by month",
		Long: `Show how much each site has charged for your jobs, by month and proposal. Members
of a proposal can add --owner proposal:ID to see the charges for all jobs of the
proposal. To object to a charge, use starling dispute.`,
		Example: `  starling charges --owner proposal:P-7 --since 2026-08-01`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			query := url.Values{}
			if owner != "" {
				query.Set("owner", owner)
			}
			for name, at := range map[string]time.Time{"since": since, "until": until} {
				if !at.IsZero() {
					query.Set(name, at.UTC().Format(time.RFC3339))
				}
			}
			return a.Read(&how, func(c *client.Client) error {
				list, err := c.Charges(cmd.Context(), query)
				if err != nil {
					return err
				}
				if a.ForPrograms() {
					return a.WriteDocument(list)
				}
				return a.WriteTable(chargeTable(list.Charges), cli.Nothing(cmd, "nothing was charged that you may see"))
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&owner, "owner", "", "only this owner: user:NAME, proposal:ID, programme:ID or tag:ID")
	f.Var(a.Time(&since, when.Back), "since", "only attempts from this time on, such as 2026-08-01")
	f.Var(a.Time(&until, when.Back), "until", "only attempts before this time")
	how.Flag(cmd)
	return cmd
}

func chargeTable(charges []client.Charge) *display.Table {
	t := display.NewTable(
		display.Column{Name: "month"},
		display.Column{Name: "site"},
		display.Column{Name: "proposal", Optional: true},
		display.Column{Name: "attempts", Right: true},
		display.Column{Name: "charged", Flexible: true},
	)
	for _, c := range charges {
		t.Add(c.Month, c.Node, c.Proposal, strconv.Itoa(c.Attempts), allotted(c.Charges))
	}
	return t
}

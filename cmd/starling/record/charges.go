package record

import (
	"cmp"
	"errors"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/accounting/export"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/when"
)

func NewCharges(a *cli.App) *cobra.Command {
	var owner, by string
	var since, until time.Time
	var how cli.Reading
	cmd := &cobra.Command{
		Use:   "charges",
		Short: "Show the charges of each month, by site or by user",
		Long: `Show how much each site has charged for your jobs, by month and proposal. Members
of a proposal can add --proposal to see the charges for all jobs of the proposal, and
--by user to see who has used how much. To object to a charge, use starling dispute.` + beginWithBudgets,
		Example: `  starling charges --proposal P-7 --since 2026-08-01
  starling charges --proposal P-7 --by user -o csv > use.csv`,
		Annotations: map[string]string{cli.CSV: "yes"},
		Args:        cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			query := url.Values{}
			if owner := a.OwnerOr(owner); owner != "" {
				query.Set("owner", owner)
			}
			switch strings.ToLower(by) {
			case "site":
			case "user", "member":
				query.Set("by", "user")
			default:
				return cli.Usage("--by: %q is neither site nor user; the charges are always by month", by)
			}
			for name, at := range map[string]time.Time{"since": since, "until": until} {
				if !at.IsZero() {
					query.Set(name, at.UTC().Format(time.RFC3339))
				}
			}
			return a.Read(&how, func(c *client.Client) error {
				list, err := c.Charges(cmd.Context(), query)
				if client.RefusesParameter(err, "by") {
					return errors.New("the node's release is too old for --by user; ask another node")
				}
				if err != nil {
					return err
				}
				hasSeveral := slices.ContainsFunc(list.Charges, func(c accounting.Charge) bool { return c.User != list.Charges[0].User })
				if query.Has("by") && !query.Has("owner") && !hasSeveral {
					defer cli.Say(a.Err, "to see the members of a proposal, add --proposal NAME")
				}
				defer warnOfArchived(a, list)
				if a.Output == cli.CSV {
					return writeChargesCSV(a.Out, list.Charges)
				}
				if a.ForPrograms() {
					return a.WriteDocument(list)
				}
				return a.WriteTable(chargeTable(list.Charges, a.OutWidth > 0), cli.Nothing(cmd, "nothing was charged that you may see")+seeBudgets)
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&owner, "owner", "", "only this owner: user:NAME, proposal:ID, programme:ID or tag:ID")
	f.StringVar(&by, "by", "site", "sum up by site or by user")
	f.Var(a.Time(&since, when.Back), "since", "only attempts from this time on, such as 2026-08-01")
	f.Var(a.Time(&until, when.Back), "until", "only attempts before this time")
	how.Flag(cmd)
	return cmd
}

// warnOfArchived adds no row, since scripts read each row's month.
func warnOfArchived(a *cli.App, use *accounting.Use) {
	for _, archived := range use.Archived {
		cli.Say(a.Err, "warning: these rows lack what is archived of %s: %s", archived.Period, cmp.Or(roundedCharges(archived.Charges), allotted(archived.Charges)))
	}
	for _, period := range use.Closed {
		cli.Say(a.Err, "warning: these rows lack the archived jobs of %s; `starling statement --period %[1]s` includes them", period)
	}
}

func chargeTable(charges []accounting.Charge, forPeople bool) *display.Table {
	t := display.NewTable(
		display.Column{Name: "month"},
		display.Column{Name: "site", Optional: true},
		display.Column{Name: "user", Optional: true, Flexible: true},
		display.Column{Name: "proposal", Optional: true},
		display.Column{Name: "attempts", Right: true},
		display.Column{Name: "charged", Flexible: true},
	)
	for _, c := range charges {
		charged := allotted(c.Charges)
		if forPeople {
			charged = cmp.Or(roundedCharges(c.Charges), charged)
		}
		t.Add(c.Month, string(c.Node), accounting.Party{ID: c.User, Name: c.UserName}.Label(), string(c.Proposal), strconv.Itoa(c.Attempts), charged)
	}
	return t
}

// roundedCharges lists the hours that were charged, and then the money.
func roundedCharges(charges []accounting.Quantity) string {
	var hours, money []string
	for _, q := range charges {
		in := accounting.BudgetID{Resource: q.Name, Unit: q.Unit}
		amount := in.Round(q.Amount.Format(q.Unit)) + " " + in.UnitName()
		if q.Name == accounting.Monetary {
			money = append(money, amount)
		} else if accounting.HourName(q.Name, q.Unit) != "" {
			hours = append(hours, amount)
		}
	}
	return strings.Join(append(hours, money...), ", ")
}

// writeChargesCSV writes a row for each resource of each sum.
func writeChargesCSV(to io.Writer, charges []accounting.Charge) error {
	rows := [][]string{{"month", "site", "proposal", "user", "name", "attempts", "resource", "unit", "charged"}}
	for _, c := range charges {
		whose := []string{c.Month, export.Text(string(c.Node)), export.Text(string(c.Proposal)), export.Text(string(c.User)), export.Text(c.UserName), strconv.Itoa(c.Attempts)}
		if len(c.Charges) == 0 {
			rows = append(rows, append(whose, "", "", "0"))
		}
		for _, q := range c.Charges {
			in := accounting.BudgetID{Resource: q.Name, Unit: q.Unit}
			rows = append(rows, slices.Concat(whose, export.ResourceCells(in), []string{export.AmountCell(in, q.Amount.Format(q.Unit))}))
		}
	}
	return export.WriteRows(to, rows)
}

package record

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewDispute(a *cli.App) *cobra.Command {
	var reason, answer string
	cmd := &cobra.Command{
		Use:   "dispute ATTEMPT (--reason TEXT | --answer TEXT)",
		Short: "Dispute the charge for an attempt to run a job",
		Long: `Dispute the charge for an attempt to run a job. ATTEMPT is an id that starling
history shows. You can also dispute a colleague's attempt that your proposal
paid for; give the full id of that attempt.

All sites record the dispute. The charge stands until the site that ran the
attempt corrects or refunds the charge, which closes the dispute. That site's
accountants and operators can also use --answer to close the dispute and keep
the charge.`,
		Example: `  starling dispute 01a29896-a327 --reason "the machine hung for an hour"
  starling dispute 01a29896-a327 --answer "the program was waiting for input"`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if strings.TrimSpace(reason+answer) == "" {
				return cli.Usage("say why, with --reason")
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			dispute, _, err := ofAttempt(a, cmd.Context(), c, args[0], func(ref string) (*accounting.Dispute, error) {
				if answer != "" {
					return c.AnswerDispute(cmd.Context(), ref, answer)
				}
				return c.Dispute(cmd.Context(), ref, reason)
			})
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(dispute)
			}
			printDispute(a, *dispute)
			return nil
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "what is wrong with the charge")
	cmd.Flags().StringVar(&answer, "answer", "", "close the dispute with this answer, and leave the charge unchanged")
	cmd.MarkFlagsMutuallyExclusive("reason", "answer")
	return cmd
}

func NewDisputes(a *cli.App) *cobra.Command {
	var all bool
	var how cli.Reading
	cmd := &cobra.Command{
		Use:   "disputes",
		Short: "List disputed charges",
		Long: `List the open disputes about your jobs and your proposals' accounts.
Accountants, auditors and operators see the disputes of all sites.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.Read(&how, func(c *client.Client) error {
				list, err := c.Disputes(cmd.Context(), all)
				if err != nil {
					return err
				}
				if a.ForPrograms() {
					return a.WriteDocument(list)
				}
				if len(list.Disputes) == 0 {
					cli.Say(a.Err, "no dispute is open that you may see")
				}
				for _, d := range list.Disputes {
					printDispute(a, d)
				}
				return nil
			})
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "also list answered disputes")
	how.Flag(cmd)
	return cmd
}

func printDispute(a *cli.App, d accounting.Dispute) {
	row := func(name, value string) { cli.Label(a.Out, a.OutWidth, len("  disputed  "), "  "+name, value) }
	said := func(r accounting.Remark) string {
		return display.Instant(r.Time.Time(), a.Now()) + ", by " + string(r.By) + ": " + r.Reason
	}
	cli.Say(a.Out, "attempt %s at %s", display.Clean(string(d.Ref)), display.Clean(string(d.Node)))
	row("charged", allotted(d.Charged)+" to "+d.Payer.String())
	row("disputed", said(d.Opened))
	if d.Answer == nil {
		row("answer", "none yet")
		return
	}
	row("answer", said(*d.Answer))
}

// allotted lists money and hours, which is what payers are allocated, or else whatever was charged.
func allotted(charges []accounting.Quantity) string {
	var parts []string
	for _, q := range charges {
		if q.Name == accounting.Monetary || accounting.HourName(q.Name, q.Unit) != "" {
			parts = append(parts, accounting.BudgetID{Resource: q.Name, Unit: q.Unit}.Describe(accounting.TotalOf(q.Amount)))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), exactly(charges), "nothing")
}

package record

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// pledgeFlags are the flags of what can be pledged.
var pledgeFlags = []struct {
	flag     string
	resource accounting.Resource
	usage    string
}{
	{"core-hours", accounting.CoreSeconds, "core-hours, such as 250000, 250k or 1.5M"},
	{"gpu-hours", accounting.GPUSeconds, "GPU-hours, such as 20000 or 20k"},
	{"storage", accounting.Storage, "storage throughout the period, such as 500TB or 2PiB"},
}

// NewPledge returns the command with which a site promises resources.
func NewPledge(a *cli.App) *cobra.Command {
	var period string
	cmd := &cobra.Command{
		Use:   "pledge",
		Short: "Pledge this site's core-hours, GPU-hours and storage",
		Long: `Record the resources that your node's site promises to deliver in a period. This
command is for the site's operators and accountants. "starling report" compares the
pledge with the resources delivered. A pledge doesn't limit any job.

A new amount replaces the amount pledged earlier for the same period. An amount of 0
withdraws the pledge for that resource. Resources that you don't name keep their
amounts. The pledge also records the speed of the site's cores
(site.computePerformance).`,
		Example: `  starling pledge --period 2027A --core-hours 1.5M --gpu-hours 20k
  starling pledge --period 2027A --storage 500TB`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var amounts []accounting.Quantity
			for _, p := range pledgeFlags {
				if f := cmd.Flags().Lookup(p.flag); f.Changed {
					q, ok := parsePledged(p.resource, f.Value.String())
					if !ok {
						return cli.Usage("--%s: %q is not %s", p.flag, f.Value.String(), p.usage)
					}
					amounts = append(amounts, q)
				}
			}
			if len(amounts) == 0 {
				return cli.Usage("say what is pledged: --core-hours, --gpu-hours or --storage")
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			pledge, err := c.Pledge(cmd.Context(), period, amounts)
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(pledge)
			}
			cli.Say(a.Out, "%s pledges for %s: %s", pledge.Node, pledge.Period, pledgedText(pledge.Amounts))
			return nil
		},
	}
	cmd.Flags().StringVar(&period, "period", "", periodUsage)
	for _, p := range pledgeFlags {
		cmd.Flags().String(p.flag, "", p.usage)
	}
	return cmd
}

const periodUsage = "a semester (2026B), a year (2026) or a month (2026-12) (default: this semester)"

// parsePledged reads hours with an optional k or M, or a size with its unit.
func parsePledged(resource accounting.Resource, text string) (accounting.Quantity, bool) {
	parts := regexp.MustCompile(`^(\d{1,3}(?:,\d{3})+|[\d.]+(?:e\d+)?) *([A-Za-z]*)$`).FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return accounting.Quantity{}, false
	}
	number, suffix, unit := strings.ReplaceAll(parts[1], ",", ""), strings.ToUpper(parts[2]), accounting.PledgeUnit(resource)
	if resource != accounting.Storage {
		exponent, known := map[string]string{"": "", "H": "", "K": "e3", "M": "e6"}[suffix]
		q, err := accounting.NewQuantity(resource, number+exponent, unit)
		return q, known && err == nil
	}
	if suffix != "" && !strings.HasSuffix(suffix, "B") {
		suffix += "B"
	}
	q, err := accounting.NewQuantity(resource, number, accounting.Unit(strings.Replace(suffix, "IB", "iB", 1)))
	if err != nil || suffix == "" && q.Amount != 0 {
		return q, false
	}
	q, err = accounting.ConvertUnit(q, unit)
	return q, err == nil
}

func pledgedText(amounts []accounting.Quantity) string {
	var parts []string
	for _, p := range pledgeFlags {
		for _, q := range amounts {
			switch {
			case q.Name != p.resource:
			case q.Name == accounting.Storage:
				parts = append(parts, terabytes(q.Value())+" TB of storage")
			default:
				parts = append(parts, figure(q.Value())+" "+strings.Replace(p.flag, "gpu", "GPU", 1))
			}
		}
	}
	if len(parts) == 0 {
		return "nothing"
	}
	return display.Clean(strings.Join(parts, ", "))
}

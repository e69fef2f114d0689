package record

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/text"
)

// reportFlags are passed to the node as parameters.
var reportFlags = []struct {
	flag, parameter, usage string
	apel, others           bool // the formats that it is for
}{
	{"period", "period", "2026B, 2026, 2026Q4, 2026-12, or a range: 2026-04..2027-03 (default: this semester)", true, true},
	{"site", "site", "only this site", true, true},
	{"by", "by", "show only one table, with all its rows: site, proposal or user", false, true},
	{"reference", "reference", "speed of the reference core for the column NORMALISED, in GFLOP/s (default 10)", false, true},
	{"vo", "vo", "for APEL: the virtual organisation", true, false},
	{"site-name", "siteName", "for APEL: the site's name in APEL (default: the node's name)", true, false},
	{"hepscore", "hepscore", "for APEL: the HEPScore23 benchmark score of one of the site's cores", true, false},
}

// NewReport returns the command that compares pledges with what was delivered.
func NewReport(a *cli.App) *cobra.Command {
	var how cli.Reading
	cmd := &cobra.Command{
		Use:   "report",
		Short: "Show what sites pledged and delivered, and who used it",
		Long: `Show what each site pledged and delivered in a period, and how much proposals and users
have used. Usage is counted in the month in which the work ended. Users see all sites,
their own usage, and their proposals' usage.

  UTILISATION  the delivered amount, as a percentage of the pledge
  NORMALISED   core-hours, scaled to a core of the reference speed. If a site
               states no speed, its core-hours are not scaled
  STORAGE      the storage that jobs had booked, averaged over the period
  AVAILABLE    the part of the time in which other sites could reach the node
  WAIT         the time from a job's earliest allowed start to its real start
  KWH, CO2E    energy and carbon, as the site's tariff estimates them

-o csv combines all tables into one. -o apel writes APEL summary records. If you send a
month's records to APEL again with a different --hepscore or --vo, APEL counts the month
twice.` + beginWithBudgets,
		Example: `  starling report
  starling report --period 2026Q4
  starling report --period 2026 --by proposal -o csv > 2026.csv
  starling report --period 2026-11 --site uksrc --hepscore 15.2 -o apel`,
		Args:        cobra.NoArgs,
		Annotations: map[string]string{cli.CSV: "yes", cli.APEL: "yes"},
		RunE: func(cmd *cobra.Command, _ []string) error {
			query, apel := url.Values{}, a.Output == cli.APEL
			for _, p := range reportFlags {
				switch f := cmd.Flags().Lookup(p.flag); {
				case !f.Changed:
				case apel && !p.apel:
					return cli.Usage("--%s is not for -o apel", p.flag)
				case !apel && !p.others:
					return cli.Usage("--%s is for -o apel only", p.flag)
				default:
					query.Set(p.parameter, f.Value.String())
				}
			}
			switch by := strings.ToLower(query.Get("by")); {
			case a.Proposal == "":
			case !apel && (by == "" || by == "proposal"):
				query.Set("by", "proposal")
				query.Set("proposal", a.Proposal)
			default:
				cli.Say(a.Err, "warning: this report isn't limited to a proposal; see `starling charges --proposal %s --by user`", display.ShellWord(a.Proposal))
			}
			return a.Read(&how, func(c *client.Client) error {
				err := writeReport(cmd.Context(), a, c, query)
				if client.RefusesParameter(err, "proposal") {
					cli.Say(a.Err, "warning: the node's release is too old to limit a report to a proposal")
					query.Del("proposal")
					err = writeReport(cmd.Context(), a, c, query)
				}
				return err
			})
		},
	}
	for _, p := range reportFlags {
		cmd.Flags().String(p.flag, "", p.usage)
	}
	how.Flag(cmd)
	return cmd
}

// topOwners is how many proposals and users a report lists, unless it is about them alone.
const topOwners = 10

func writeReport(ctx context.Context, a *cli.App, c *client.Client, query url.Values) error {
	if a.Output == cli.APEL {
		return c.ReportAPEL(ctx, query, a.Out)
	}
	report, err := c.Report(ctx, query)
	if err != nil {
		return err
	}
	switch {
	case a.Output == cli.CSV:
		err = c.ReportCSV(ctx, query, a.Out)
	case a.ForPrograms():
		err = a.WriteDocument(report)
	default:
		err = printReport(a, report, query.Has("by"))
	}
	for _, warning := range report.Warnings {
		cli.Say(a.Err, "warning: %s", display.Clean(warning))
	}
	return err
}

func printReport(a *cli.App, r *accounting.Report, allRows bool) error {
	start, end := r.Start.Time(), r.End.Time()
	title := fmt.Sprintf("report for %s, %s to %s", r.Period, start.Format("2 Jan 2006"), end.AddDate(0, 0, -1).Format("2 Jan 2006"))
	if now := a.Now(); now.After(start) && now.Before(end) {
		title += fmt.Sprintf(" (%.0f%% has passed)", 100*now.Sub(start).Seconds()/end.Sub(start).Seconds())
	}
	cli.Say(a.Out, "%s\nnormalised to cores of %g GFLOP/s", title, r.Reference)
	if len(r.Sites) > 0 {
		cli.Say(a.Out, "")
		if err := a.WriteTable(siteTable(r.Sites), ""); err != nil {
			return err
		}
		if err := printService(a, r.Sites); err != nil {
			return err
		}
	}
	for _, part := range []struct {
		by     accounting.Breakdown
		owners []accounting.OwnerReport
	}{{accounting.ByProposal, r.Proposals}, {accounting.ByUser, r.Users}} {
		shown := part.owners
		if len(shown) == 0 {
			continue
		}
		if !allRows {
			shown = shown[:min(len(shown), topOwners)]
		}
		cli.Say(a.Out, "")
		if err := a.WriteTable(ownerTable(part.by, shown), ""); err != nil {
			return err
		}
		if more := len(part.owners) - len(shown); more > 0 {
			cli.Say(a.Out, "and %d more: --by %s shows all", more, part.by)
		}
	}
	if len(r.Sites)+len(r.Proposals)+len(r.Users) == 0 {
		cli.Say(a.Err, "nothing was used in these dates that you may see"+seeBudgets)
	}
	return nil
}

func siteTable(sites []accounting.SiteReport) *display.Table {
	t := display.NewTable(
		display.Column{Name: "site", Flexible: true}, display.Column{Name: "resource"},
		display.Column{Name: "pledged", Right: true}, display.Column{Name: "delivered", Right: true},
		display.Column{Name: "utilisation", Right: true}, display.Column{Name: "normalised", Right: true},
	)
	var all accounting.SiteReport
	for _, s := range sites {
		addSite(t, string(s.Site), s)
		all.Pledged, all.Delivered = all.Pledged.Plus(s.Pledged), all.Delivered.Plus(s.Delivered)
	}
	if len(sites) > 1 {
		addSite(t, "(all)", all)
	}
	return t
}

// addSite adds the core-hours, and the other resources if there are any.
func addSite(t *display.Table, name string, s accounting.SiteReport) {
	add := func(resource string, pledged, delivered float64, format func(float64) string, normalised string) {
		if pledged > 0 {
			t.Add(name, resource, format(pledged), format(delivered), fmt.Sprintf("%.1f%%", 100*delivered/pledged), normalised)
		} else if delivered > 0 || normalised != "" {
			t.Add(name, resource, "-", format(delivered), "-", normalised)
		}
	}
	add("core-hours", s.Pledged.CoreHours, s.Delivered.CoreHours, figure, figure(s.Delivered.NormalisedCoreHours))
	add("GPU-hours", s.Pledged.GPUHours, s.Delivered.GPUHours, figure, "")
	add("storage (TB)", s.Pledged.StorageBytes, s.Delivered.StorageBytes, terabytes, "")
}

func ownerTable(by accounting.Breakdown, owners []accounting.OwnerReport) *display.Table {
	t := display.NewTable(
		display.Column{Name: string(by), Flexible: true}, display.Column{Name: "attempts", Right: true},
		display.Column{Name: "core-hours", Right: true}, display.Column{Name: "normalised", Right: true}, display.Column{Name: "GPU-hours", Right: true},
	)
	for _, o := range owners {
		name := cmp.Or(string(o.ID), "(none)")
		if o.Name != "" && o.Name != name {
			name = o.Name + " (" + name + ")"
		}
		t.Add(name, figure(float64(o.Attempts)), figure(o.Used.CoreHours), figure(o.Used.NormalisedCoreHours), figure(o.Used.GPUHours))
	}
	return t
}

func terabytes(bytes float64) string { return figure(bytes / 1e12) }

// figure writes a number with thousands separators, and with three digits if it is small.
func figure(n float64) string {
	const least = 0.0001
	switch {
	case 0 < n && n < least:
		return "<0.0001"
	case n < 100:
		return strconv.FormatFloat(n, 'g', 3, 64)
	}
	return text.Grouped(n)
}

package record

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

const twoSites = `

This command is for accountants and operators, and needs the approval of two sites. One
person at each site runs the same command at that site's node. At the first site, the
command exits with status 1, because the second approval is still missing. If you are an
accountant or operator at two sites, you need to run the command only once.`

// showRules makes a command that prints a part of the federation's rules.
func showRules(a *cli.App, cmd *cobra.Command, document func(*accounting.Rules) map[string]any, show func(*accounting.Rules) error) *cobra.Command {
	var how cli.Reading
	cmd.Args = cobra.NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return a.Read(&how, func(c *client.Client) error {
			rules, err := c.Rules(cmd.Context())
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(document(rules))
			}
			return show(rules)
		})
	}
	how.Flag(cmd)
	return cmd
}

func NewRates(a *cli.App) *cobra.Command {
	cmd := showRules(a, &cobra.Command{
		Use:   "rates",
		Short: "List the federation's exchange rates",
		Long: `List the federation's exchange rates. For example, if your allocation is in EUR
and a site charges in JPY, the site converts its price at the rate in force when
you accept the offer. If there is no such rate, the site makes you no offer.`,
	}, func(r *accounting.Rules) map[string]any { return map[string]any{"rates": r.Rates} }, func(r *accounting.Rules) error {
		t := display.NewTable(display.Column{Name: "rate"}, display.Column{Name: "since"}, display.Column{Name: "approved by", Flexible: true})
		for _, rate := range r.Rates {
			t.Add(rate.String(), display.Instant(rate.Time.Time(), a.Now()), accounting.JoinNames(rate.Sites))
		}
		return a.WriteTable(t, "there are no exchange rates; starling rates set records one")
	})
	cmd.AddCommand(&cobra.Command{
		Use:     "set CURRENCY PRICE CURRENCY",
		Short:   "Record an exchange rate",
		Long:    "Record what one unit of a currency costs in another currency. The rate converts in both\ndirections, and replaces the previous rate." + twoSites,
		Example: "  starling rates set EUR 160 JPY",
		Args:    cobra.ExactArgs(3),
		RunE: func(cmd *cobra.Command, args []string) error {
			price, err := accounting.CanonicalPrice(args[1])
			if err != nil {
				return cli.Usage("%q is not a price above 0; write the rate as in: starling rates set EUR 160 JPY", args[1])
			}
			rate := accounting.ExchangeRate{Base: currency(args[0]), Quote: currency(args[2]), Price: price}
			return a.Approve(cmd.Context(), accounting.Motion{Rate: &rate}, "", rate.String())
		},
	}, &cobra.Command{
		Use:     "remove CURRENCY CURRENCY",
		Short:   "Remove an exchange rate",
		Long:    "Remove the rate between two currencies. Jobs that were already accepted keep\ntheir rate." + twoSites,
		Example: "  starling rates remove EUR JPY",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			rate := accounting.ExchangeRate{Base: currency(args[0]), Quote: currency(args[1])}
			return a.Approve(cmd.Context(), accounting.Motion{Rate: &rate}, "", fmt.Sprintf("there is no rate between %s and %s", rate.Base, rate.Quote))
		},
	})
	return cmd
}

func currency(typed string) accounting.Unit { return accounting.Unit(strings.ToUpper(typed)) }

func NewGrantors(a *cli.App) *cobra.Command {
	cmd := showRules(a, &cobra.Command{
		Use:   "grantors",
		Short: "Show which sites may grant allocations",
		Long: `Show the sites whose accountants and operators may use starling allocate and starling
enrol. Until the federation names such sites with "starling grantors set", every site
may use both commands.`,
	}, func(r *accounting.Rules) map[string]any {
		return map[string]any{"grantors": r.Grantors, "requireGrants": r.RequireGrants}
	}, func(r *accounting.Rules) error {
		cli.Say(a.Out, "%s may allocate", display.Clean(accounting.Grantors{Sites: r.Grantors}.String()))
		if r.RequireGrants {
			cli.Say(a.Out, "%s", grantsRule(true))
		}
		return nil
	})
	var all bool
	set := &cobra.Command{
		Use:     "set (SITE… | --all)",
		Short:   "Name the sites that may grant allocations",
		Long:    "Replace the list of sites that may grant allocations. Allocations that other sites have\ngranted stay in force, but only the listed sites can change those allocations." + twoSites,
		Example: "  starling grantors set uksrc jpsrc",
		Args: func(_ *cobra.Command, args []string) error {
			if all != (len(args) == 0) {
				return cli.Usage("give the sites, or --all")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			var grantors accounting.Grantors
			for _, site := range strings.Fields(strings.ReplaceAll(strings.Join(args, " "), ",", " ")) {
				grantors.Sites = append(grantors.Sites, accounting.NodeName(strings.ToLower(site)))
			}
			if !all && len(grantors.Sites) == 0 {
				return cli.Usage("give the sites, or --all")
			}
			return a.Approve(cmd.Context(), accounting.Motion{Grantors: &grantors}, "", grantors.String()+" may allocate")
		},
	}
	set.Flags().BoolVar(&all, "all", false, "let every site allocate")
	cmd.AddCommand(set, newRequireGrants(a))
	return cmd
}

func newRequireGrants(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "require (on | off)",
		Short: "Refuse the jobs of proposals that have no grant",
		Long: `With "on", every site refuses a proposal's job that counts against no allocation. A user
who is in a proposal must name one, or have an allocation of their own. Other users
stay each site's matter (policy.requireAllocation). With "off", which is the default,
a proposal without an allocation has no limit.` + twoSites,
		Example: "  starling grantors require on",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || !strings.EqualFold(args[0], "on") && !strings.EqualFold(args[0], "off") {
				return cli.Usage("give on or off")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			on := strings.EqualFold(args[0], "on")
			err := a.Approve(cmd.Context(), accounting.Motion{RequireGrants: &on}, "", grantsRule(on))
			return explainOldSite(err, "requiring grants", "/requireGrants")
		},
	}
}

func grantsRule(required bool) string {
	if required {
		return "the jobs of proposals and of their members need a grant"
	}
	return "a proposal without a grant has no limit"
}

func NewApprovals(a *cli.App) *cobra.Command {
	return showRules(a, &cobra.Command{
		Use:   "approvals",
		Short: "List the changes that are waiting for a second site's approval",
		Long: `List the changes that one site has approved in the last seven days, and that still need
the approval of a second site. Two sites must approve each of these changes: changing an
exchange rate, naming the sites that may allocate (grantors), requiring grants, revoking
or reinstating a node, erasing a user, and changing the charges or allocations of a site
that was removed.

Each entry shows a command. To approve the change, run that command at your own
node. The list also shows erasures that some sites haven't finished.`,
	}, func(r *accounting.Rules) map[string]any { return map[string]any{"pending": r.Pending} }, func(r *accounting.Rules) error {
		if len(r.Pending) == 0 {
			cli.Say(a.Err, "no order that you may see waits for a second site")
		}
		for _, p := range r.Pending {
			text := fmt.Sprintf("%s at %s, %s: %s", p.By, p.Node, display.Instant(p.Time.Time(), a.Now()), p.Motion)
			if p.Reason != "" {
				text += " (" + p.Reason + ")"
			}
			cli.Say(a.Out, "%s", display.Clean(text))
			if p.Motion.Order != "" {
				fmt.Fprintln(a.Out, "  give the same order at another site")
				continue
			}
			fmt.Fprintf(a.Out, "  starling %s\n", display.Clean(commandOf(p.Motion)))
		}
		for _, e := range r.Erasures {
			cli.Say(a.Out, "%s is erased from the record, and not yet at %s", e.User, accounting.JoinNames(e.Waiting))
		}
		return nil
	})
}

// commandOf is what approves a motion.
func commandOf(m accounting.Motion) string {
	switch {
	case m.Rate != nil && m.Rate.Price == "":
		return fmt.Sprintf("rates remove %s %s", m.Rate.Base, m.Rate.Quote)
	case m.Rate != nil:
		return fmt.Sprintf("rates set %s %s %s", m.Rate.Base, m.Rate.Price, m.Rate.Quote)
	case m.Grantors != nil && len(m.Grantors.Sites) == 0:
		return "grantors set --all"
	case m.Grantors != nil:
		return "grantors set " + strings.ReplaceAll(m.Grantors.String(), ",", "")
	case m.RequireGrants != nil && *m.RequireGrants:
		return "grantors require on"
	case m.RequireGrants != nil:
		return "grantors require off"
	case m.Revoke != nil:
		return fmt.Sprintf("nodes revoke %s --fingerprint %s", m.Revoke.Node, m.Revoke.Fingerprint)
	case m.Erase != "": // an id is anybody's text, and this is pasted into a shell
		return "erase --yes -- '" + strings.ReplaceAll(string(m.Erase), "'", `'\''`) + "'"
	}
	return "nodes reinstate " + string(m.Reinstate)
}

package nodes

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/submission"
	"starling/cmd/starling/internal/when"
	"starling/federation/identity"
	"starling/node/broker/explain"
	"starling/node/policy"
)

func NewPolicy(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{Use: "policy", Short: "Show how a site's policy judges a request"}
	cmd.AddCommand(newPolicyCheck(a))
	return cmd
}

// checking is what `policy check` is told.
type checking struct {
	submission.Request
	config string
	whom   wire.PolicySubject
	at     time.Time
}

func newPolicyCheck(a *cli.App) *cobra.Command {
	q := &checking{}
	cmd := &cobra.Command{
		Use:   "check (-f FILE | [flags] SCRIPT | [flags] -- COMMAND…)",
		Short: "Explain how the policy judges a request, rule by rule",
		Long: `Explain how a site's policy judges a request, rule by rule. No offers are made.
The exit status is 1 if the policy denies the request.

Operators can check requests of other users. With --config, the check uses the policy in
a configuration file, and asks no node. The check therefore doesn't know how much of a
quota is already used.`,
		Example: `  starling policy check -f request.yaml
  starling policy check -f request.yaml --as alice --groups ska/pulsars
  starling policy check --config starling.yaml --as bob --image debian -- true`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			check, err := q.check(cmd.Context(), a, cmd, args)
			if err != nil || check == nil {
				return err
			}
			if a.ForPrograms() {
				err = a.WriteDocument(check)
			} else {
				err = printCheck(a, check)
			}
			if err == nil && check.Result != ivoa.Yes {
				return cli.ErrSaid
			}
			return err
		},
	}
	scriptFlags(&q.Request, cmd)
	q.Flags(cmd)
	f := cmd.Flags()
	f.StringVar(&q.config, "config", "", "check the policy in this configuration file, without a node")
	f.StringVar(&q.whom.User, "as", "", "check for this user (for operators; default: you)")
	f.StringSliceVar(&q.whom.Groups, "groups", nil, "groups of the user named by --as")
	f.StringVar(&q.whom.Issuer, "issuer", "", "token issuer of the user named by --as")
	f.Var(a.Time(&q.at, when.Forward), "at", "when the job would start, in UTC: 2026-12-01, \"tomorrow 22:00\" (default: now)")
	_ = cmd.MarkFlagFilename("config", "yaml", "yml")
	return cmd
}

// scriptFlags declares the further flags of `run` that a script may set, and keeps them out of the help.
func scriptFlags(q *submission.Request, cmd *cobra.Command) {
	q.ArrayFlags(cmd)
	f := cmd.Flags()
	// These say what `run` does on this machine, so no policy sees them.
	f.Bool("detach", false, "")
	f.Bool("sync", false, "")
	f.BoolP("quiet", "q", false, "")
	f.String("download", "", "")
	f.String("pick", "", "")
	f.VisitAll(func(flag *pflag.Flag) { flag.Hidden = true })
}

// check has a node decide or, with --config, decides here.
func (q *checking) check(ctx context.Context, a *cli.App, cmd *cobra.Command, command []string) (*wire.PolicyCheck, error) {
	q.Offline = q.config != ""
	q.ForOther = q.whom.User != ""
	command, err := q.ReadFlags(a, cmd, command)
	if err != nil {
		return nil, err
	}
	req, err := q.Build(a, cmd, command)
	if err != nil {
		return nil, err
	}
	if q.Print {
		_, err := a.Out.Write(req.Body)
		return nil, err
	}
	if q.config != "" {
		return q.offline(a, cmd, req, q.at)
	}
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	whom := q.whom
	if whom.User != "" { // another's proposal is what is said, not what pays for the call
		whom.Proposal, c.Proposal = c.Proposal, ""
	}
	return c.CheckPolicy(ctx, req, whom, q.at)
}

// offline tries the policy of a configuration file.
func (q *checking) offline(a *cli.App, cmd *cobra.Command, request client.Request, at time.Time) (*wire.PolicyCheck, error) {
	c, err := loadConfig(a, cmd.Flags(), settings{file: q.config})
	if err != nil {
		return nil, err
	}
	costs, err := c.Tariff.Costs()
	if err != nil {
		return nil, err
	}
	rules, err := c.CompilePolicy(costs.Units())
	if err != nil {
		return nil, err
	}
	var req ivoa.ExecutionRequest
	notices, err := ivoa.Decode(request.Media, request.Body, ivoa.DefaultLimits(), &req)
	if err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	if at.IsZero() {
		at = a.Now()
	}
	as := identity.Caller{
		User: cmp.Or(q.whom.User, "nobody"), Groups: q.whom.Groups, Roles: []identity.Role{identity.RoleUser},
		Proposal: cmp.Or(a.Proposal, a.Getenv("STARLING_PROPOSAL")), Subject: identity.Subject{Issuer: q.whom.Issuer},
	}
	return explain.Explainer{Name: identity.NodeName(c.Name), Policy: rules, Costs: costs, Offers: c.Offers, Urgent: c.Scheduling.Urgent}.Explain(as, &req, notices, request.Options.Priority, at.UTC())
}

// printCheck shows a decision and how it was come to.
func printCheck(a *cli.App, c *wire.PolicyCheck) error {
	who := display.Clean(c.As.User)
	if len(c.As.Groups) > 0 {
		who += ", in " + display.Clean(strings.Join(c.As.Groups, " "))
	}
	if c.As.Proposal != "" {
		who += ", for " + display.Clean(c.As.Proposal)
	}
	decided := "no rule forbids it"
	if c.Rule != "" {
		decided = "by " + display.Clean(c.Rule)
	}
	cli.Say(a.Out, "%s at %s for %s: %s", c.Result, display.Clean(string(c.Node)), who, decided)
	for _, text := range c.Messages {
		cli.Label(a.Out, a.OutWidth, 2, "", text)
	}
	o := c.Offer
	begins := display.Start(o.Start, a.Now())
	if a.Now().Sub(o.Start) > time.Minute { // --at
		begins = "at " + display.Instant(o.Start, a.Now())
	}
	cli.Label(a.Out, a.OutWidth, 2, "", fmt.Sprintf("judged for an offer that begins %s: %s, %d GiB memory%s",
		begins, display.Many(int(o.Cores), "core"), o.Memory, priceText(o.Price)))
	if len(c.Rules) > 0 {
		cli.Say(a.Out, "")
		if err := a.WriteTable(stepTable(c.Rules), ""); err != nil {
			return err
		}
	}
	if len(c.Caps) > 0 {
		cli.Say(a.Out, "")
		if err := a.WriteTable(capTable(c.Caps), ""); err != nil {
			return err
		}
	}
	if len(c.Quotas) == 0 {
		return nil
	}
	cli.Say(a.Out, "")
	if err := a.WriteTable(quotaTable(c.Quotas, c.Offline), ""); err != nil {
		return err
	}
	if c.Offline {
		cli.Say(a.Err, "only a node knows how much of a quota is used; leave --config out to ask one")
	}
	return nil
}

func priceText(price map[string]float64) string {
	if value, known := price[monetaryName]; known {
		return ", for " + display.Amount(value)
	}
	return ""
}

// monetaryName is the resource that money is.
const monetaryName = "monetary"

func stepTable(steps []wire.PolicyStep) *display.Table {
	t := display.NewTable(display.Column{Name: "rule", Flexible: true}, display.Column{Name: "then"}, display.Column{Name: "result"})
	for _, s := range steps {
		t.Add(s.Rule, s.Then, s.Result)
		if s.Detail != "" {
			t.Below(s.Detail)
		}
	}
	return t
}

func capTable(caps []wire.PolicyCap) *display.Table {
	t := display.NewTable(display.Column{Name: "cap"}, display.Column{Name: "most", Right: true}, display.Column{Name: "by rule", Flexible: true})
	for _, c := range caps {
		t.Add(c.What, policy.Ceiling{What: c.What, Most: c.Most}.String(), c.Rule)
	}
	return t
}

func quotaTable(list []wire.PolicyQuota, offline bool) *display.Table {
	t := display.NewTable(
		display.Column{Name: "quota", Flexible: true}, display.Column{Name: "of"}, display.Column{Name: "used", Right: true},
		display.Column{Name: "asked", Right: true}, display.Column{Name: "limit", Right: true}, display.Column{Name: "", Optional: true},
	)
	number := func(v float64) string { return strconv.FormatFloat(v, 'g', 6, 64) }
	for _, s := range list {
		used, note := number(s.Used), ""
		if offline {
			used = "?"
		}
		if s.Used+s.Asked > s.Limit {
			note = "over"
		}
		t.Add(strings.TrimSpace(s.For+" "+s.Name), s.What, used, number(s.Asked), number(s.Limit), note)
	}
	return t
}

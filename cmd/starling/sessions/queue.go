package sessions

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewQueue(a *cli.App) *cobra.Command {
	return siteReport(a, (*client.Client).Queue, printQueue, &cobra.Command{
		Use:   "queue",
		Short: "List waiting jobs, in order",
		Long: `List the waiting jobs at each site: first the jobs with a booked start time, then the
queued jobs in order, then the held jobs. A job with a reserved start begins by that
time. A job with an estimated start may begin earlier or later.

The list shows your own jobs, but the totals include everybody's jobs. Operators
and auditors see every job. If a site doesn't answer, a warning names the site.`,
		Example: `  starling queue
  starling queue --site uksrc --user alice`,
	})
}

func NewShares(a *cli.App) *cobra.Command {
	return siteReport(a, (*client.Client).Shares, printShares, &cobra.Command{
		Use:   "shares",
		Short: "Show fair shares, usage and standing",
		Long: `Show how each site is shared between accounts, such as proposals and users.

  SHARE     the part of the site that the account gets if all accounts have
            jobs waiting. The account gets more while others are idle
  USED      the account's part of everybody's recent usage at all sites. Booked
            and running jobs count in advance, with their expected run time
  CORE-H    the account's recent usage in core-hours, counted in the same way
  STANDING  the account's rank: jobs of the account ranked 1 start next

The shares and usage of a proposal's users add up to the proposal's figures.

You see your own accounts, and the proposals and programmes that contain them.
Operators and auditors see all accounts.
To let colleagues read a job, see "starling share".`,
		Example: `  starling shares --site uksrc`,
	})
}

// siteReport completes a command that prints a report of each site.
func siteReport[T any](a *cli.App, read func(*client.Client, context.Context, client.QueueFilter) (*ivoa.SiteList[T], error),
	show func(a *cli.App, report T, me string) error, cmd *cobra.Command,
) *cobra.Command {
	var filter client.QueueFilter
	cmd.Args = cobra.NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := cli.CheckSites(cmd, filter.Sites); err != nil {
			return err
		}
		c, err := a.Connect()
		if err != nil {
			return err
		}
		list, err := read(c, cmd.Context(), filter)
		if err != nil {
			return err
		}
		if a.ForPrograms() {
			err = a.WriteDocument(list)
		} else {
			err = printSites(cmd.Context(), a, c, list, show)
		}
		if err == nil && len(list.Sites) == 0 {
			return cli.ErrSaid
		}
		return err
	}
	f := cmd.Flags()
	f.StringSliceVar(&filter.Sites, "site", nil, "only these sites: NAME[,NAME]")
	f.StringVar(&filter.User, "user", "", "only rows of this user (for operators)")
	f.Var(cli.Positive(&filter.Limit), "limit", "number of rows for each site (default 100, at most 1000)")
	return cmd
}

func printSites[T any](ctx context.Context, a *cli.App, c *client.Client, list *ivoa.SiteList[T], show func(*cli.App, T, string) error) error {
	who, err := c.Whoami(ctx)
	if err != nil {
		return err
	}
	for i, report := range list.Sites {
		if i > 0 {
			cli.Say(a.Out, "")
		}
		if err := show(a, report, who.User); err != nil {
			return err
		}
	}
	printMessages(a, list.Messages)
	return nil
}

func printQueue(a *cli.App, q ivoa.SiteQueue, me string) error {
	cli.Say(a.Out, "%s: %d running, %d reserved, %d queued, %d held", display.Clean(q.Site), q.Running, q.Reserved, q.Queued, q.Held)
	if q.PendingRuns > 0 {
		cli.Say(a.Out, "and %s waiting in arrays that were submitted here", display.Many(q.PendingRuns, "run"))
	}
	t := display.NewTable(
		display.Column{Name: "pos", Right: true},
		display.Column{Name: "id", Short: display.Ids},
		display.Column{Name: "job", Flexible: true},
		display.Column{Name: "user", Flexible: true, Optional: true},
		display.Column{Name: "cores", Right: true},
		display.Column{Name: "prio", Optional: true},
		display.Column{Name: "starts in", Right: true},
		display.Column{Name: "reason"},
	)
	others := slices.ContainsFunc(q.Jobs, func(j ivoa.WaitingJob) bool { return j.User != me })
	for _, j := range q.Jobs {
		position := "-"
		if j.Position > 0 {
			position = strconv.Itoa(j.Position)
		}
		if others {
			j.User, j.Reason = userCell(j.User, j.UserName), display.Cut(j.Reason, maxReason)
		} else {
			j.User = ""
		}
		t.Add(position, j.UUID, display.Cut(cmp.Or(j.Name, j.Summary), mostCommand), j.User, strconv.FormatInt(j.Cores, 10), j.Priority, startCell(j, a.Now()), j.Reason)
	}
	return writeRows(a.Out, a.OutWidth, t, q.More)
}

// maxReason is the width that is left for the reason in a table of 80 columns that has all the others.
const maxReason = 12

// startCell says how long a job waits, and how sure that is.
func startCell(j ivoa.WaitingJob, now time.Time) string {
	if j.Start.IsZero() {
		return "-"
	}
	kind := ivoa.StartEstimated
	if j.Reserved {
		kind = ivoa.StartReserved + " "
	}
	return display.Duration(max(0, j.Start.Sub(now)).Round(time.Second)) + " " + kind
}

func printShares(a *cli.App, s ivoa.SiteShares, _ string) error {
	halfLife, _ := ivoa.ParseDuration(s.HalfLife)
	cli.Say(a.Out, "%s: usage at all sites, with a half-life of %s", display.Clean(s.Site), display.Duration(halfLife))
	t := display.NewTable(
		display.Column{Name: "account", Flexible: true},
		display.Column{Name: "weight", Right: true},
		display.Column{Name: "share", Right: true},
		display.Column{Name: "used", Right: true},
		display.Column{Name: "core-h", Right: true},
		display.Column{Name: "gpu-h", Right: true, Optional: true},
		display.Column{Name: "standing", Right: true},
		display.Column{Name: "cores", Right: true},
		display.Column{Name: "queued", Right: true},
	)
	for _, account := range s.Accounts {
		owner, gpus := "", ""
		for depth, name := range account.Path {
			owner = strings.Repeat("· ", depth) + name
		}
		if account.GPUHours > 0 {
			gpus = display.Amount(account.GPUHours)
		}
		t.Add(owner, strconv.FormatFloat(account.Weight, 'f', -1, 64), percent(account.Share), percent(account.Used), display.Amount(account.CoreHours), gpus,
			fmt.Sprintf("%d of %d", account.Rank, account.Siblings), strconv.FormatInt(account.RunningCores, 10), strconv.Itoa(account.Queued))
	}
	if t.Len() == 0 {
		cli.Say(a.Out, "no recent usage, and no jobs")
	}
	if t.Len() > 0 && a.OutWidth > 0 {
		cli.Say(a.Out, "Usage includes the expected run time of booked and running jobs.")
	}
	return writeRows(a.Out, a.OutWidth, t, s.More)
}

// percent rounds to the nearest, so that shares add up. display.Percent, which is for progress, rounds down. Small parts
// keep two significant digits, since all shares are small at a site with many users.
func percent(part float64) string {
	switch p := 100 * part; {
	case p >= 10 || p <= 0:
		return fmt.Sprintf("%.0f %%", p)
	case p >= 0.01:
		return fmt.Sprintf("%.2g %%", p)
	}
	return "<0.01 %"
}

// writeRows writes a table unless it is empty, and says how many rows are left out.
func writeRows(w io.Writer, width int, t *display.Table, more int) error {
	if t.Len() == 0 {
		return nil
	}
	err := t.Write(w, width)
	if more > 0 {
		cli.Say(w, "and %d more; --limit lists up to 1000", more)
	}
	return err
}

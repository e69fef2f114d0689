// Package archives has the commands that close periods, and that list, download and verify their archives.
package archives

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/federation/backoff"
)

// NewClose returns starling close.
func NewClose(a *cli.App) *cobra.Command {
	var order wire.ClosePeriod
	var cancel bool
	var to string
	cmd := &cobra.Command{
		Use:   "close PERIOD",
		Short: "Archive the attempts of a period, and free their space",
		Long: `Move the job history of a period from the nodes' shared database into a signed Parquet
archive. Balances, budgets and the totals of statements don't change. Archived attempts
can't be corrected, refunded or disputed any more.

The node writes the archive to its data directory and signs the archive. In a
federation, each site that ran jobs in the period must sign. To sign, an operator or
accountant runs starling close at that site's node. At least two sites must sign. After
the last signature, all nodes delete the archived attempts from the record.`,
		Example: `  starling close 2026A
  starling close 2026A --to /backup/starling
  starling close 2026A --cancel`,
		Args: argument(1, "one period, such as 2026A"),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if order.Period, err = periodOf(args[0]); err != nil {
				return err
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			if !cancel {
				return closePeriod(cmd.Context(), a, c, order, to)
			}
			if err := c.CancelClosing(cmd.Context(), order.Period); err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(map[string]any{"period": order.Period, "cancelled": true})
			}
			cli.Say(a.Out, "the closing of %s is cancelled; nothing was deleted", order.Period)
			return nil
		},
	}
	f := cmd.Flags()
	f.BoolVar(&order.Early, "early", false, "close the period before its end, and archive only finished attempts")
	f.StringVar(&to, "to", "", "also download the archive into this directory")
	f.BoolVar(&cancel, "cancel", false, "cancel the closing of a period that some sites have yet to sign")
	cmd.MarkFlagsMutuallyExclusive("cancel", "early")
	cmd.MarkFlagsMutuallyExclusive("cancel", "to")
	return cmd
}

// argument wants one at most, and at least so many.
func argument(least int, what string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) < least || len(args) > 1 {
			return cli.Usage("name %s", what)
		}
		return nil
	}
}

// periodOf reads a period, and a semester in either case.
func periodOf(typed string) (accounting.Period, error) {
	if semester := accounting.Period(strings.ToUpper(typed)); isSemester(semester) {
		return semester, nil
	}
	if period := accounting.Period(typed); period.Validate() == nil {
		return period, nil
	}
	return "", cli.Usage("%.40q is no period; name one such as 2026A (February to July) or 2026B (August to January)", typed)
}

func isSemester(p accounting.Period) bool {
	_, _, is := p.Semester()
	return is
}

func closePeriod(ctx context.Context, a *cli.App, c *client.Client, order wire.ClosePeriod, to string) error {
	first, err := c.ClosePeriod(ctx, order)
	if err != nil {
		return err
	}
	last, err := await(ctx, a, c, first)
	if err != nil {
		return err
	}
	if a.ForPrograms() {
		err = a.WriteDocument(last)
	} else {
		describe(a, last, first.Duplicate && first.State == accounting.Closed)
	}
	if err != nil || to == "" {
		return err
	}
	return download(ctx, a, c, last.Closing, to)
}

const (
	pollEvery     = 200 * time.Millisecond
	progressEvery = 10 * time.Second
)

// await follows a closing until it is done, or waits for other sites.
func await(ctx context.Context, a *cli.App, c *client.Client, now wire.Archive) (wire.Archive, error) {
	for shown := time.Now(); now.Writing || now.State == accounting.Removing; {
		if time.Since(shown) > progressEvery {
			shown = time.Now()
			cli.Say(a.Err, "%s: %s (this goes on without you)", now.Period, stateOf(now))
		}
		backoff.Sleep(ctx, pollEvery)
		list, err := c.Archives(ctx, now.Period)
		if err != nil {
			return now, err
		}
		if len(list.Archives) < now.Part || list.Archives[now.Part-1].Began != now.Began {
			return now, fmt.Errorf("the closing of %s was cancelled meanwhile; starling audit --action close shows by whom", now.Period)
		}
		now = list.Archives[now.Part-1]
	}
	switch {
	case now.Error != "":
		return now, fmt.Errorf("this site has not signed %s: %s", now.Period, now.Error)
	case now.State == accounting.Signing && now.Directory == "":
		return now, fmt.Errorf("the node was restarted before it had signed %s; run the command again", now.Period)
	}
	return now, nil
}

func describe(a *cli.App, c wire.Archive, before bool) {
	switch {
	case before:
		cli.Say(a.Out, "%s was closed before, and no attempt of it has ended since", c.Period)
	case c.State == accounting.Closed:
		cli.Say(a.Out, "%s is closed: %s archived and removed from the record", nameOf(c.Period, c.Part), attempts(c.Removed))
	default:
		cli.Say(a.Out, "%s is signed here: %s archived, none removed yet", nameOf(c.Period, c.Part), attempts(c.Seal.Attempts))
	}
	if c.Directory != "" {
		cli.Say(a.Out, "the node has the archive in %s", c.Directory)
	}
	cli.Say(a.Out, "signed by %s", signersOf(c.Closing))
	if c.State == accounting.Signing {
		cli.Say(a.Out, "%s, where an operator runs: starling close %s", stateOf(c), c.Period)
	}
}

func attempts(n int64) string {
	if n == 1 {
		return "1 attempt"
	}
	return fmt.Sprintf("%d attempts", n)
}

func nameOf(period accounting.Period, part int) string {
	if part == 1 {
		return string(period)
	}
	return fmt.Sprintf("%s (part %d)", period, part)
}

func signersOf(c accounting.Closing) string {
	var sites []accounting.NodeName
	for _, s := range c.Signatures {
		sites = append(sites, s.Node)
	}
	return joined(sites)
}

func joined(sites []accounting.NodeName) string {
	names := make([]string, len(sites))
	for i, site := range sites {
		names[i] = string(site)
	}
	return strings.Join(names, ", ")
}

// stateOf says what is going on with a closing.
func stateOf(c wire.Archive) string {
	switch {
	case c.Writing:
		return attempts(c.Written) + " written"
	case c.State == accounting.Removing:
		return fmt.Sprintf("%d of %s removed", c.Removed, attempts(c.Seal.Attempts))
	case c.State == accounting.Closed:
		return "closed"
	case c.Witness && len(c.Awaited) > 0:
		return "waiting for " + joined(c.Awaited) + " and one more site"
	case len(c.Awaited) > 0:
		return "waiting for " + joined(c.Awaited)
	}
	return "waiting for one more site"
}

package record

import (
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/when"
)

func NewAudit(a *cli.App) *cobra.Command {
	var filter client.AuditFilter
	var how cli.Reading
	var all, denied bool
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "List who did what, and what was refused",
		Long: `List who did what at which node, what was refused, and by which rule. The
newest records come first.

Operators and auditors see all records. Other users see the records of their own
requests. With -o csv or -o jsonl, the output contains all records that match, unless
--limit is given.`,
		Example: `  starling audit --denied --since yesterday
  starling audit --object 019a9c1e-6e2b-8000-8000-3f1c0a9b7d21
  starling audit --user alice -o csv > alice.csv`,
		Args:        cobra.NoArgs,
		Annotations: map[string]string{cli.CSV: "yes", cli.Lines: "yes"},
		RunE: func(cmd *cobra.Command, _ []string) error {
			if denied {
				filter.Decision = string(accounting.Denied)
			}
			return a.Read(&how, func(c *client.Client) error {
				if a.Output == cli.CSV || a.Output == cli.Lines {
					return c.Export(cmd.Context(), filter, cli.MediaType(a.Output), a.Out)
				}
				list, err := c.Audit(cmd.Context(), filter, all)
				if err != nil {
					return err
				}
				return printAudit(a, cmd, list)
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&filter.User, "user", "", "only requests of this user")
	f.StringVar(&filter.Action, "action", "", "only this action: accept, cancel, allocate, …")
	f.StringVar(&filter.Object, "object", "", "only records about this object: session:UUID, or a UUID alone")
	f.StringVar(&filter.Decision, "decision", "", "only these decisions: allowed or denied")
	f.BoolVar(&denied, "denied", false, "only denied requests")
	f.StringVar(&filter.At, "at", "", "only decisions of this node")
	f.StringVar(&filter.Trace, "trace", "", "only records of the request with this trace id; the node gives the id in the Starling-Trace header of its answer")
	f.Var(a.Time(&filter.Since, when.Back), "since", "only records from this time on: 2026-12-20, yesterday, 24h")
	f.Var(a.Time(&filter.Until, when.Back), "until", "only records before this time")
	f.BoolVar(&filter.Oldest, "oldest", false, "list the oldest records first")
	f.Var(cli.Positive(&filter.Limit), "limit", "number of entries on each page of the list")
	f.BoolVar(&all, "all-pages", false, "list all entries; without this flag, a long list stops after its first page")
	cmd.MarkFlagsMutuallyExclusive("decision", "denied")
	how.Flag(cmd)
	return cmd
}

// printAudit lists audit records.
func printAudit(a *cli.App, cmd *cobra.Command, list *client.AuditList) error {
	if a.ForPrograms() {
		return a.WriteDocument(list)
	}
	if err := a.WriteTable(auditTable(list.Audit, a.Now()), cli.Nothing(cmd, "there are no audit records")); err != nil {
		return err
	}
	a.More(list.Next)
	return nil
}

// auditTable has two lines of each record: an object's name is half a line by itself.
func auditTable(entries []accounting.AuditEntry, now time.Time) *display.Table {
	t := display.NewTable(
		display.Column{Name: "time", Right: true},
		display.Column{Name: "decision"},
		display.Column{Name: "user", Flexible: true},
		display.Column{Name: "action"},
		display.Column{Name: "node"},
		display.Column{Name: "times", Right: true, Optional: true},
		display.Column{Name: "on record", Optional: true},
	)
	for _, e := range entries {
		times := ""
		if e.Count > 1 {
			times = display.Amount(float64(e.Count))
		}
		t.Add(display.Instant(e.Time.Time(), now), string(e.Decision), string(e.User), e.Action, through(e), times, notYet(e.Pending))
		below := e.Object + ", by " + e.Rule
		if e.Reason != "" {
			below += ": " + e.Reason
		}
		t.Below(below)
	}
	return t
}

// through names the node that decided, and those that it was asked through, the
// nearest first.
func through(e accounting.AuditEntry) string {
	path := []string{string(e.Node)}
	for _, node := range slices.Backward(e.Via) {
		path = append(path, string(node))
	}
	return strings.Join(path, " via ")
}

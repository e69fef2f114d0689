package record

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/when"
)

func NewHistory(a *cli.App) *cobra.Command {
	var filter client.HistoryFilter
	var how cli.Reading
	var all, updates bool
	cmd := &cobra.Command{
		Use:   "history [ATTEMPT|JOB]",
		Short: "List the attempts to run jobs, or show one attempt",
		Long: `List the attempts to run jobs, the newest first, or show one attempt in full. If you
name a job, starling history shows that job's attempts.

With -o csv or -o jsonl, the output contains all attempts that match, unless --limit is
given.`,
		Example: `  starling history --phase failed
  starling history --owner proposal:P-7 --since 2026-08-01 -o csv > P-7.csv
  starling history -o jsonl | jq .session`,
		Args:        cli.OneOrNone("an attempt"),
		Annotations: map[string]string{cli.CSV: "yes", cli.Lines: "yes"},
		RunE: func(cmd *cobra.Command, args []string) error {
			if updates && len(args) == 0 {
				return cli.Usage("--updates needs an attempt: starling history ATTEMPT --updates")
			}
			exported := a.Output == cli.CSV || a.Output == cli.Lines
			if exported && len(args) > 0 {
				return cli.Usage("--format: a single attempt is available as table, json or yaml")
			}
			filter.Phase = cli.Phase(filter.Phase)
			namesJob := len(args) > 0 || filter.Session != "" || filter.Trace != ""
			switch {
			case !namesJob:
				filter.Owner = a.OwnerOr(filter.Owner)
			case a.Proposal != "": // a wrapper may give it to every command, whoever has paid for this job
				cli.Say(a.Err, "warning: --proposal has no effect on the history of a given job")
			}
			return a.Read(&how, func(c *client.Client) (err error) {
				if filter.Session != "" {
					if filter.Session, err = a.Find(cmd.Context(), c, filter.Session); err != nil {
						return err
					}
					explainArray(a, cmd.Context(), c, filter.Session)
				}
				switch {
				case exported:
					return c.Export(cmd.Context(), filter, cli.MediaType(a.Output), a.Out)
				case updates:
					list, _, err := ofAttempt(a, cmd.Context(), c, args[0], func(ref string) (*client.UpdateList, error) {
						return c.Updates(cmd.Context(), ref, filter.Limit, all)
					})
					if err != nil {
						return err
					}
					return printUpdates(a, cmd, list)
				case len(args) == 1:
					entry, _, err := ofAttempt(a, cmd.Context(), c, args[0], func(ref string) (*accounting.HistoryEntry, error) {
						return c.HistoryEntry(cmd.Context(), ref)
					})
					var many *several
					if errors.As(err, &many) {
						filter.Session = many.session
						break
					}
					if err != nil {
						return err
					}
					return PrintEntry(a, entry)
				}
				if a.ForPrograms() {
					list, err := c.History(cmd.Context(), filter, all)
					if err != nil {
						return err
					}
					return a.WriteDocument(list)
				}
				t, add := HistoryTable(a.Now(), display.Ids)
				next, err := c.HistoryRows(cmd.Context(), filter, all, add)
				if err != nil {
					return err
				}
				nothing := "nothing has run yet, or all of it is archived"
				if a.Proposal != "" {
					nothing = "none that you may see; `starling statement --jobs --proposal " + display.ShellWord(a.Proposal) + "` lists the jobs of all members"
				}
				if err := a.WriteTable(t, cli.Nothing(cmd, nothing)); err != nil {
					return err
				}
				a.More(next)
				return nil
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&filter.Owner, "owner", "", "only this owner: user:NAME, group:ID, proposal:ID, programme:ID or tag:ID")
	f.StringVar(&filter.Session, "job", "", "only attempts to run this job")
	f.StringVar(&filter.Phase, "phase", "", "only attempts in this phase")
	f.StringVar(&filter.User, "user", "", "only attempts of this user (for operators)")
	f.StringVar(&filter.At, "site", "", "only attempts at this site")
	f.StringVar(&filter.Trace, "trace", "", "only jobs accepted by the request with this trace id")
	f.Var(a.Time(&filter.Since, when.Back), "since", "only attempts started at or after this time: 2026-12-20, yesterday, 24h")
	f.Var(a.Time(&filter.Until, when.Back), "until", "only attempts started before this time")
	f.Var(cli.Positive(&filter.Limit), "limit", "number of entries on each page of the list")
	f.BoolVar(&updates, "updates", false, "list everything that the executor reported about the attempt")
	f.BoolVar(&all, "all-pages", false, "list all entries; without this flag, a long list stops after its first page")
	cli.FlagAliases(cmd, map[string]string{"session": "job", "at": "site"})
	how.Flag(cmd)
	return cmd
}

// HistoryTable returns a table of attempts, and what adds one. Short shortens their ids to those
// that the reader can use; nil: none.
func HistoryTable(now time.Time, short func([]string) []string) (t *display.Table, add func(accounting.HistoryRow)) {
	t = display.NewTable(
		display.Column{Name: "attempt", Short: short},
		display.Column{Name: "name", Flexible: true, Optional: true},
		display.Column{Name: "phase", Paint: display.ColourPhase},
		display.Column{Name: "opened", Right: true},
		display.Column{Name: "took", Right: true},
		display.Column{Name: "charged", Right: true, Flexible: true, Optional: true},
		display.Column{Name: "on record", Optional: true},
	)
	return t, func(h accounting.HistoryRow) {
		charged := ""
		if h.Charged != nil {
			charged = display.Quantities([]accounting.Quantity{*h.Charged})
		}
		t.Add(string(h.HistoryRef), h.Name, phaseOf(h), display.Instant(h.Opened.Time(), now), took(h.Opened, h.Ended), charged, notYet(h.Pending))
	}
}

// notYet marks what only the node knows of that was asked.
func notYet(pending bool) string {
	if pending {
		return "pending"
	}
	return ""
}

// took says how long an attempt took, from despatch to completion.
func took(opened, ended accounting.Instant) string {
	if ended.IsZero() {
		return ""
	}
	return display.Duration(ended.Time().Sub(opened.Time()))
}

// PrintEntry shows the whole record of one attempt.
func PrintEntry(a *cli.App, h *accounting.HistoryEntry) error {
	if a.ForPrograms() {
		return a.WriteDocument(h)
	}
	now := a.Now()
	row := func(name, value string) { cli.Label(a.Out, a.OutWidth, len("executor  "), name, value) }
	row("attempt", string(h.HistoryRef))
	row("job", string(h.Session)+", attempt "+display.Amount(float64(h.Attempt)))
	row("name", h.Name)
	row("phase", phaseOf(h.Row()))
	row("on record", notYet(h.Pending))
	row("site", string(h.Node))
	row("executor", cmp.Or(h.ExecutorName, string(h.Executor)))
	row("user", named(string(h.Owners.User.ID), h.Owners.User.Name))
	row("paid by", h.Owners.Payer().String()+", "+string(h.Period))
	row("opened", display.Instant(h.Opened.Time(), now))
	row("started", display.Instant(h.Started.Time(), now))
	row("ended", display.Instant(h.Ended.Time(), now))
	row("took", took(h.Opened, h.Ended))
	booked, measured := display.Resources(inForce(h))
	row("booked", booked)
	row("measured", measured)
	if h.Corrected != nil {
		row("reported", display.Quantities(h.Resources))
	}
	row("estimate", display.Quantities(h.Estimate))
	if len(h.Adjustments) > 0 {
		row("priced", display.Quantities(h.Charges))
	}
	for _, adjustment := range h.Adjustments {
		row(adjustmentLabel(adjustment), adjustmentText(adjustment))
	}
	row("charged", display.Quantities(h.Billed()))
	if h.Exchange != (accounting.ExchangeRate{}) {
		row("exchange", h.Exchange.String())
	}
	if h.Failure != nil {
		row("failure", failureText(h.Failure))
	}
	for _, action := range h.Actions {
		row("action", action.ID+actionTime(action))
	}
	for _, e := range h.Exposures {
		row("exposure", exposureText(e, now))
		for _, f := range e.Files {
			row("", fileText(f))
		}
	}
	for _, f := range latest(h.Files) {
		row("file", fileText(f))
	}
	if h.Omitted > 0 {
		row("and", display.Many(h.Omitted, "more report")+": starling history "+string(h.HistoryRef)+" --updates --all-pages")
	}
	for _, q := range h.Quality {
		row("quality", q.ID+" "+display.Amount(q.Value)+" "+q.Description)
	}
	for _, l := range h.Log {
		row("log", display.Instant(l.Time.Time(), now)+" "+l.Text)
	}
	for _, n := range h.Notes {
		row("note", display.Instant(n.Time.Time(), now)+" "+n.Text)
	}
	return nil
}

// named is an id with the name that people know it by.
func named(id, name string) string {
	if name == "" || name == id {
		return id
	}
	return id + " (" + name + ")"
}

// latest leaves the earlier reports of a file out: it grew since.
func latest(files []accounting.File) []accounting.File {
	var kept []accounting.File
	for i, f := range files {
		again := func(later accounting.File) bool { return later.Name == f.Name }
		if !slices.ContainsFunc(files[i+1:], again) {
			kept = append(kept, f)
		}
	}
	return kept
}

func failureText(f *accounting.Failure) string {
	text := f.Message
	if f.Code != 0 {
		text += ", code " + strconv.Itoa(f.Code)
	}
	if f.Retry {
		text += ", to be tried again"
	}
	if f.VetoSeconds > 0 {
		text += ", not within " + display.Duration(time.Duration(f.VetoSeconds)*time.Second)
	}
	return text
}

func exposureText(e accounting.Exposure, now time.Time) string {
	text := e.ID
	if !e.Start.IsZero() {
		text += ", " + display.Instant(e.Start.Time(), now)
	}
	if !e.Start.IsZero() && !e.End.IsZero() {
		text += ", " + display.Duration(e.End.Time().Sub(e.Start.Time()))
	}
	return text
}

func fileText(f accounting.File) string {
	text := f.Name + ", " + display.Size(f.Bytes)
	if f.Location != "" {
		text += ", " + f.Location
	}
	return text
}

// printUpdates shows what was reported of an attempt, as it was recorded.
func printUpdates(a *cli.App, cmd *cobra.Command, list *client.UpdateList) error {
	if a.ForPrograms() {
		return a.WriteDocument(list)
	}
	t := display.NewTable(
		display.Column{Name: "key"},
		display.Column{Name: "time", Right: true},
		display.Column{Name: "recorded", Right: true, Optional: true},
		display.Column{Name: "type"},
		display.Column{Name: "what", Flexible: true},
	)
	now := a.Now()
	for _, u := range list.Updates {
		t.Add(string(u.Key), display.Instant(u.Time.Time(), now), display.Instant(u.Recorded.Time(), now), string(u.Type), updateText(u, now))
	}
	if err := a.WriteTable(t, cli.Nothing(cmd, "the executor reported nothing")); err != nil {
		return err
	}
	a.More(list.Next)
	return nil
}

func updateText(u accounting.Update, now time.Time) string {
	switch {
	case u.Exposure != nil:
		return exposureText(*u.Exposure, now) + ", " + display.Many(len(u.Exposure.Files), "file")
	case u.File != nil:
		return fileText(*u.File)
	}
	return strings.TrimSpace(u.Action + " " + u.Text)
}

func actionTime(action accounting.Action) string {
	if !action.Failed.IsZero() {
		return ", failed: " + action.Message
	}
	if action.Completed.IsZero() || action.Started.IsZero() {
		return ""
	}
	return ", " + display.Duration(action.Completed.Time().Sub(action.Started.Time()))
}

// phaseOf is an attempt's phase as people are told it.
func phaseOf(h accounting.HistoryRow) string {
	if h.Superseded {
		return "SUPERSEDED"
	}
	return string(h.Phase)
}

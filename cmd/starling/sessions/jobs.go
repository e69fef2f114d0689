package sessions

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/when"
)

func NewJobs(a *cli.App) *cobra.Command {
	var filter client.SessionFilter
	var everything, all, queue bool
	var pattern string
	cmd := &cobra.Command{
		Use:     "jobs [JOB]",
		Aliases: []string{"sessions"},
		Short:   "List your jobs, or show one",
		Long: `List your jobs at all sites, the newest first, or show one job. Offers that you didn't
accept are listed only if you give --all, or if the output format is JSON or YAML.

JOB is the job's id, the beginning of its id, or its name. All commands
accept these three forms.

With --proposal, the list shows the jobs that this proposal pays for: your own, and
those that other members have shared. The proposal's managers get all its jobs, with
their sizes and costs.

With -o csv, each job has a row with its run time, peak memory, exit status and cost.
For an array as JOB, the rows are its runs.

If a site doesn't answer, that site's jobs are listed with their last known phase, and a
warning names the site.`,
		Args: cli.OneOrNone("a job"),
		Example: `  starling jobs --phase running,waiting
  starling jobs --match 'night1-*'
  starling jobs --part-of fit -o csv > runs.csv
  starling jobs -o json --all-pages`,
		Annotations:       map[string]string{cli.CSV: "yes"},
		ValidArgsFunction: completeSessions(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkPattern(cmd, pattern); err != nil {
				return err
			}
			c, err := a.ConnectWithoutPayer()
			if err != nil {
				return err
			}
			filter.Proposal = a.Proposal
			if len(args) == 1 {
				id, err := a.Find(cmd.Context(), c, args[0])
				if err != nil {
					return withMatchAdvice(a, args[0], err)
				}
				session, err := c.Session(cmd.Context(), id)
				if err != nil {
					return err
				}
				if a.Output == cli.CSV {
					return writeJobCSV(cmd.Context(), a, c, session)
				}
				shown := session
				if a.ForPrograms() {
					addExitCode(cmd.Context(), c, session)
				} else if run, _ := c.RunOf(cmd.Context(), session); run != nil { // else the job itself says what it can
					shown, session = asOneJob(session, run), run
				}
				if err := leadWithAnswer(cmd.Context(), a, c, session); err != nil {
					return err
				}
				if err := printSession(a, shown); err != nil || a.ForPrograms() {
					return err
				}
				return tellDetails(a.WithNotes(a.Out, a.OutWidth), cmd.Context(), c, session) // this is what was asked for
			}
			member, err := resolveMember(cmd.Context(), c, &filter)
			if err != nil {
				return err
			}
			if member.Unseen {
				cli.Say(a.Err, "warning: %v", cli.Unseen(cmd.Context(), c, member))
			}
			if filter.PartOf != "" {
				if filter.PartOf, err = a.Find(cmd.Context(), c, filter.PartOf); err != nil {
					return err
				}
			}
			filter.Parts = queue
			if queue && len(filter.Phases) == 0 {
				filter.Phases = client.Names(active)
			}
			if len(filter.Phases) == 0 && !everything && (!a.ForPrograms() || a.Output == cli.CSV) {
				filter.Phases = client.Names(client.Ran)
			}
			for i, phase := range filter.Phases {
				if filter.Phases[i] = cli.Phase(phase); filter.Phases[i] == "DESPATCHED" { // an attempt's phase, which explain shows
					filter.Phases[i] = string(ivoa.SessionWaiting)
					cli.Say(a.Err, "despatched jobs are among the waiting ones; `starling history --phase despatched` lists only them")
				}
			}
			if hasWildcards(filter.Name) && !a.ForPrograms() {
				defer adviseMatch(a, filter.Name)
			}
			if a.ForPrograms() || pattern != "" {
				return printWhole(a, cmd, c, filter, all || pattern != "" || a.Output == cli.CSV, pattern)
			}
			if queue {
				list, err := c.SessionsWithPlaces(cmd.Context(), filter, all)
				if err != nil {
					return err
				}
				return printTable(a, cmd, queueTable(list.Sessions, a.Now()), list.Messages, list.Next)
			}
			t, addTimed := sessionTable(a.Now())
			if a.OutWidth > 0 && filter.Proposal == "" && !all { // rows have no times, and whole jobs are too large for long lists
				list, err := c.Sessions(cmd.Context(), filter, false)
				if err != nil {
					return err
				}
				for _, s := range list.Sessions {
					addTimed(s.Row(), timeCell(s, a.Now()))
				}
				return printTable(a, cmd, t, list.Messages, list.Next)
			}
			add := func(row ivoa.SessionRow) { addTimed(row, "") }
			if filter.Proposal != "" {
				who, err := c.Whoami(cmd.Context())
				if err != nil {
					return err
				}
				if slices.Contains(who.Manages, filter.Proposal) {
					return printManaged(a, cmd, c, filter, all, who.User)
				}
				t, add = proposalTable(a.Now(), who.User)
			}
			next, messages, err := c.SessionRows(cmd.Context(), filter, all, add)
			if err != nil {
				return err
			}
			return printTable(a, cmd, t, messages, next)
		},
	}
	f := cmd.Flags()
	f.StringSliceVar(&filter.Phases, "phase", nil, "only jobs in these phases: "+strings.ToLower(strings.Join(client.Names(client.Ran), ", ")))
	f.StringVar(&filter.Owner, "user", "", "only jobs of this user (for operators, and with --proposal for its managers)")
	f.StringVar(&filter.Name, "name", "", "only jobs with this name")
	matchFlag(cmd, &pattern, "only")
	f.Var(a.Time(&filter.Since, when.Back), "since", "only jobs created at or after this time: 2026-12-20, yesterday, 24h")
	f.Var(a.Time(&filter.Until, when.Back), "until", "only jobs created before this time")
	f.StringVar(&filter.PartOf, "part-of", "", "only the runs of this array, or the steps of this workflow")
	f.BoolVar(&filter.Here, "here", false, "only jobs at the site you are connected to (--node)")
	f.Var(cli.Positive(&filter.Limit), "limit", "number of entries on each page of the list")
	f.BoolVar(&everything, "all", false, "also list offers that were not accepted")
	f.BoolVar(&queue, "all-users", false, "list the waiting and running jobs of all users (for operators)")
	f.BoolVar(&all, "all-pages", false, "list all entries; without this flag, a long list stops after its first page")
	cli.FlagAliases(cmd, map[string]string{"owner": "user"})
	return cmd
}

// printWhole lists the jobs whose names match a pattern, if there is one, from their whole documents.
func printWhole(a *cli.App, cmd *cobra.Command, c *client.Client, filter client.SessionFilter, all bool, pattern string) error {
	list, err := c.Sessions(cmd.Context(), filter, all)
	if err != nil {
		return err
	}
	list.Sessions = slices.DeleteFunc(list.Sessions, func(s *ivoa.Session) bool { return !matches(pattern, s.Name()) })
	switch {
	case a.Output == cli.CSV:
		return writeJobsCSV(cmd.Context(), a, c, list)
	case a.ForPrograms():
		return a.WriteIVOA(list)
	}
	t, add := sessionTable(a.Now())
	for _, s := range list.Sessions {
		add(s.Row(), timeCell(s, a.Now()))
	}
	return printTable(a, cmd, t, list.Messages, "")
}

// printTable shows a list of sessions, and says what is missing and whether it goes on.
func printTable(a *cli.App, cmd *cobra.Command, t *display.Table, messages []ivoa.Message, next string) error {
	nothing := "you have run nothing yet; --all lists offers, too"
	if a.Proposal != "" {
		nothing = "proposal " + a.Proposal + " has paid for none of your jobs, and no member has shared one"
	}
	if err := a.WriteTable(t, cli.Nothing(cmd, nothing)); err != nil {
		return err
	}
	printMessages(a, warnings(messages))
	a.More(next)
	return nil
}

// sessionTable returns a table of sessions, and what adds one.
func sessionTable(now time.Time) (t *display.Table, add func(row ivoa.SessionRow, time string)) {
	t = display.NewTable(
		display.Column{Name: "id", Short: display.Ids},
		display.Column{Name: "name", Flexible: true, Optional: true},
		display.Column{Name: "command", Flexible: true, Fallback: true},
		display.Column{Name: "phase", Paint: display.ColourPhase},
		display.Column{Name: "site", Optional: true},
		display.Column{Name: "created", Right: true, Dispensable: true},
		display.Column{Name: "time", Right: true, Optional: true},
		display.Column{Name: "runs", Optional: true},
		display.Column{Name: "user", Optional: true},
	)
	return t, func(s ivoa.SessionRow, time string) {
		site := s.Site
		if s.Simulated {
			site += simulated
		}
		t.Add(s.UUID, s.Name, display.Cut(s.Summary, mostCommand), string(s.Phase), site, display.Instant(s.Created.Time, now), time, seriesCell(s.Repeats, s.Array), s.User)
	}
}

// timeCell says how long a job has run, or when it is to start.
func timeCell(s *ivoa.Session, now time.Time) string {
	start := factsOf(s).start
	switch {
	case s.Array != nil, isHeld(s.Waiting), isDeferred(s.Waiting), isParked(s.Waiting):
	case s.Waiting != nil && start.After(now):
		return display.In(start, now)
	case s.Waiting == nil && !s.Started.IsZero():
		return display.Duration(max(0, cmp.Or(s.ChargedUntil.Time, s.Ended.Time, now).Sub(s.Started.Time)).Round(time.Second))
	}
	return ""
}

// mostCommand is how much of a command a table shows, in characters.
const mostCommand = 30

// queueTable shows who waits or runs, and where.
func queueTable(sessions []*ivoa.Session, now time.Time) *display.Table {
	t := display.NewTable(
		display.Column{Name: "id", Short: display.Ids},
		display.Column{Name: "name", Flexible: true, Optional: true, Terminal: true},
		display.Column{Name: "user", Flexible: true},
		display.Column{Name: "phase", Paint: display.ColourPhase},
		display.Column{Name: "cores", Right: true},
		display.Column{Name: "start", Right: true},
		display.Column{Name: "site", Terminal: true},
		display.Column{Name: "executor", Pipe: true},
		display.Column{Name: "reason", Flexible: true, Optional: true},
	)
	for _, s := range sessions {
		f, place := factsOf(s), map[string]string{}
		for _, m := range messagesOf(&s.Component) {
			if m.Kind == ivoa.MessageQueue {
				place = m.Values
			}
		}
		t.Add(s.UUID(), s.Name(), userCell(place["user"], place["userName"]), string(s.Phase), f.cores, display.Instant(f.start, now), f.site, place["executor"], place["reason"])
	}
	return t
}

// userCell puts a user's name before the issuer's id, which is often opaque, and is cut first.
func userCell(id, name string) string {
	return accounting.Party{ID: accounting.OwnerID(id), Name: name}.Label()
}

// ownerLabel is "" for the reader's own job. Older nodes send only the id.
func ownerLabel(s *ivoa.Session) string {
	for _, m := range cmp.Or(s.Meta, new(ivoa.Metadata)).Messages {
		if m.Kind == ivoa.MessageUser {
			return cmp.Or(m.Values["label"], m.Values["user"])
		}
	}
	return ""
}

// waitingText continues the line with a session's start.
func waitingText(w *ivoa.Waiting) (text string) {
	if w == nil {
		return ""
	}
	if text = ", " + w.Start; w.Ahead != nil {
		text += ", " + display.Many(int(*w.Ahead), "job") + " ahead"
	}
	return text
}

// limitText has all digits, since its user has typed them.
func limitText(s *ivoa.Session) string {
	if s.MaxCost == nil {
		return ""
	}
	text := strings.TrimSpace(strconv.FormatFloat(s.MaxCost.Value, 'f', -1, 64) + " " + display.Clean(s.MaxCost.Unit))
	if s.Array != nil && !s.Array.Single {
		text += " for each run"
	}
	if s.MaxCost.Unit == "" {
		text += ", in the currency of the site that takes it"
	}
	return text + " (--max-cost)"
}

// printSession shows one session in words.
func printSession(a *cli.App, s *ivoa.Session) error {
	if a.ForPrograms() {
		return a.WriteIVOA(s)
	}
	f, now := factsOf(s), a.Now()
	row := func(name, value string) { cli.Label(a.Out, a.OutWidth, len("priority "), name, value) }
	row("job", s.UUID())
	row("name", s.Name())
	row("owner", ownerLabel(s))
	if s.SharedWith != "" {
		row("shared", "with proposal "+s.SharedWith)
	}
	row("phase", string(s.Phase))
	row("runs", seriesText(s.Repeats, s.Array))
	if s.Phase == ivoa.SessionWaiting {
		row("after", strings.Join(client.Predecessors(s), ", "))
	}
	if !s.Expires.IsZero() {
		row("expires", display.Instant(s.Expires.Time, now)+" ("+display.In(s.Expires.Time, now)+")")
	}
	row("site", f.site)
	over := client.Terminal(s.Phase)
	switch {
	case isHeld(s.Waiting):
		row("start", "when it is released")
	case isParked(s.Waiting):
		row("start", "when an executor that can run it takes work")
	case isDeferred(s.Waiting), client.Single(s) && !over:
		row("start", "when "+awaited(s))
	case !f.start.IsZero() && !over:
		row("start", display.Instant(f.start, now)+" ("+display.In(f.start, now)+")"+waitingText(s.Waiting))
	}
	row("priority", s.Priority)
	row("for", lengthText(f.length))
	row("cores", f.cores)
	row("memory", f.memory)
	row("gpus", f.gpus)
	row("with", strings.Join(f.attributes, ", "))
	cost := f.cost(ivoa.CostMonetary)
	if over && cost != "" {
		cost += " (estimated)" // what was charged follows
	}
	if !over || a.OutWidth == 0 {
		row("cost", cost)
	}
	row("limit", limitText(s))
	row("notify", notifyText(s.Notify))
	messages := messagesOf(&s.Component)
	if over {
		messages = warnings(messages) // why it was offered matters no more
	}
	printMessages(a, messages)
	return nil
}

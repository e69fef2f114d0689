package sessions

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/client"
	"starling/api/cost"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/identity"
)

// watchArray follows an array to its end, and tells how its runs ended. Of a lone run that began
// after others it shows what that has printed.
func watchArray(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session, tail bool, results destination) error {
	id := session.UUID()
	told, err := followSession(a, ctx, c, session, a.NewProgress(), nil)
	if errors.Is(err, context.Canceled) {
		cli.Say(a.Err, "the runs go on\n`starling watch %s` follows them\n`starling cancel %[1]s` stops them", shortID(a, id))
	}
	if err != nil {
		return err
	}
	if session, err = c.Session(ctx, id); err != nil {
		return err
	}
	all, err := runsOf(a, ctx, c, id)
	if err != nil {
		return err
	}
	if a.ForPrograms() {
		addExitCode(ctx, c, session)
		err = a.WriteIVOA(session)
	} else {
		if tail && all.lone() {
			if err = all.print(ctx, client.Stdout, false); client.NotFound(err) {
				err = nil
			}
		}
		all.summarise(ctx, session, told, results)
	}
	if err == nil && results.sync != nil && all.lone() {
		err = results.sync.writeBack(a, ctx, c, all.list[0])
	}
	if err == nil && results.dir != "" {
		err = all.download(ctx, results.dir)
	}
	if err == nil && session.Phase != ivoa.SessionCompleted {
		return cli.ErrSaid
	}
	return err
}

// lone reports whether there is one run, without an index.
func (r *runs) lone() bool { return len(r.list) == 1 && r.list[0].Part == "" }

// runs are those of an array.
type runs struct {
	app    *cli.App
	client *client.Client
	of     string
	since  time.Time // when it was asked for
	list   []*ivoa.Session
	// job is the array or the workflow. Its parts include the runs whose results are lost, which list hasn't.
	job       *ivoa.Session
	parts     []*ivoa.Session
	lacksSite bool
	single    bool // it is one job that waits for others
	// missing says which runs have begun and are not in the list, and unfinished which have not ended, or that none ran.
	missing, unfinished error
}

// spent is what the job has cost with its runs or steps. It waits a moment for charges that are on their way.
func (r *runs) spent(ctx context.Context) (spent cost.Cost) {
	await(r.app, ctx, func() bool {
		attempts := r.attempts(ctx)
		spent = cost.Of(cost.Facts{Job: r.job, Parts: r.parts, Attempts: attempts, LacksSite: r.lacksSite})
		if isColleagues(r.job) && len(attempts) == 0 { // only a role would show them
			spent = cost.Cost{Final: true}
		}
		return spent.Final || r.lacksSite || r.missing != nil
	})
	return spent
}

// tellSpent prints a cost, with what was booked.
func tellSpent(a *cli.App, spent cost.Cost) {
	if a.ErrWidth > 0 {
		point(a, "cost", spent.Answer)
		tellResources(a, &spent.Total)
		return
	}
	if len(spent.Total.Resources)+len(spent.Total.Charges) > 0 {
		tellAttempt(a, &spent.Total)
	}
	if !spent.Final {
		point(a, "record", "some runs are not on record yet, and not counted here; `starling statement` will have them")
	}
}

// fewRuns are asked for one by one; for more, all that ran meanwhile is listed.
const fewRuns = 20

// attempts are those at all runs.
func (r *runs) attempts(ctx context.Context) (list []accounting.HistoryEntry) {
	ours, filters := map[string]bool{}, []client.HistoryFilter(nil)
	all := r.parts
	if r.job.Array == nil { // a workflow's engine has attempts too
		all = append(slices.Clip(all), r.job)
	}
	for _, run := range all {
		ours[run.UUID()] = true
		filters = append(filters, client.HistoryFilter{Session: run.UUID()})
	}
	if len(filters) > fewRuns {
		last := slices.MaxFunc(all, func(a, b *ivoa.Session) int { return a.Ended.Compare(b.Ended.Time) })
		filters = []client.HistoryFilter{{Since: r.since, Until: last.Ended.Add(time.Second), Limit: 1000}}
		if slices.ContainsFunc(all, func(run *ivoa.Session) bool { return !client.Terminal(run.Phase) }) {
			filters[0].Until = time.Time{}
		}
	}
	err := client.InOrder(ctx, filters, fewRuns, func(ctx context.Context, filter client.HistoryFilter) *client.HistoryList {
		page, err := r.client.History(ctx, filter, true)
		if err != nil {
			return nil
		}
		return page
	}, func(_ client.HistoryFilter, page *client.HistoryList) error {
		if page == nil {
			return errors.New("the history can't be read")
		}
		list = append(list, page.History...)
		return nil
	})
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(list, func(h accounting.HistoryEntry) bool { return !ours[string(h.Session)] })
}

// runsOf returns the runs of a session that is an array; nil: it is none.
func runsOf(a *cli.App, ctx context.Context, c *client.Client, id string) (*runs, error) {
	session, err := c.Session(ctx, id)
	if client.NotFound(err) { // what it has left says so itself
		return nil, nil
	}
	if err != nil || session.Array == nil {
		return nil, err
	}
	list, err := c.Parts(ctx, session.UUID(), time.Time{})
	if err != nil {
		return nil, err
	}
	printMessages(a, warnings(list.Messages))
	parts := slices.Clone(list.Sessions)
	list.Sessions = slices.DeleteFunc(list.Sessions, func(run *ivoa.Session) bool { return run.ResultsLost() != "" })
	var since time.Time
	if made, err := identity.ParseUUID(session.UUID()); err == nil {
		since = time.UnixMilli(made.Milliseconds())
	}
	for _, run := range list.Sessions { // a rerun has those of earlier arrays
		if created := run.NeedMeta().Created.Time; !created.IsZero() && created.Before(since) {
			since = created
		}
	}
	r := &runs{app: a, client: c, of: display.Ids([]string{session.UUID()})[0], since: since, list: list.Sessions, single: client.Single(session)}
	r.job, r.parts, r.lacksSite = session, parts, len(warnings(list.Messages)) > 0
	array := session.Array
	if lacking := int(array.Completed) - countIn(list.Sessions, ivoa.SessionCompleted); lacking > 0 || len(warnings(list.Messages)) > 0 && len(list.Sessions) < int(array.Runs) {
		r.missing = fmt.Errorf("only %d of %s can be reached at present; try again when all sites answer", len(list.Sessions), display.Many(int(array.Runs), "run"))
		if !r.lacksSite {
			r.missing = fmt.Errorf("%w. If the array is a colleague's, the other runs may not be shared with you", r.missing)
		}
	}
	if lost := len(parts) - len(list.Sessions); lost > 0 {
		r.missing = fmt.Errorf("only %d of %s can be reached: the results of %d were lost with their site, unless it returns; `starling rerun %s --failed` makes them again",
			len(list.Sessions), display.Many(int(array.Runs), "run"), lost, r.of)
	}
	switch {
	case client.Terminal(session.Phase):
		if r.missing == nil && !slices.ContainsFunc(r.list, func(run *ivoa.Session) bool { return !neverRan(run) }) {
			r.unfinished = errNeverRan(r.of, session.Phase)
		}
	case session.Unreachable() != "":
		r.unfinished = errUnknownEnd(session, r.of)
	case r.single:
		r.unfinished = fmt.Errorf("the job has not ended; `starling wait %s` waits for it", r.of)
	default:
		r.unfinished = fmt.Errorf("the array has not ended: %s; `starling wait %s` waits for it", arrayText(array), r.of)
	}
	return r, nil
}

func countIn(list []*ivoa.Session, phase ivoa.SessionPhase) (n int) {
	for _, s := range list {
		if s.Phase == phase {
			n++
		}
	}
	return n
}

// labelled writes a label before each line.
type labelled struct {
	to    io.Writer
	label string
	open  bool // the last line isn't at its end
}

// Write implements io.Writer.
func (l *labelled) Write(p []byte) (int, error) {
	for line := range bytes.Lines(p) {
		if !l.open {
			if _, err := io.WriteString(l.to, l.label); err != nil {
				return 0, err
			}
		}
		if _, err := l.to.Write(line); err != nil {
			return 0, err
		}
		l.open = !bytes.HasSuffix(line, []byte("\n"))
	}
	return len(p), nil
}

func (l *labelled) end() error {
	if !l.open {
		return nil
	}
	_, err := io.WriteString(l.to, "\n")
	return err
}

// arrayText says how far an array has come: "12 of 50 completed, 4 running".
func arrayText(array *ivoa.Array) string {
	if array.Unlisted {
		return "its files have not been listed"
	}
	text := fmt.Sprintf("%d of %s completed", array.Completed, display.Many(int(array.Runs), "run"))
	if array.Stalled != "" {
		text = "stalled (" + display.Clean(array.Stalled) + "): " + text
	} else if array.Running > 0 {
		text += fmt.Sprintf(", %d under way", array.Running)
	}
	if array.Failed > array.Cancelled {
		text += fmt.Sprintf(", %d failed", array.Failed-array.Cancelled)
	}
	if array.Cancelled > 0 {
		text += fmt.Sprintf(", %d cancelled", array.Cancelled)
	}
	if array.Held != "" {
		text += ", held: " + display.Some(strings.Split(display.Clean(array.Held), ","), 3)
	}
	return text
}

package sessions

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/client"
	"starling/api/cost"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// tellEnd tells how a session ended and when, with its warnings. cost continues the first line.
func tellEnd(a *cli.App, session *ivoa.Session, told *story, cost string) {
	times := told.times()
	if len(session.After) > 0 && len(session.Connectors) == 0 { // it has had no attempt
		times = " before it started"
	}
	if series := seriesText(session.Repeats, session.Array); series != "" {
		times, cost = ": "+series, cost+"; the last one:"
	}
	cli.Say(a.Err, "%s%s%s%s", session.Phase, at(factsOf(session).site), times, cost)
	if session.Phase == ivoa.SessionFailed && told.failedStep != "" { // most engines don't end with the cause
		printMessages(a, []ivoa.Message{{Level: ivoa.LevelError, Text: told.failedStep}})
	}
	printMessages(a, told.unsaid(session))
}

// tellAttempts says what the last attempt at a session booked, cost and left, and how to get
// it. What the node doesn't know is left out.
func tellAttempts(a *cli.App, ctx context.Context, c *client.Client, job *ivoa.Session) {
	attempts, err := attemptsOf(ctx, c, job.UUID())
	spent := cost.Of(cost.Facts{Job: job, Attempts: attempts, LacksHistory: err != nil})
	if a.ErrWidth > 0 && (len(attempts) > 0 || !isColleagues(job)) {
		tellSpent(a, spent)
	} else if len(attempts) > 0 { // scripts read the lines of the last attempt
		tellAttempt(a, &attempts[0])
		if sum := money(spent.Total.Charges); sum != money(attempts[0].Billed()) {
			point(a, "in all", sum+" for "+display.Many(len(attempts), "attempt"))
		}
	}
	if results, err := c.Results(ctx, job.UUID(), ""); err == nil {
		tellFiles(a, job.UUID(), results)
	}
}

// recordPatience is how long the record of what has ended at another site may take to come.
const recordPatience = 3 * time.Second

// await reports whether something comes on record within recordPatience.
func await(a *cli.App, ctx context.Context, recorded func() bool) bool {
	const looks = 30
	for range looks {
		if recorded() {
			return true
		}
		if a.Sleep(ctx, recordPatience/looks) != nil {
			break
		}
	}
	return false
}

// times says how long a session waited and ran.
func (s *story) times() string {
	if s.accepted.IsZero() || s.ended.IsZero() {
		return ""
	}
	if s.running.IsZero() || s.ended.Equal(s.running) {
		return " after " + display.Duration(s.ended.Sub(s.accepted))
	}
	return ": waited " + display.Duration(s.running.Sub(s.accepted)) + ", ran " + display.Duration(s.ended.Sub(s.running))
}

// point writes one point of the ending.
func point(a *cli.App, name, text string) {
	cli.Label(a.Err, a.ErrWidth, len("  footprint  "), strings.TrimRight("  "+name, " "), text)
}

// tellAttempt says what the last attempt booked and cost.
func tellAttempt(a *cli.App, h *accounting.HistoryEntry) {
	charged, estimate := money(h.Billed()), money(h.Estimate)
	if charged == "" && estimate != "" {
		charged = "nothing"
	}
	if estimate != "" {
		charged += ", of " + estimate + " estimated"
	}
	point(a, "charged", charged)
	tellResources(a, h)
}

func tellResources(a *cli.App, h *accounting.HistoryEntry) {
	point(a, "footprint", footprint(h.Billed()))
	booked, measured := display.Resources(h.Resources)
	if a.ErrWidth > 0 {
		point(a, "occupied", display.Occupied(h.Resources))
	} else { // scripts read the record's names
		point(a, "booked", booked)
	}
	point(a, "measured", measured)
}

// money is what is to be paid, or "".
func money(list []accounting.Quantity) string {
	return display.Quantities(only(list, accounting.Monetary))
}

// footprint is energy and carbon, or "".
func footprint(list []accounting.Quantity) string {
	return display.Quantities(only(list, accounting.Energy, accounting.Carbon))
}

// only returns the quantities of some resources.
func only(list []accounting.Quantity, names ...accounting.Resource) []accounting.Quantity {
	return slices.DeleteFunc(slices.Clone(list), func(q accounting.Quantity) bool {
		return !slices.Contains(names, q.Name)
	})
}

// maxNamed is how many files are named at the end of a session.
const maxNamed = 10

// writtenFiles returns the first page of a session's files, and the number and size of all, without standard output and error.
func writtenFiles(results *client.Results) (files []client.File, count int, bytes int64) {
	count, bytes = int(results.TotalFiles), results.TotalBytes
	for _, f := range results.Files {
		if f.Name == client.Stdout || f.Name == client.Stderr {
			count, bytes = count-1, bytes-f.Bytes
			continue
		}
		files = append(files, f)
	}
	return files, count, bytes
}

// tellFiles lists a session's files.
func tellFiles(a *cli.App, id string, results *client.Results) {
	files, count, total := writtenFiles(results)
	if count+len(results.Others) == 0 {
		return
	}
	point(a, "files", display.Many(count, "file")+", "+display.Size(total)+":")
	files = files[:min(len(files), maxNamed)]
	for _, f := range files {
		point(a, "", f.Name+", "+display.Size(f.Bytes))
	}
	if count > len(files) {
		point(a, "", "and "+display.Many(count-len(files), "more file"))
	}
	for _, o := range results.Others[:min(len(results.Others), maxNamed)] {
		point(a, "", otherText(o))
	}
	point(a, "", "`starling files "+display.Ids([]string{id})[0]+" --all -d DIR` downloads them")
}

// lastLines is how much of its standard error is shown of a failed session.
const (
	lastLines = 10
	lastBytes = 4096
)

// tellLastLines shows the end of the first of a session's streams that has any text. Typed is how the user can name it.
func tellLastLines(a *cli.App, ctx context.Context, c *client.Client, id, typed string, streams ...string) (shown bool) {
	for _, stream := range streams {
		end := &lastPart{}
		if c.CopyOutput(ctx, id, stream, false, end) != nil || len(bytes.TrimSpace(end.kept)) == 0 {
			continue
		}
		if stream == client.Stderr {
			cli.Say(a.Err, "  last lines of standard error (`starling logs --stderr %s` shows all):", typed)
		} else {
			cli.Say(a.Err, "  last lines of standard output (`starling logs %s` shows all):", typed)
		}
		lines := bytes.Split(bytes.TrimSpace(end.kept), []byte("\n"))
		for _, line := range lines[max(0, len(lines)-lastLines):] {
			cli.Say(a.Err, "  | %s", display.Clean(string(line)))
		}
		return true
	}
	return false
}

// tellStderr shows the end of a session's standard error.
func tellStderr(a *cli.App, ctx context.Context, c *client.Client, id string) {
	tellLastLines(a, ctx, c, id, display.Ids([]string{id})[0], client.Stderr)
}

// lastPart keeps the end of what is written to it.
type lastPart struct{ kept []byte }

func (l *lastPart) Write(p []byte) (int, error) {
	l.kept = append(l.kept, p...)
	if len(l.kept) > lastBytes {
		l.kept = append(l.kept[:0], l.kept[len(l.kept)-lastBytes:]...)
	}
	return len(p), nil
}

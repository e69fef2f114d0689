package sessions

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/client"
	"starling/cmd/starling/internal/display"
)

// tellEnd tells how a session ended, and when.
func tellEnd(a *cli.App, session *ivoa.Session, told *story) {
	times := told.times()
	if series := seriesText(session.Repeats, session.Array); series != "" {
		times = ": " + series + "; of the last one:"
	}
	cli.Say(a.Err, "%s%s%s", session.Phase, at(factsOf(session).site), times)
	if session.Phase == ivoa.SessionFailed && told.failedStep != "" { // most engines don't end with the cause
		printMessages(a, []ivoa.Message{{Level: ivoa.LevelError, Text: told.failedStep}})
	}
	printMessages(a, warnings(messagesOf(&session.Component)))
}

// tellAttempts says what the last attempt at a session used, cost and left, and how to get
// it. What the node doesn't know is left out.
func tellAttempts(a *cli.App, ctx context.Context, c *client.Client, id string) {
	if last := lastAttempt(ctx, c, id); last != nil {
		tellAttempt(a, last)
	}
	if results, err := c.Results(ctx, id, ""); err == nil {
		tellFiles(a, id, results)
	}
}

// lastAttempt is the last one at a session; nil: none is known.
func lastAttempt(ctx context.Context, c *client.Client, id string) *accounting.HistoryEntry {
	attempts, err := c.History(ctx, client.HistoryFilter{Session: id, Limit: 1}, false)
	if err != nil || len(attempts.History) == 0 {
		return nil
	}
	return &attempts.History[0]
}

// recordPatience is how long the record of what has ended at another site may take to come.
const recordPatience = 3 * time.Second

// awaitRecord waits for it.
func awaitRecord(a *cli.App, ctx context.Context, c *client.Client, id string) {
	await(a, ctx, func() bool {
		last := lastAttempt(ctx, c, id)
		return last != nil && !last.Ended.IsZero()
	})
}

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

// tellAttempt says what the last attempt used and cost.
func tellAttempt(a *cli.App, h *accounting.HistoryEntry) {
	charged, estimate := money(h.Billed()), money(h.Estimate)
	if charged == "" && estimate != "" {
		charged = "nothing"
	}
	if estimate != "" {
		charged += ", of " + estimate + " estimated"
	}
	point(a, "charged", charged)
	point(a, "footprint", footprint(h.Billed()))
	point(a, "used", display.Quantities(h.Resources))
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

// tellFiles names what a session has left, but for the output that was shown.
func tellFiles(a *cli.App, id string, results *client.Results) {
	count, total := int(results.TotalFiles), results.TotalBytes
	files := slices.DeleteFunc(results.Files, func(f client.File) bool {
		printed := f.Name == client.Stdout || f.Name == client.Stderr
		if printed {
			count, total = count-1, total-f.Bytes
		}
		return printed
	})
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
	point(a, "", "`starling files "+id+" --all -d DIR` fetches them")
}

// lastLines is how much of its standard error is shown of a failed session.
const (
	lastLines = 10
	lastBytes = 4096
)

// tellStderr shows the end of a session's standard error.
func tellStderr(a *cli.App, ctx context.Context, c *client.Client, id string) {
	end := &lastPart{}
	if c.CopyOutput(ctx, id, client.Stderr, false, end) != nil {
		return
	}
	lines := bytes.Split(bytes.TrimSpace(end.kept), []byte("\n"))
	if len(lines[0]) == 0 {
		return
	}
	cli.Say(a.Err, "  the end of its standard error (all of it: `starling logs --stderr %s`):", id)
	for _, line := range lines[max(0, len(lines)-lastLines):] {
		cli.Say(a.Err, "  | %s", display.Clean(string(line)))
	}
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

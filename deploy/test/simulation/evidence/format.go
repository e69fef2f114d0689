package evidence

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	clockLayout = "15:04:05.000"
	// maxEntryBytes bounds an entry where the number of entries is bounded. Most changes of a job fit.
	maxEntryBytes = 900
)

// format prints entries, with names such as <alice7> in place of ids.
func (e *Evidence) format(entries []entry) string {
	var pairs []string
	for id, name := range e.names {
		if name != "" {
			name = "<" + name + ">"
		}
		pairs = append(pairs, id, name)
	}
	replacer := strings.NewReplacer(append(pairs, "\n", "\n"+strings.Repeat(" ", len(clockLayout)+1))...)
	var out strings.Builder
	today := ""
	for _, line := range entries {
		if day := line.at.Format(time.DateOnly); day != today {
			today = day
			out.WriteString(day + "\n")
		}
		fmt.Fprintf(&out, "%s %s\n", line.at.Format(clockLayout), replacer.Replace(line.String()))
	}
	return out.String()
}

// String returns the entry with its source, and a log line without slog's keys for level and message.
func (e entry) String() string {
	if e.source == History {
		return e.text
	}
	level, rest, isLine := strings.Cut(strings.TrimPrefix(e.text, "level="), " msg=")
	if !isLine || !e.isLog() {
		return e.source + " " + e.text
	}
	if quoted, err := strconv.QuotedPrefix(rest); err == nil {
		rest = e.attribute("msg") + rest[len(quoted):]
	}
	if level == "DEBUG" {
		return e.source + " " + rest
	}
	return e.source + " " + level + " " + rest
}

// formatWithin is format for at most maxEntries; 0 is no limit. It leaves out the routine first, and then the middle.
func (e *Evidence) formatWithin(entries []entry, maxEntries int) string {
	if maxEntries == 0 {
		return e.format(entries)
	}
	shown := slices.Clone(entries)
	if len(shown) > maxEntries {
		shown = slices.DeleteFunc(shown, e.isRoutine)
	}
	for i, line := range shown {
		if len(line.text) > maxEntryBytes {
			shown[i].text = strings.ToValidUTF8(line.text[:maxEntryBytes], "") + " […]"
		}
	}
	var text string
	if len(shown) > maxEntries {
		head := maxEntries / 2
		text = e.format(shown[:head]) + "[…]\n" + e.format(shown[len(shown)-(maxEntries-head):])
	} else {
		text = e.format(shown)
	}
	if cut := len(entries) - min(len(shown), maxEntries); cut > 0 {
		text += fmt.Sprintf("This was cut: %d of %d entries are left out, routine ones first.\n", cut, len(entries))
	}
	return text
}

// isRoutine reports whether an entry is about a check, a request that didn't fail, or an offer that wasn't taken.
func (e *Evidence) isRoutine(line entry) bool {
	switch line.attribute("msg") {
	case "job changed":
		j := e.jobs[line.attribute("session")]
		return j != nil && !j.accepted
	case "peer call sent":
		return true
	case "request", "peer call ended":
		status := line.attribute("status")
		return strings.HasPrefix(status, "2") || strings.HasPrefix(status, "3")
	}
	return line.source == Checks
}

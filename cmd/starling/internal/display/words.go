// Package display formats the output of commands: numbers, times, tables, colours and progress.
package display

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"starling/federation/text"
)

// Duration says a length of time in at most two units: "350 ms", "12 s",
// "3m05s", "5h10m", "3d04h".
func Duration(d time.Duration) string {
	switch {
	case d < 0:
		return "-" + Duration(-d)
	case d == 0:
		return "0 s"
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 10*time.Second && d%time.Second >= 100*time.Millisecond:
		return fmt.Sprintf("%.1f s", d.Truncate(100*time.Millisecond).Seconds())
	case d < time.Minute:
		return fmt.Sprintf("%d s", d/time.Second)
	case d < time.Hour:
		return pair(d, time.Minute, time.Second, "m", "s")
	case d < 48*time.Hour:
		return pair(d, time.Hour, time.Minute, "h", "m")
	}
	return pair(d, 24*time.Hour, time.Hour, "d", "h")
}

func pair(d, large, small time.Duration, largeName, smallName string) string {
	rest := d % large / small
	if rest == 0 {
		return fmt.Sprintf("%d%s", d/large, largeName)
	}
	return fmt.Sprintf("%d%s%02d%s", d/large, largeName, rest, smallName)
}

// In says how far away an instant is: "now", "in 12 s", "3m05s ago".
func In(at, now time.Time) string {
	switch d := at.Sub(now).Round(time.Second); {
	case d > 0:
		return "in " + Duration(d)
	case d > -time.Second:
		return "now"
	default:
		return Duration(-d) + " ago"
	}
}

// Instant says a time in UTC, as shortly as can be: the time of day today, date and time
// within half a year, else the date. Package when reads all of them. The zero time is "".
func Instant(at, now time.Time) string {
	if at.IsZero() {
		return ""
	}
	at, now = at.UTC(), now.UTC()
	const halfYear = 183 * 24 * time.Hour
	switch {
	case at.YearDay() == now.YearDay() && at.Year() == now.Year():
		return at.Format("15:04:05 MST")
	case at.Sub(now).Abs() < halfYear:
		return at.Format("2 Jan 15:04 MST")
	}
	return at.Format("2006-01-02 MST")
}

// Start says when something begins: how soon within the hour, else the time. What could have begun
// already begins now.
func Start(at, now time.Time) string {
	switch {
	case at.IsZero():
		return ""
	case at.Before(now):
		return "now"
	case at.Sub(now) < time.Hour:
		return In(at, now)
	}
	return Instant(at, now)
}

// Size says a number of bytes in binary units, to three digits.
func Size(bytes int64) string {
	if bytes < 1024 {
		return fmt.Sprintf("%d B", bytes)
	}
	value, unit := float64(bytes), -1
	for value >= 1023.5 && unit < 4 {
		value, unit = value/1024, unit+1
	}
	digits := 0
	if value < 99.95 {
		digits = 1
	}
	return strconv.FormatFloat(value, 'f', digits, 64) + " " + string("KMGTP"[unit]) + "iB"
}

// Amount says a number as the node's sentences do.
func Amount(value float64) string { return text.Amount(value) }

// Decimal says a decimal number that came as text, like Amount.
func Decimal(text string) string {
	value, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return Clean(text)
	}
	return Amount(value)
}

// Percent says a fraction.
func Percent(fraction float64) string {
	return fmt.Sprintf("%d %%", int(math.Floor(100*min(max(fraction, 0), 1))))
}

// Many says a number of things: "1 file", "3 files".
func Many(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %ss", n, one)
}

// Clean makes what others wrote fit for one line of a terminal.
func Clean(said string) string { return text.Line(said, len(said)) }

// instant also takes in the rest of a file's name or path, which then doesn't parse as a time.
var instant = text.Pattern(`(\w[-/.])?\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z\b([-.]\w)?`)

// Local says the instants within a text, which nodes write in full and in UTC,
// as shortly as Instant does.
func Local(text string, now time.Time) string {
	return instant().ReplaceAllStringFunc(text, func(written string) string {
		at, err := time.Parse(time.RFC3339Nano, written)
		if err != nil {
			return written
		}
		return Instant(at, now)
	})
}

// Wrap breaks text between words into lines of at most width characters; 0
// leaves it as it is. A word that is longer has a line of its own.
func Wrap(text string, width int) []string {
	if width <= 0 {
		return []string{text}
	}
	return wrapWords(strings.Fields(text), width)
}

var wordOrCommand = text.Pattern("(`[^`]+`|\\S)+")

// wrapAroundCommands is Wrap, but a `command` that fits a line stays in one piece, so that it can be pasted.
func wrapAroundCommands(line string, width int) []string {
	var words []string
	for _, word := range wordOrCommand().FindAllString(line, -1) {
		if utf8.RuneCountInString(word) > width {
			words = append(words, strings.Fields(word)...)
			continue
		}
		words = append(words, word)
	}
	return wrapWords(words, width)
}

func wrapWords(words []string, width int) []string {
	var lines []string
	line := ""
	for _, word := range words {
		switch {
		case line == "":
			line = word
		case utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) > width:
			lines, line = append(lines, line), word
		default:
			line += " " + word
		}
	}
	return append(lines, line)
}

// Fill sets paragraphs anew within a width. What is indented stays as it is.
func Fill(text string, width int) string {
	paragraphs := strings.Split(text, "\n\n")
	for i, p := range paragraphs {
		if !strings.HasPrefix(p, " ") && !strings.Contains(p, "\n ") {
			paragraphs[i] = strings.Join(Wrap(p, width), "\n")
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

// Fold breaks a line that is too wide between words, and sets the rest beneath its
// beginning. What fits stays as it is, with all its spaces.
func Fold(line string, width int) []string {
	if width <= 0 || utf8.RuneCountInString(line) <= width {
		return []string{line}
	}
	text := strings.TrimLeft(line, " ")
	indent := line[:len(line)-len(text)]
	lines := wrapAroundCommands(text, max(1, width-len(indent)))
	for i := range lines {
		lines[i] = indent + lines[i]
	}
	return lines
}

// IsCommandLine reports whether a line of a message is a command to type. Such a line is indented.
func IsCommandLine(line string) bool { return strings.HasPrefix(line, "  starling ") }

// FoldText is Fold, but leaves a command in one piece, so that it can be pasted.
func FoldText(line string, width int) []string {
	if IsCommandLine(line) {
		return []string{line}
	}
	return Fold(line, width)
}

// Cut shortens text to so many characters, the last of which is then "…"; between words, if
// that loses little.
func Cut(text string, most int) string {
	if len(text) <= most {
		return text
	}
	runes := []rune(text)
	switch {
	case len(runes) <= most:
		return text
	case most < 1:
		return ""
	}
	kept := string(runes[:most-1])
	if i := strings.LastIndexByte(kept, ' '); i >= most/2 && runes[most-1] != ' ' {
		kept = kept[:i]
	}
	return strings.TrimRight(kept, " ") + "…"
}

// Ids shortens UUIDs for people: to the time in them, by which commands find them again,
// and to more where others in the list have the same.
func Ids(list []string) []string {
	short := slices.Clone(list)
	rest := make([]int, len(list)) // those that are still whole
	for i := range rest {
		rest[i] = i
	}
	for _, n := range idParts {
		count := make(map[string]int, len(rest))
		for _, i := range rest {
			count[list[i][:min(n, len(list[i]))]]++
		}
		rest = slices.DeleteFunc(rest, func(i int) bool {
			begin := list[i][:min(n, len(list[i]))]
			if count[begin] == 1 {
				short[i] = begin
				if run := strings.IndexByte(list[i], '_'); run >= n { // without its index it would mean the array
					short[i] += list[i][run:]
				}
			}
			return count[begin] == 1
		})
	}
	return short
}

// idParts are where a UUID can be cut: behind its time, and behind what numbers those of a millisecond.
var idParts = []int{13, 23}

// Some names the first items of a list, and counts the others.
func Some(items []string, most int) string {
	if len(items) <= most {
		return Clean(strings.Join(items, ", "))
	}
	return fmt.Sprintf("%s and %d more", Clean(strings.Join(items[:most], ", ")), len(items)-most)
}

// ShellWord quotes a word that a shell would split or expand.
func ShellWord(word string) string {
	if !strings.ContainsAny(word, " !\"#$&'()*;<>?[\\]`{|}~") {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

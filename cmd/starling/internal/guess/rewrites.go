package guess

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"starling/federation/text"
)

// A rewrite corrects a line in which another name for a flag is not enough.
type rewrite struct {
	// commands are those of the line, and flags the unknown ones that it answers.
	commands, flags string
	// apply gets the line without the flag and its value, and returns nil if it can't correct it.
	apply func(rest []string, flag, value string) []string
}

func rewrites() []rewrite {
	return []rewrite{
		{"statement", "by since until", func(rest []string, flag, value string) []string {
			return append(asCharges(rest), "--"+flag, value)
		}},
		{"statement charges", "month", func(rest []string, _, value string) []string {
			month, err := time.Parse("2006-01", value)
			if err != nil {
				return nil
			}
			return append(asCharges(rest), "--since", month.Format(time.DateOnly), "--until", month.AddDate(0, 1, 0).Format(time.DateOnly))
		}},
		{"report", dateFlags, wholeMonths},
		{"run offers", "max-parallel parallel max-concurrent concurrency throttle", throttled},
		{"allocate", "core-hours gpu-hours", allocation},
	}
}

func asCharges(line []string) []string {
	if at := slices.Index(line, "statement"); at >= 0 {
		line[at] = "charges"
	}
	return line
}

// dateFlags are what users give `report` in the place of --period.
const dateFlags = "from since to until"

// wholeMonths turns two dates into a period. The second is a month's last day, or the day after it.
func wholeMonths(rest []string, flag, value string) []string {
	dates := map[string]string{flag: value}
	for at, word := range rest {
		other, date, hasValue := strings.Cut(strings.TrimPrefix(word, "--"), "=")
		if !slices.Contains(strings.Fields(dateFlags), other) {
			continue
		}
		end := at + 1
		if !hasValue && end < len(rest) {
			date, end = rest[end], end+1
		}
		dates[other], rest = date, slices.Delete(rest, at, end)
		break
	}
	first, badFirst := time.Parse(time.DateOnly, cmp.Or(dates["from"], dates["since"]))
	last, badLast := time.Parse(time.DateOnly, cmp.Or(dates["to"], dates["until"]))
	if last.Day() == 1 {
		last = last.AddDate(0, 0, -1)
	}
	if badFirst != nil || badLast != nil || first.Day() != 1 || last.AddDate(0, 0, 1).Day() != 1 {
		return nil
	}
	return slices.Insert(rest, slices.Index(rest, "report")+1, "--period", first.Format("2006-01")+".."+last.Format("2006-01"))
}

// throttled adds to --array how many runs may be active.
func throttled(rest []string, _, runs string) []string {
	at := slices.Index(rest, "--array") + 1
	switch {
	case !isNumber(runs):
		return nil
	case at > 0 && at < len(rest):
		rest[at] += "%" + runs
		return rest
	case slices.Contains(rest, "--each") || slices.Contains(rest, "--values"):
		return slices.Insert(rest, max(slices.Index(rest, "run"), slices.Index(rest, "offers"))+1, "--array", "%"+runs)
	}
	return nil
}

// allocation turns `allocate P-7 --core-hours 100` into the owner, the amount and its unit.
func allocation(rest []string, unit, amount string) []string {
	owner := slices.Index(rest, "allocate") + 1
	if owner == len(rest) || strings.HasPrefix(rest[owner], "-") || strings.HasPrefix(amount, "-") {
		return nil
	}
	rest = slices.Insert(rest, owner+1, amount, strings.Replace(unit, "gpu", "GPU", 1))
	return append(rest[:owner-1], grant(rest[owner:])...)
}

// grant returns the line of `allocate` for some arguments, with what users leave out.
func grant(args []string) []string {
	line := append([]string{"allocate"}, args...)
	if len(args) > 1 && !strings.Contains(args[0], ":") && !strings.HasPrefix(args[0], "-") && !strings.HasPrefix(args[1], "-") {
		line[1] = "proposal:" + args[0]
	}
	if len(args) > 0 && !slices.ContainsFunc(args, func(word string) bool { return word == "--" || strings.HasPrefix(word, "--reason") }) {
		line = append(line, "--reason", "granted")
	}
	return line
}

// asInteractive returns the line of `exec` for a guess at a new job with a terminal, or nil.
func asInteractive(command, flag string, args []string, at int) []string {
	line := slices.Clone(args)
	switch {
	case command == "run" && among("pty tty interactive", flag):
		line[at] = "--tty"
	case command == "shell" && among("cores memory gpus for site image storage", flag):
		line = append(line, "--", "bash")
	default:
		return nil
	}
	line[slices.Index(line, command)] = "exec"
	return line
}

// rewritten returns nil unless a rewrite corrects the flag at a position of a command's line.
func rewritten(command string, args []string, at int) []string {
	flag, value, hasValue := strings.Cut(strings.TrimPrefix(args[at], "--"), "=")
	if line := asInteractive(command, flag, args, at); line != nil {
		return line
	}
	end := at + 1
	if !hasValue && end < len(args) {
		value, end = args[end], end+1
	}
	for _, r := range rewrites() {
		if slices.Contains(strings.Fields(r.commands), command) && slices.Contains(strings.Fields(r.flags), strings.ToLower(flag)) && value != "" {
			return r.apply(slices.Concat(args[:at], args[end:]), strings.ToLower(flag), value)
		}
	}
	return nil
}

var semester = text.Pattern(`^\d{4}[ABab]$`)

// flagOfArgument returns the flag that is meant where a command without arguments has got one; "" if there is none.
func flagOfArgument(command, argument string) string {
	isAccount := slices.Contains([]string{"budgets", "statement", "charges"}, command)
	switch {
	case command != "charges" && (isAccount || command == "report") && semester().MatchString(argument):
		return "--period"
	case isAccount && strings.Contains(argument, ":"):
		return "--owner"
	case isAccount:
		return "--proposal"
	case command == "login" && strings.Contains(argument, "://"):
		return "--node"
	case command == "check":
		return "-f"
	}
	return ""
}

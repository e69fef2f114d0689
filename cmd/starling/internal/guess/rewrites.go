package guess

import (
	"slices"
	"strings"
	"time"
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
		{"statement report", "by since until", func(rest []string, flag, value string) []string {
			return append(asCharges(rest), "--"+flag, value)
		}},
		{"statement report charges", "month", func(rest []string, _, value string) []string {
			month, err := time.Parse("2006-01", value)
			if err != nil {
				return nil
			}
			return append(asCharges(rest), "--since", month.Format(time.DateOnly), "--until", month.AddDate(0, 1, 0).Format(time.DateOnly))
		}},
		{"allocate", "core-hours gpu-hours", allocation},
	}
}

func asCharges(line []string) []string {
	if at := slices.IndexFunc(line, func(word string) bool { return word == "statement" || word == "report" }); at >= 0 {
		line[at] = "charges"
	}
	return line
}

// allocation turns `allocate P-7 --core-hours 100` into the owner, the amount and its unit.
func allocation(rest []string, unit, amount string) []string {
	owner := slices.Index(rest, "allocate") + 1
	if owner == len(rest) || strings.HasPrefix(rest[owner], "-") || strings.HasPrefix(amount, "-") {
		return nil
	}
	if !strings.Contains(rest[owner], ":") {
		rest[owner] = "proposal:" + rest[owner]
	}
	if !slices.ContainsFunc(rest, func(word string) bool { return strings.HasPrefix(word, "--reason") }) {
		rest = append(rest, "--reason", "granted")
	}
	return slices.Insert(rest, owner+1, amount, strings.Replace(unit, "gpu", "GPU", 1))
}

// rewritten returns nil unless a rewrite corrects the flag at a position of a command's line.
func rewritten(command string, args []string, at int) []string {
	flag, value, hasValue := strings.Cut(strings.TrimPrefix(args[at], "--"), "=")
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

// flagOfArgument returns the flag that is meant where a command without arguments has got one; "" if there is none.
func flagOfArgument(command, argument string) string {
	isAccount := slices.Contains([]string{"budgets", "statement", "charges"}, command)
	switch {
	case isAccount && strings.Contains(argument, ":"):
		return "--owner"
	case isAccount:
		return "--proposal"
	case command == "check":
		return "-f"
	}
	return ""
}

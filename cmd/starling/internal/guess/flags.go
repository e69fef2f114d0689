package guess

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/federation/text"
)

// Flag returns the flag that a user probably meant by an unknown name, without its dashes; "" if there is none.
func Flag(command string, flags *pflag.FlagSet, typed string) string {
	return flagFor(command, flags, typed).words
}

func flagFor(command string, flags *pflag.FlagSet, typed string) flag {
	var known []string // in a tie, Starling's own flag wins
	meanings := map[string]flag{}
	add := func(name string, meant flag) {
		if _, isTaken := meanings[name]; !isTaken {
			known = append(known, name)
			meanings[name] = meant
		}
	}
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			add(f.Name, flag{words: f.Name})
		}
	})
	fits := func(f flag) bool {
		isWanted := f.only == "" || f.only == "job" && flags.Lookup("cores") != nil || slices.Contains(strings.Fields(f.only), command)
		return isWanted && flags.Lookup(f.name()) != nil
	}
	isListed := false
	for _, row := range flagTable() {
		names := strings.Fields(row.typed)
		isListed = isListed || slices.Contains(names, typed)
		if i := slices.IndexFunc(row.meant, fits); i >= 0 {
			for _, name := range names {
				add(name, row.meant[i])
			}
		}
	}
	if meant, is := meanings[typed]; is || isListed || len(typed) < minSpelled { // a word of the table is no misspelling
		return meant
	}
	if name := completion(known, typed); name != "" {
		return meanings[name]
	}
	return meanings[text.Nearest(typed, known)]
}

// minSpelled is the length from which a word says enough to be compared by its spelling.
const minSpelled = 3

// completion returns the shortest name that only finishes a word.
func completion(names []string, begun string) (shortest string) {
	for _, name := range names {
		rest, begins := strings.CutPrefix(name, begun)
		if begins && !strings.Contains(rest, "-") && (shortest == "" || len(name) < len(shortest)) {
			shortest = name
		}
	}
	return shortest
}

// Flags corrects all unknown flags of a line for a command. It reports false unless the result is a line that the command takes.
func Flags(root *cobra.Command, args []string) (Line, bool) {
	for range len(args) + 1 {
		cmd, rest, err := root.Find(args)
		if err != nil {
			break
		}
		cmd.InitDefaultHelpFlag() // it also adds the flags of all commands
		flags, format, lacksReason := cmd.Flags(), "", needsReason(cmd)
		err = flags.ParseAll(rest, func(f *pflag.Flag, value string) error {
			if f.Name == "format" {
				format = value
			}
			lacksReason = lacksReason && f.Name != "reason"
			return nil
		})
		unknown, isUnknown := errors.AsType[*pflag.NotExistError](err)
		if stray := flags.Args(); err == nil && len(stray) == 1 && cmd.ValidateArgs(stray) != nil {
			if flag := flagOfArgument(cmd.Name(), stray[0]); flag != "" {
				args = LineOf(cmd, args, 0).Replaced(stray[0], flag, stray[0]).head
				continue
			}
		}
		if !isUnknown {
			_, hasCSV := cmd.Annotations["csv"]
			line := LineOf(cmd, args, 0)
			if lacksReason {
				line = line.With("--reason", "TEXT")
			}
			return line, err == nil && (format != "csv" || hasCSV) && cmd.ValidateArgs(flags.Args()) == nil
		}
		args = correctFlag(cmd, args, unknown)
		if args == nil {
			break
		}
	}
	return Line{}, false
}

func needsReason(cmd *cobra.Command) bool {
	reason := cmd.Flags().Lookup("reason")
	return reason != nil && reason.Annotations[cobra.BashCompOneRequiredFlag] != nil
}

// correctFlag replaces one flag, and returns nil if it can't.
func correctFlag(cmd *cobra.Command, args []string, unknown *pflag.NotExistError) []string {
	flags, name := cmd.Flags(), unknown.GetSpecifiedName()
	prefix := "--" + name
	if letters := unknown.GetSpecifiedShortnames(); letters != "" {
		prefix = "-" + letters
	}
	at := slices.IndexFunc(args, func(arg string) bool { return arg == prefix || strings.HasPrefix(arg, prefix+"=") })
	if at < 0 {
		return nil
	}
	if line := rewritten(cmd.Name(), args, at); line != nil {
		return line
	}
	typed, value, hasValue := strings.Cut(strings.TrimLeft(args[at], "-"), "=")
	if typed != name && flags.Lookup(typed) == nil { // -c4, but not -cores
		typed, value, hasValue = name, strings.TrimPrefix(args[at][len("-c"):], "="), true
	}
	meant := flagFor(cmd.Name(), flags, typed)
	if meant.words == "" {
		return nil
	}
	words, end := strings.Fields("--"+meant.words), at+1
	takesValue := len(words) == 1 && flags.Lookup(meant.name()).NoOptDefVal == ""
	if takesValue && !hasValue && end < len(args) {
		value, hasValue, end = args[end], true, end+1
	}
	if meant.value != nil {
		value = meant.value(value)
	}
	switch {
	case takesValue != hasValue, takesValue && (value == "" || value == "--"):
		return nil
	case takesValue:
		words = append(words, value)
	}
	return slices.Concat(args[:at], words, args[end:])
}

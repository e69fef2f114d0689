package guess

import (
	"cmp"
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
		isWanted := f.only == "" || f.only == "job" && flags.Lookup("cores") != nil || among(f.only, command)
		return isWanted && flags.Lookup(f.name()) != nil
	}
	isListed := false
	for _, row := range flagTable() {
		names := strings.Fields(row.taken + " " + row.asked)
		isListed = isListed || slices.Contains(names, typed)
		if i := slices.IndexFunc(row.meant, fits); i >= 0 {
			for _, name := range names {
				meant := row.meant[i]
				meant.isTaken = name == typed && among(row.taken, name)
				add(name, meant)
			}
		}
	}
	if meant, is := meanings[typed]; is || isListed || len(typed) < minSpelled { // a word of the table is no misspelling
		return meant
	}
	known = slices.DeleteFunc(known, func(name string) bool { return areOpposites(typed, name) || areOpposites(typed, meanings[name].name()) })
	return meanings[cmp.Or(completion(known, typed), text.Nearest(typed, known))]
}

// areOpposites reports whether one word is alike to another only without its negation, as --no-share is to --share.
func areOpposites(a, b string) bool {
	negates := func(word, other string) bool {
		return slices.ContainsFunc([]string{"no-", "no", "un"}, func(prefix string) bool {
			rest, has := strings.CutPrefix(word, prefix)
			isAlike := strings.HasPrefix(other, rest) && rest != "" || text.Nearest(other, []string{word, rest}) == rest
			return has && (rest == other || isAlike && !strings.HasPrefix(other, prefix[:1])) // --nodse is a slip of --nodes
		})
	}
	return negates(a, b) || negates(b, a)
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
// It sets the flags, so the commands can't be run afterwards.
func Flags(root *cobra.Command, args []string) (Line, bool) {
	isCertain := true
	for range len(args) + 1 {
		cmd, rest, err := root.Find(args)
		if err != nil {
			break
		}
		cmd.InitDefaultHelpFlag() // it also adds the flags of all commands
		flags := cmd.Flags()
		err = flags.Parse(rest)
		unknown, isUnknown := errors.AsType[*pflag.NotExistError](err)
		if stray := flags.Args(); err == nil && len(stray) == 1 && cmd.ValidateArgs(stray) != nil {
			if flag := flagOfArgument(cmd.Name(), stray[0]); flag != "" {
				args = LineOf(cmd, args, 0).Replaced(stray[0], flag, stray[0]).head
				isCertain = isCertain && (flag == "--node" || flag == "--period")
				continue
			}
		}
		if !isUnknown {
			missing := missingFlags(flags)
			line := LineOf(cmd, args, 0).With(missing...)
			line.IsCertain = isCertain && missing == nil
			return line, err == nil && takesFormat(cmd) && cmd.ValidateArgs(flags.Args()) == nil && cmd.ValidateFlagGroups() == nil
		}
		var isTaken bool
		args, isTaken = correctFlag(cmd, args, unknown)
		isCertain = isCertain && isTaken
		if args == nil {
			break
		}
	}
	return Line{}, false
}

func takesFormat(cmd *cobra.Command) bool {
	_, hasCSV := cmd.Annotations["csv"]
	format := cmd.Flags().Lookup("format")
	return hasCSV || format == nil || format.Value.String() != "csv"
}

// missingFlags returns the required flags that a line lacks, each with a word in the place of its value.
func missingFlags(flags *pflag.FlagSet) (words []string) {
	flags.VisitAll(func(f *pflag.Flag) {
		switch {
		case f.Changed || f.Annotations[cobra.BashCompOneRequiredFlag] == nil:
		case f.Name == "reason":
			words = append(words, "--reason", "TEXT")
		default:
			words = append(words, "--"+f.Name, strings.ToUpper(f.Name))
		}
	})
	return words
}

// correctFlag replaces one flag, and returns nil if it can't. isTaken says that the user needn't be asked.
func correctFlag(cmd *cobra.Command, args []string, unknown *pflag.NotExistError) (corrected []string, isTaken bool) {
	flags, name := cmd.Flags(), unknown.GetSpecifiedName()
	prefix := "--" + name
	if letters := unknown.GetSpecifiedShortnames(); letters != "" {
		prefix = "-" + letters
	}
	at := slices.IndexFunc(args, func(arg string) bool { return arg == prefix || strings.HasPrefix(arg, prefix+"=") })
	if at < 0 {
		return nil, false
	}
	if line := rewritten(cmd.Name(), args, at); line != nil {
		return line, false
	}
	typed, value, hasValue := strings.Cut(strings.TrimLeft(args[at], "-"), "=")
	isJoined := false
	if typed != name && flags.Lookup(typed) == nil { // -c4, but not -cores
		typed, value, hasValue = name, strings.TrimPrefix(args[at][len("-c"):], "="), true
		isJoined = true
	}
	meant := flagFor(cmd.Name(), flags, typed)
	if meant.words == "" {
		return nil, false
	}
	words, end := strings.Fields("--"+meant.words), at+1
	takesValue := len(words) == 1 && flags.Lookup(meant.name()).NoOptDefVal == ""
	if takesValue && !hasValue && end < len(args) {
		value, hasValue, end = args[end], true, end+1
	}
	isTaken = meant.isTaken && !isDoubtful(cmd.Name(), meant, value) && (!isJoined || startsWithDigit(value)) // -time is no -t
	if meant.value != nil {
		value = meant.value(value)
	}
	switch {
	case takesValue != hasValue, takesValue && (value == "" || value == "--"):
		return nil, false
	case takesValue:
		words = append(words, value)
	}
	return slices.Concat(args[:at], words, args[end:]), isTaken
}

func startsWithDigit(word string) bool { return word != "" && isNumber(word[:1]) }

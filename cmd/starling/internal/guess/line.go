// Package guess answers a wrong guess at a command line with the user's own line, corrected (promise 30).
package guess

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/cmd/starling/internal/display"
	"starling/federation/text"
)

// A Line is a command line of starling. Its methods return changed copies.
type Line struct {
	// head has the command's name and its flags, and tail the job's own command, if there is one.
	head, tail []string
	command    string
	flags      *pflag.FlagSet
	// IsCertain says that a corrected line means just what was typed.
	IsCertain bool
}

// LineOf returns the line of a command with some arguments, of which the last few are a job's command.
func LineOf(cmd *cobra.Command, args []string, tail int) Line {
	cut := max(0, len(args)-tail)
	return Line{head: args[:cut], tail: args[cut:], command: cmd.Name(), flags: cmd.Flags()}
}

// Args returns the line's words, without the program's name.
func (l Line) Args() []string { return slices.Concat(l.head, l.tail) }

// Is reports whether the line is of one of some commands.
func (l Line) Is(commands ...string) bool { return slices.Contains(commands, l.command) }

// With adds flags after the command's name.
func (l Line) With(flags ...string) Line {
	l.head = slices.Insert(slices.Clone(l.head), slices.Index(l.head, l.command)+1, flags...)
	return l
}

// Without removes a flag that takes a value.
func (l Line) Without(flag string) Line {
	var head []string
	for i := 0; i < len(l.head); i++ {
		if l.head[i] == flag {
			i++
		} else if !strings.HasPrefix(l.head[i], flag+"=") {
			head = append(head, l.head[i])
		}
	}
	l.head = head
	return l
}

// WithoutDashes removes the -- before the job's command.
func (l Line) WithoutDashes() Line {
	l.head = slices.DeleteFunc(slices.Clone(l.head), func(word string) bool { return word == "--" })
	return l
}

// Edited changes each word of the job's command.
func (l Line) Edited(edit func(word string) string) Line {
	l.tail = slices.Clone(l.tail)
	for i, word := range l.tail {
		l.tail[i] = edit(word)
	}
	return l
}

// EditedValues changes the values of a flag.
func (l Line) EditedValues(flag string, edit func(value string) string) Line {
	l.head = slices.Clone(l.head)
	for i, word := range l.head {
		if value, isJoined := strings.CutPrefix(word, flag+"="); isJoined {
			l.head[i] = flag + "=" + edit(value)
		} else if i > 0 && l.head[i-1] == flag {
			l.head[i] = edit(word)
		}
	}
	return l
}

// Replaced puts some words, or none, in the place of the last argument with some text that is no flag's value.
func (l Line) Replaced(argument string, by ...string) Line {
	l.head, l.tail = slices.Concat(l.head, l.tail), nil
	for i, word := range slices.Backward(l.head) {
		if word == argument && i > 0 && !l.takesValue(l.head[i-1]) {
			l.head = slices.Replace(l.head, i, i+1, by...)
			break
		}
	}
	return l
}

func (l Line) takesValue(word string) bool {
	var f *pflag.Flag
	if name, isLong := strings.CutPrefix(word, "--"); isLong {
		f = l.flags.Lookup(name)
	} else if len(word) == 2 && word[0] == '-' {
		f = l.flags.ShorthandLookup(word[1:])
	}
	return f != nil && f.NoOptDefVal == ""
}

// After returns a message that ends with the line, if that can be shown. Terminals don't break it, so it can be pasted.
func (l Line) After(message string) string {
	if !l.CanBeShown() {
		return message
	}
	return message + "\n  " + l.String()
}

// mayBeSecret matches the words that stand near secrets, a URL's user or signed query, and a webhook, whose path is its secret.
var mayBeSecret = text.Pattern(`(?i)token|secret|passw|credential|bearer|authorization|(?:api|access).?key|://[^/\s]*@|://\S*\?\S*(?:sig|key|auth)|--notify[ =]'?http`)

// CanBeShown is false for a line that may have a secret, since messages end up in logs, and for one that can't be written as one line.
func (l Line) CanBeShown() bool {
	line := strings.ReplaceAll(l.String(), "--token-file", "")
	return !mayBeSecret().MatchString(line) && display.Clean(line) == line && !strings.ContainsFunc(line, unicode.IsControl)
}

// String quotes the line for a shell.
func (l Line) String() string {
	words := []string{"starling"}
	for _, word := range l.Args() {
		words = append(words, cmp.Or(display.ShellWord(word), "''"))
	}
	return strings.Join(words, " ")
}

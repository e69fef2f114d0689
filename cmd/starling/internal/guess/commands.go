package guess

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/federation/text"
)

// Commands returns the lines that may be meant by one with an unknown command, ready to be printed. If its arguments
// don't fit a command, that command's line asks for its help.
func Commands(root *cobra.Command, args []string, typed string) (lines []string) {
	at := slices.Index(args, typed)
	if at < 0 {
		return nil
	}
	candidates, _ := commandsFor(strings.ToLower(typed))
	if name := spelledLike(root, typed); candidates == nil && name != "" {
		candidates = []command{{words: name}}
	}
	for i, c := range candidates {
		meant := c.line(args[at+1:])
		line, fits := Flags(root, slices.Concat(args[:at], meant))
		lacksArguments := at == len(args)-1 && (c.words == "cp" || c.words == "run" || c.words == "exec")
		switch {
		case i > 0 && at < len(args)-1: // the arguments are about the first
		case !fits || lacksArguments || !line.CanBeShown():
			lines = append(lines, "starling "+meant[0]+" --help")
		case c.purpose != "" && at == len(args)-1:
			lines = append(lines, line.String()+"  # "+c.purpose)
		default:
			lines = append(lines, line.String())
		}
	}
	return lines
}

// line returns the command with the arguments that were typed after its word.
func (c command) line(args []string) []string {
	if c.rewrite != nil {
		return c.rewrite(args)
	}
	return slices.Concat(strings.Fields(c.words), args)
}

// Command returns the line that is certainly meant by one with an unknown command, if there is one.
func Command(root *cobra.Command, args []string, typed string) (Line, bool) {
	at := slices.Index(args, typed)
	candidates, isTaken := commandsFor(typed)
	if at < 0 || !isTaken || len(candidates) > 1 && at == len(args)-1 { // arguments are about the first
		return Line{}, false
	}
	line, fits := Flags(root, slices.Concat(args[:at], candidates[0].line(args[at+1:])))
	replacesFiles := line.Is("cp") || slices.Contains(line.Args(), "--get")
	return line, fits && line.IsCertain && !replacesFiles
}

// spelledLike returns the command from which a word differs by one slip of the fingers. Any two letters are one slip from
// cp, ls, mv or rm.
func spelledLike(root *cobra.Command, typed string) string {
	var names []string
	for _, c := range root.Commands() {
		if c.IsAvailableCommand() && len(c.Name()) >= minSpelled && !areOpposites(typed, c.Name()) {
			names = append(names, c.Name())
		}
	}
	if len(typed) < minSpelled {
		return ""
	}
	return text.NearestWithin(1, typed, names)
}

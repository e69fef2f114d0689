package submission

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request"
)

// checkQuoted refuses a pattern that the shell has expanded, as in `--data raw/*.ms -- ls`. The flag gets only the first
// match, and the second would be run as the program.
func (q *Request) checkQuoted(cmd *cobra.Command, command []string) error {
	if cmd.ArgsLenAtDash() == 0 {
		return nil
	}
	for _, inputs := range [][]string{q.Wish.Each, q.Wish.Data} {
		if len(inputs) == 0 { // else the last has ended the flags
			continue
		}
		first := filepath.Clean(inputs[len(inputs)-1])
		if pattern := filepath.Join(filepath.Dir(first), "*"+filepath.Ext(first)); continuesMatches(first, pattern, command) {
			return cli.Usage("%s would be run as the program, since --data and --each take one name. To run once per file, put the pattern in quotes, "+
				"as in --each '%s'; for one job, repeat --data or name the directory. If it is the program, write -- before it", command[0], pattern)
		}
	}
	return nil
}

// continuesMatches reports whether a command begins with further matches of a pattern.
func continuesMatches(first, pattern string, command []string) bool {
	var files []string
	for _, name := range slices.Concat([]string{first}, command) {
		if _, err := os.Stat(name); err != nil {
			break
		}
		files = append(files, filepath.Clean(name))
	}
	if len(files) < 2 {
		return false
	}
	rest := command[len(files)-1:]
	dashes := slices.Contains(rest, "--") && strings.HasPrefix(rest[0], "-")
	if all, _ := filepath.Glob(pattern); dashes && slices.Equal(all, slices.Sorted(slices.Values(files))) {
		return true
	}
	return (dashes || filepath.Ext(first) == filepath.Ext(files[1])) && !isProgram(command[0], dashes)
}

// isProgram reports whether a word that names a file here can be run. Some disks make all files executable, so strict
// also asks for the head of a script or a binary.
func isProgram(word string, strict bool) bool {
	text, _ := readScript(word) // none of a directory
	if strings.HasPrefix(strings.TrimPrefix(text, request.ByteOrderMark), "#!") {
		return true
	}
	_, err := exec.LookPath(word)
	return err == nil && (!strict || filepath.Base(word) == word || strings.HasPrefix(text, "\x7fELF"))
}

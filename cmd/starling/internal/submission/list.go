package submission

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/request"
	"starling/federation/text"
)

// readList returns the entries of a list of files. home replaces a leading ~.
func readList(name, home string) (lines []request.Line, err error) {
	name = expandHome(name, home)
	all, err := readLines(name)
	if err != nil {
		return nil, err
	}
	for i, line := range all {
		if !isHere(line) { // else the spaces or the # are part of a name
			if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
				continue
			}
		}
		entry := entryOf(line, func(entry string) bool {
			return matchesHere(expandHome(entry, home)) || isHere(filepath.Join(filepath.Dir(name), entry))
		})
		if entry == "" {
			return nil, fmt.Errorf("the name in line %d is empty", i+1)
		}
		lines = append(lines, request.Line{Number: i + 1, Text: expandHome(entry, home)})
	}
	return lines, findBeside(filepath.Dir(name), lines)
}

// readLines returns the lines of a text file, as any system saves it.
func readLines(name string) ([]string, error) {
	body, err := os.ReadFile(name)
	if err == nil {
		body, err = ivoa.UTF8(body)
	}
	return strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(body)), "\n"), err
}

var (
	quotedEntry = text.Pattern(`^(?:"([^"]*)"|'([^']*)')\s*,?\s*(?:#.*)?$`)
	remark      = text.Pattern(`\s+#`)
	// spacedRemark is for entries that can't be looked up here: "home:field #2" is a name.
	spacedRemark = text.Pattern(`\s+#+(?:\s|$)`)
)

// entryOf takes the quotes and the remark off a line. The longest reading that exists wins.
func entryOf(line string, exists func(string) bool) string {
	if exists(line) {
		return line
	}
	for _, at := range slices.Backward(remark().FindAllStringIndex(line, -1)) {
		if exists(line[:at[0]]) {
			return line[:at[0]]
		}
	}
	if found := quotedEntry().FindStringSubmatch(line); found != nil {
		return found[1] + found[2]
	}
	if first := remark().Split(line, 2)[0]; strings.HasPrefix(first, "http://") || strings.HasPrefix(first, "https://") {
		return first
	}
	return spacedRemark().Split(line, 2)[0]
}

// findBeside looks for missing names in the list's own directory. It never mixes the two directories, which may hold
// two versions of the same files.
func findBeside(dir string, lines []request.Line) error {
	here := slices.IndexFunc(lines, func(l request.Line) bool { return !filepath.IsAbs(l.Text) && matchesHere(l.Text) })
	for i, l := range lines {
		beside := filepath.Join(dir, l.Text)
		if filepath.IsAbs(l.Text) || isHere(l.Text) || !isHere(beside) {
			continue
		}
		if here >= 0 {
			return fmt.Errorf("%s (line %d) is beside the list, but %s is in the current directory: write all paths relative to the current directory, such as %s",
				l.Text, l.Number, lines[here].Text, beside)
		}
		lines[i].Text = beside
	}
	return nil
}

// expandHome replaces a leading ~, which no shell does in a file or within quotes.
func expandHome(name, home string) string {
	if !strings.HasPrefix(name, "~/") || home == "" || matchesHere(name) {
		return name
	}
	return strings.TrimSuffix(home, "/") + name[1:]
}

func isHere(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}

func matchesHere(pattern string) bool {
	if isHere(pattern) {
		return true
	}
	matches, _ := filepath.Glob(pattern) // a malformed pattern matches nothing
	return len(matches) > 0
}

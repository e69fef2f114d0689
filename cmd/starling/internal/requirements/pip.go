package requirements

import (
	"cmp"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
)

var (
	pipInclude = text.Pattern(`^(?:-([rc])\s*|--(r)equirement[\s=]+|--(c)onstraint[\s=]+)["']?([^"':]+)["']?$`)
	// pipPath has a line's option or name, its path, and what follows: extras, a fragment, a marker or hashes.
	pipPath = text.Pattern(`^(-[ef]\s*|--(?:editable|find-links)[\s=]+|[\w.-]+(?:\[[^\]]*\])?\s*@\s*)?["']?(.+?)["']?((?:\[[^\]]*\])?(?:#\S*)?(?:\s*;.*| --.*)?)$`)
)

// A list is the lines of a file in pip's format, joined with those that it includes.
type list struct {
	// seen are the files that were read. pip, too, needs each only once.
	seen []fs.FileInfo
	text strings.Builder
}

func (r *reader) readPip(file string, into *list) error {
	content, info, err := readText(file)
	if err != nil || slices.ContainsFunc(into.seen, func(other fs.FileInfo) bool { return os.SameFile(info, other) }) {
		return err
	}
	into.seen = append(into.seen, info)
	var whole strings.Builder
	for i, line := range strings.Split(content+"\n", "\n") {
		part, goesOn := strings.CutSuffix(ivoa.WithoutComment(line), `\`)
		if whole.Len() > 0 && strings.TrimLeft(line, " \t") != line {
			whole.WriteByte(' ')
		}
		if whole.WriteString(part); goesOn {
			continue
		}
		if err := r.addLine(filepath.Dir(file), whole.String(), into); err != nil {
			return fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
		whole.Reset()
	}
	return nil
}

// addLine takes one line of a file in a directory.
func (r *reader) addLine(dir, line string, into *list) (err error) {
	line = strings.Join(strings.Fields(line), " ")
	switch included := pipInclude().FindStringSubmatch(line); {
	case line == "":
		return nil
	case included != nil && included[1]+included[2]+included[3] == "c":
		return r.readPip(from(dir, included[4]), &r.constraints)
	case included != nil:
		return r.readPip(from(dir, included[4]), &r.requirements)
	case ivoa.NamesFile(line):
		line, err = r.uploadNamed(dir, line)
	}
	into.text.WriteString(line + "\n")
	return cmp.Or(err, ivoa.CheckRequirements(line, r.Installation != nil))
}

func from(dir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, name)
}

// uploadNamed adds what a line names to the uploads, and returns the line as a site needs it.
func (r *reader) uploadNamed(dir, line string) (string, error) {
	parts := pipPath().FindStringSubmatch(line)
	before, named, after := parts[1], parts[2], parts[3]
	if rest, isURL := strings.CutPrefix(named, "file:"); isURL {
		unescaped, err := url.PathUnescape(strings.TrimPrefix(strings.TrimPrefix(rest, "//localhost"), "//"))
		if err != nil {
			return "", fmt.Errorf("%.80q has no valid file: URL", line)
		}
		named = unescaped
	}
	if strings.Contains(named, "file:") {
		return "", fmt.Errorf("%.80q names a repository on this machine, which sites can't read: give the path of its directory, or a URL that they can reach", line)
	}
	local := from(r.base, named)
	if _, err := os.Stat(local); err != nil {
		local = from(dir, named)
	}
	if _, err := os.Stat(local); err != nil && strings.Contains(line, "@ file:") {
		return "", fmt.Errorf("%.80q names a file of another machine: `pip list --format=freeze` writes versions instead", line)
	}
	atSite, err := r.upload(local, strings.HasPrefix(before, "-f") || strings.HasPrefix(before, "--find-links"))
	if strings.Contains(before, "@") || strings.HasPrefix(after, "#") {
		atSite = "file://" + atSite
	}
	return before + atSite + after, err
}

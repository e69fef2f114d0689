package ivoa

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// MaxRequirementsBytes bounds Process.Requirements. A lock file with hashes takes about 3 KiB for each package.
const MaxRequirementsBytes = 512 << 10

// CheckRequirements says why no site would install from the text of a requirements file.
func CheckRequirements(text string, hasUploads bool) error {
	if len(text) > MaxRequirementsBytes {
		return fmt.Errorf("the requirements have more than %d KiB", MaxRequirementsBytes>>10)
	}
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }) {
		return errors.New("the requirements are not UTF-8 text")
	}
	for line := range strings.Lines(text) {
		line = WithoutComment(line)
		if !NamesFile(line) || hasUploads && strings.Contains(line, RequiredUploads+"/") {
			continue
		}
		return fmt.Errorf("%.80q names a file, which the site doesn't have: `starling run --requirements FILE` uploads it", line)
	}
	return nil
}

// WithoutComment returns what pip reads of a line.
func WithoutComment(line string) string {
	for i := range len(line) {
		if line[i] == '#' && (i == 0 || line[i-1] == ' ' || line[i-1] == '\t') {
			return strings.TrimSpace(line[:i])
		}
	}
	return strings.TrimSpace(line)
}

// NamesFile reports whether a line of a requirements file has a path. A site would miss the changes of a file that isn't
// uploaded. All other mistakes are left to pip.
func NamesFile(line string) bool {
	words := strings.Fields(line)
	if len(words) == 0 {
		return false
	}
	hasPrefix := slices.ContainsFunc([]string{".", "-e", "--editable", "-f", "--find-links", "-r", "--requirement", "-c", "--constraint"},
		func(prefix string) bool { return strings.HasPrefix(line, prefix) })
	isArchive := strings.HasSuffix(words[0], ".whl") || strings.HasSuffix(words[0], ".tar.gz") || strings.HasSuffix(words[0], ".zip")
	isPath := isArchive || hasPrefix || strings.Contains(words[0], "/") || strings.Contains(line, "@")
	return strings.Contains(line, "file:") || isPath && !strings.Contains(line, "://")
}

// VariablesIn returns the names that requirements have as ${NAME}, which pip replaces.
func VariablesIn(requirements string) (names []string) {
	for _, part := range strings.Split(requirements, "${")[1:] {
		name, _, isClosed := strings.Cut(part, "}")
		if isClosed && name != "" && strings.Trim(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// The kinds of a job's messages about its packages. It has the first only while they are being installed.
const (
	MessageInstalling = "urn:starling:message:installing"
	MessagePackages   = "urn:starling:message:packages"
)

// IsInstalling reports whether a message says that its job's packages are being installed.
func (m Message) IsInstalling() bool { return m.Kind == MessageInstalling }

// OwnDirectory has what Starling itself mounts in a job, such as the environment for its requirements.
const OwnDirectory = "/.starling"

// InOwnDirectory reports whether a mount point is that directory, or lies in it.
func InOwnDirectory(mount string) bool {
	return strings.HasPrefix(path.Clean(mount)+"/", OwnDirectory+"/")
}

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
func CheckRequirements(text string) error {
	if len(text) > MaxRequirementsBytes {
		return fmt.Errorf("the requirements have more than %d KiB", MaxRequirementsBytes>>10)
	}
	for line := range strings.Lines(text) {
		if err := CheckRequirement(strings.TrimSpace(line)); err != nil {
			return err
		}
	}
	return nil
}

// CheckRequirement refuses a line that names a file. A site keeps what it has installed by the text alone, so it would miss
// that file's changes. All other mistakes are left to pip.
func CheckRequirement(line string) error {
	if !utf8.ValidString(line) || strings.ContainsFunc(line, func(r rune) bool { return unicode.IsControl(r) && r != '\t' }) {
		return errors.New("the requirements are not UTF-8 text")
	}
	words := strings.Fields(line)
	if len(words) == 0 || line[0] == '#' {
		return nil
	}
	hasPrefix := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(line, prefix) })
	}
	isLocal := !strings.Contains(line, "://")
	isArchive := strings.HasSuffix(words[0], ".whl") || strings.HasSuffix(words[0], ".tar.gz") || strings.HasSuffix(words[0], ".zip")
	isPath := isArchive || hasPrefix(".", "-e", "--editable", "-f", "--find-links") || strings.Contains(words[0], "/") || strings.Contains(line, "@")
	switch {
	case strings.Contains(line, "@ file:"):
		return fmt.Errorf("%.80q names a file of your machine: `pip list --format=freeze` writes versions instead", line)
	case isLocal && hasPrefix("-r", "--requirement", "-c", "--constraint"):
		return fmt.Errorf("%.80q names another file: put its lines in its place", line)
	case strings.Contains(line, "file:"), isLocal && isPath:
		return fmt.Errorf("%.80q is a path, but sites install only by name or URL: leave it out, and send your own code with --workdir (and --env PYTHONPATH=src if it is in src)", line)
	}
	return nil
}

// OwnDirectory has what Starling itself mounts in a job, such as the environment for its requirements.
const OwnDirectory = "/.starling"

// InOwnDirectory reports whether a mount point is that directory, or lies in it.
func InOwnDirectory(mount string) bool {
	return strings.HasPrefix(path.Clean(mount)+"/", OwnDirectory+"/")
}

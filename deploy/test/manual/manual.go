// Package manual finds commands in the pages of the manual, for tests that follow them.
package manual

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
)

// Command returns the first command of a page that begins with some words. Call it from a package of deploy/test.
func Command(page, begins string) (string, error) {
	text, err := os.ReadFile(filepath.Join("../../../docs", page))
	if err != nil {
		return "", err
	}
	found := regexp.MustCompile("(?m)(?:^ *|^ *\\$ |`)(" + regexp.QuoteMeta(begins) + "[^`#\n]*)").FindSubmatch(bytes.ReplaceAll(text, []byte("\\\n"), nil))
	if found == nil {
		return "", fmt.Errorf("%s has no command %q", page, begins)
	}
	return string(found[1]), nil
}

package transfer

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// partialPrefix and a random number are the name of a file until all of it has arrived.
const partialPrefix = ".staging-"

// RemovePartial removes the unfinished downloads that a killed process has left below a directory.
func RemovePartial(dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil // nothing was downloaded to a directory that is missing or locked
		}
		if entry.Type().IsRegular() && strings.TrimRight(entry.Name(), "0123456789") == partialPrefix {
			return os.Remove(path)
		}
		return nil
	})
}

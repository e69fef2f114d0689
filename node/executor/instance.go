package executor

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"starling/node/data/shared"
)

const instanceFile = "instance"

// Instance is what tells the executor that keeps its data in a directory apart from others
// with its name: a text that is drawn once, and kept there.
func Instance(dir string) (string, error) {
	path := filepath.Join(dir, instanceFile)
	kept, err := os.ReadFile(path)
	if name := strings.TrimSpace(string(kept)); err == nil && name != "" && len(name) <= 200 {
		return name, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	name := rand.Text()
	return name, os.WriteFile(path, []byte(name+"\n"), 0o600)
}

// MonitorInstance watches a directory whose marker is its Instance; for "", the first instance that it finds.
func MonitorInstance(dir, instance string) *shared.Monitor {
	return shared.NewMonitor(dir, instance, func(dir string) (string, error) { return shared.ReadMarkerFile(dir, instanceFile) })
}

// Package shared is the layout of the directory that a site's machines share. One account owns it, that of the jobs.
//
//	marker         random text that tells it from another directory of the same path
//	home/NAME/     the homes of users and proposals
//	jobs/EXECUTOR/ each executor's attempts, with their results, and the storage that it keeps
package shared

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"starling/node/data/tree"
)

// The directories in it.
const (
	Homes = "home"
	Jobs  = "jobs"
)

const markerFile = "marker"

// Open makes the directory if need be, and returns its marker. That is a secret: who has it can read the directory.
func Open(dir string) (marker string, err error) {
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) { // its parent may not be mounted
		return "", fmt.Errorf("shared.directory: %w; is its file system mounted, and may this account write there?", err)
	}
	marker, err = ReadMarker(dir)
	if errors.Is(err, fs.ErrNotExist) {
		// Jobs is made now, before any machine can cache that it is missing.
		err = cmp.Or(os.MkdirAll(filepath.Join(dir, Jobs), 0o700), mark(filepath.Join(dir, markerFile)))
		if err == nil {
			marker, err = ReadMarker(dir)
		}
	}
	if err != nil {
		return "", fmt.Errorf("shared.directory: %w; it must belong to the account that runs jobs", err)
	}
	return marker, nil
}

// ReadMarker returns the marker of a directory. It asks the file server, whatever this machine has cached.
func ReadMarker(dir string) (string, error) { return ReadMarkerFile(dir, markerFile) }

// ReadMarkerFile is ReadMarker for a directory whose marker has another name.
func ReadMarkerFile(dir, name string) (string, error) {
	if err := syscall.Statfs(dir, new(syscall.Statfs_t)); err != nil {
		return "", &fs.PathError{Op: "statfs", Path: dir, Err: err}
	}
	text, err := os.ReadFile(filepath.Join(dir, name))
	marker := strings.TrimSpace(string(text))
	if err == nil && marker == "" {
		err = fmt.Errorf("the file %s is empty", name)
	}
	return marker, err
}

// Marker returns the marker of a directory; "" if it has none.
func Marker(dir string) string {
	marker, _ := ReadMarker(dir)
	return marker
}

// mark writes a marker, unless another machine is faster.
func mark(path string) error {
	file, err := os.CreateTemp(filepath.Dir(path), markerFile)
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.WriteString(rand.Text() + "\n")
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Link(file.Name(), path)
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// Replaceable reports whether a job could put a link in the place of a path of the directory. It can't for a home
// itself, nor for results.
func Replaceable(path string) bool {
	return tree.Within(path, Homes) && strings.Count(path, "/") > 1
}

// Below returns a path relative to a directory, if it lies in it.
func Below(dir, path string) (relative string, is bool) {
	relative, err := filepath.Rel(dir, path)
	return relative, dir != "" && err == nil && filepath.IsLocal(relative)
}

//go:build linux

package rootless

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// store is a directory of SIF images that all machines share. An image is named by its checksum and
// never changes, since jobs on other machines may be running it. A link leads from each location to its image.
type store string

const (
	// tagTTL is how long a location without a digest is taken to name the same image.
	tagTTL = time.Hour
	// keptFor is how long an image is kept after the last job began with it: longer than jobs run.
	keptFor = 30 * 24 * time.Hour
)

// obtain returns the file of an image, which pull writes unless the store has it. Jobs that want
// the same location wait for the first.
func (s store) obtain(location string, pull func(file string) error) (string, error) {
	if err := os.MkdirAll(string(s), 0o700); err != nil {
		return "", err
	}
	sum := sha256.Sum256([]byte(location))
	link := filepath.Join(string(s), hex.EncodeToString(sum[:16]))
	lock, err := os.OpenFile(link+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	_ = unix.Flock(int(lock.Fd()), unix.LOCK_EX) // where the file system has no locks, several pull
	image, pulled := s.find(link)
	if image != "" && (strings.Contains(location, "@sha256:") || time.Since(pulled) < tagTTL) {
		return image, nil
	}
	newer, err := s.add(link, pull)
	if err != nil && image != "" {
		fmt.Fprintf(os.Stderr, "%s can't be pulled again, so the copy pulled at %s is used: %v\n", location, pulled.UTC().Format(time.RFC3339), err)
		return image, nil
	}
	s.evict()
	return newer, err
}

// find follows a link to its image, and marks that as used. It returns "" if there is none.
func (s store) find(link string) (image string, pulled time.Time) {
	name, err := os.Readlink(link)
	info, failed := os.Lstat(link)
	image = filepath.Join(string(s), name)
	if err != nil || failed != nil || os.Chtimes(image, time.Now(), time.Now()) != nil {
		return "", time.Time{}
	}
	return image, info.ModTime()
}

// add pulls an image, and has a link lead to it.
func (s store) add(link string, pull func(file string) error) (string, error) {
	partial, err := os.MkdirTemp(string(s), "partial")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(partial)
	file := filepath.Join(partial, "image.sif")
	if err := pull(file); err != nil {
		return "", err
	}
	name, err := checksum(file)
	if err != nil {
		return "", err
	}
	image := filepath.Join(string(s), name+".sif")
	if os.Chtimes(image, time.Now(), time.Now()) != nil { // it is another than before
		err = errors.Join(os.Chtimes(file, time.Now(), time.Now()), os.Rename(file, image))
	}
	if err != nil {
		return "", err
	}
	newLink := filepath.Join(partial, "link")
	return image, errors.Join(os.Symlink(name+".sif", newLink), os.Rename(newLink, link))
}

// checksum also flushes the file, so that a crash leaves no broken image under a good name.
func checksum(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return hex.EncodeToString(sum.Sum(nil)), errors.Join(err, file.Sync())
}

// evict removes images that nobody uses, and what killed jobs have left.
func (s store) evict() {
	entries, _ := os.ReadDir(string(s))
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			continue
		}
		if age := time.Since(info.ModTime()); entry.IsDir() && age > 24*time.Hour || strings.HasSuffix(entry.Name(), ".sif") && age > keptFor {
			_ = os.RemoveAll(filepath.Join(string(s), entry.Name())) // the next pull tries again
		}
	}
}

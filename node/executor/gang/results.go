//go:build linux

package gang

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

// Machines that share no file system send what they have written to machine 0, where it appears under the same paths.
// This happens inside the sandbox, so a link among the results leads nowhere that the user couldn't write anyway.

// version tells whether a file has changed.
type version struct {
	inode   uint64
	changed syscall.Timespec
}

func versionOf(info fs.FileInfo) version {
	stat := info.Sys().(*syscall.Stat_t)
	return version{stat.Ino, stat.Ctim}
}

// walk visits all entries below some directories.
func walk(dirs []string, visit func(path string, info fs.FileInfo) error) (first error) {
	seen := map[string]bool{} // volumes can lie in each other
	for _, dir := range dirs {
		_ = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
			if err == nil && !seen[path] && path != dir {
				seen[path], err = true, visit(path, info)
			}
			first = cmp.Or(first, err) // the other results are still worth having
			return nil
		})
	}
	return first
}

// survey notes what is there before the program starts.
func survey(dirs []string) map[string]version {
	all := map[string]version{}
	_ = walk(dirs, func(path string, info fs.FileInfo) error { all[path] = versionOf(info); return nil }) // sendResults reports errors
	if len(all) > 0 {
		time.Sleep(clockTick)
	}
	return all
}

// clockTick is how coarse the times of files are at most. A change within one tick of the survey would go unnoticed.
const clockTick = 20 * time.Millisecond

// sendResults writes a tar archive of what is new or has changed, with absolute names.
func sendResults(to io.Writer, dirs []string, before map[string]version) error {
	buffered := bufio.NewWriterSize(to, 256<<10)
	archive := tar.NewWriter(buffered)
	err := walk(dirs, func(path string, info fs.FileInfo) error {
		if old, was := before[path]; was && (old == versionOf(info) || info.IsDir()) || info.Mode().Type()&^(fs.ModeDir|fs.ModeSymlink) != 0 {
			return nil // sockets and pipes have no content
		}
		target, _ := os.Readlink(path)
		header, err := tar.FileInfoHeader(info, target)
		if err != nil {
			return err
		}
		header.Name, header.Format = path, tar.FormatPAX
		if !info.Mode().IsRegular() {
			return archive.WriteHeader(header)
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		_, err = io.CopyN(archive, file, header.Size)
		return err
	})
	return cmp.Or(err, archive.Close(), buffered.Flush())
}

// receiveResults unpacks the archive that is written to it, while it holds the lock.
func (a *agent) receiveResults(rank int, merging *sync.Mutex) (archive io.WriteCloser, unpacked <-chan error) {
	r, w := io.Pipe()
	done := make(chan error, 1)
	go func() {
		in := bufio.NewReader(r)
		_, _ = in.Peek(1)
		merging.Lock()
		defer merging.Unlock()
		err := merge(in, rank, a.inputs, os.Stderr)
		r.Close()
		done <- err
	}()
	return w, done
}

// merge adds a machine's results to those that are here. It replaces an input that nobody else has changed. Any other
// entry that is here with another content stays, and the new one gets the name NAME.rank-N.
func merge(from io.Reader, rank int, inputs map[string]version, notes io.Writer) (first error) {
	for archive := tar.NewReader(from); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return first
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return err
		}
		if header.Typeflag == tar.TypeDir {
			first = cmp.Or(first, os.MkdirAll(header.Name, header.FileInfo().Mode().Perm()|0o700))
			continue
		}
		aside := fmt.Sprintf("%s.rank-%d", header.Name, rank)
		if err := extract(archive, header, aside); err != nil {
			first = cmp.Or(first, err)
			continue
		}
		here, err := os.Lstat(header.Name)
		if err != nil || versionOf(here) == inputs[header.Name] || same(header.Name, aside) {
			first = cmp.Or(first, os.Rename(aside, header.Name))
			continue
		}
		fmt.Fprintf(notes, "starling: several machines have written %s: the copy from machine %d is saved as %s\n", header.Name, rank, filepath.Base(aside))
	}
}

// extract writes a file or a link under a name that must be free.
func extract(content io.Reader, header *tar.Header, name string) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	if header.Typeflag == tar.TypeSymlink {
		return os.Symlink(header.Linkname, name)
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return cmp.Or(err, file.Chmod(header.FileInfo().Mode().Perm()), file.Close(), os.Chtimes(name, header.ModTime, header.ModTime))
}

// same reports whether two files, or two links, have the same content.
func same(a, b string) bool {
	sum := digest(a)
	return sum != nil && bytes.Equal(sum, digest(b))
}

func digest(path string) []byte {
	if target, err := os.Readlink(path); err == nil {
		return []byte("link to " + target)
	}
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // it may be a pipe
	if err != nil {
		return nil
	}
	defer file.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return nil
	}
	return sum.Sum(nil)
}

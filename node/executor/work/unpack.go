package work

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"starling/api/despatch"
	"starling/node/data/transfer"
)

// sent is what an attempt's user has sent: directories that were packed up on her machine.
type sent struct{ *Attempt }

// archivesDir is where archives lie until they are unpacked, in an attempt's directory.
const archivesDir = "archives"

const (
	// maxEntries is how many files, directories and links an archive may have.
	maxEntries = 200_000
	// maxPath is how many bytes the path of one may have, as on Linux, and maxPaths those
	// of all together, which are kept in memory.
	maxPath, maxPaths = 4096, 64 << 20
)

// unpack fetches a directory that its user has sent, and puts what it holds in its place.
func (a sent) unpack(ctx context.Context, from transfer.Request, where string) (transfer.Result, error) {
	from.Dir, from.Name = a.Dir.Join(archivesDir), "archive.tar"
	defer removeAll(from.Dir)
	got, err := a.Stager.Fetch(ctx, from)
	if err != nil {
		return got, err
	}
	to := filepath.Join(a.Dir.Work(), where)
	if err := os.MkdirAll(to, 0o755); err != nil {
		return got, err
	}
	archive, err := os.Open(got.Path)
	if err != nil {
		return got, err
	}
	defer archive.Close()
	got.Bytes, err = extract(ctx, archive, to, a.room())
	got.Path = to
	if err != nil {
		return got, fmt.Errorf("the directory for /%s can't be unpacked: %w", where, err)
	}
	a.State.Unpacked = append(a.State.Unpacked, where)
	return got, nil
}

// tree is a directory into which an archive is unpacked.
type tree struct {
	*os.Root
	made  map[string]byte // what the archive has put there, by type
	paths int             // bytes of their names
	dated []dated         // directories, whose times are set when they are full
}

type dated struct {
	name string
	at   time.Time
}

// extract puts the files, directories and symbolic links of an archive into a directory,
// in the place of what is there. Nothing gets out of that: the root refuses it, whatever the
// names say and whatever links came before. It returns how many bytes the files have.
func extract(ctx context.Context, archive io.Reader, to string, room int64) (size int64, err error) {
	root, err := os.OpenRoot(to)
	if err != nil {
		return 0, err
	}
	defer root.Close()
	t := &tree{Root: root, made: map[string]byte{}}
	in := tar.NewReader(archive)
	for n := 0; ; n++ {
		h, err := in.Next()
		switch {
		case errors.Is(err, io.EOF):
			return size, t.finish()
		case err != nil:
			return size, err
		case ctx.Err() != nil:
			return size, ctx.Err()
		case n == maxEntries || len(t.made) > maxEntries:
			return size, fmt.Errorf("it has more than %d files", maxEntries)
		case h.Size < 0 || h.Size > room-size: // a sum might be too large for a number
			return size, fmt.Errorf("its files need more than the %d bytes of storage that are left; ask for more", room)
		}
		size += h.Size
		name, err := t.name(h)
		if err != nil {
			return size, err
		}
		if err := t.put(whileWanted{ctx, in}, h, name); err != nil {
			return size, err
		}
	}
}

// name is where an entry of an archive belongs. What is kept of it is small, whatever else
// its header says.
func (t *tree) name(h *tar.Header) (string, error) {
	name := strings.TrimSuffix(h.Name, "/")
	if t.paths += len(name); len(name) > maxPath || t.paths > maxPaths {
		return "", fmt.Errorf("the names of its files are too long: %.200q", h.Name)
	}
	if !filepath.IsLocal(name) {
		return "", fmt.Errorf("%.200q leads out of it", h.Name)
	}
	name = strings.Clone(path.Clean(name))
	for dir := path.Dir(name); dir != "." && t.made[dir] != tar.TypeDir; dir = path.Dir(dir) {
		if t.made[dir] == tar.TypeSymlink { // else nobody could say where a link in it leads
			return "", fmt.Errorf("%.200q lies behind a link", h.Name)
		}
		t.made[dir] = tar.TypeDir
	}
	if was, twice := t.made[name]; twice && (was != tar.TypeDir || h.Typeflag != tar.TypeDir) {
		return "", fmt.Errorf("it has %.200q twice", h.Name)
	}
	t.made[name] = h.Typeflag
	return name, nil
}

// put makes one entry of an archive.
func (t *tree) put(in io.Reader, h *tar.Header, name string) error {
	if err := t.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	switch h.Typeflag {
	case tar.TypeDir:
		t.dated = append(t.dated, dated{name, h.ModTime})
		return t.MkdirAll(name, 0o755)
	case tar.TypeSymlink:
		if filepath.IsAbs(h.Linkname) || path.Clean(h.Linkname) != h.Linkname || !filepath.IsLocal(path.Join(path.Dir(name), h.Linkname)) {
			return fmt.Errorf("the link %.200q leads out of it", h.Name)
		}
		if err := t.clear(name); err != nil {
			return err
		}
		return t.Symlink(h.Linkname, name)
	case tar.TypeReg:
		if err := t.clear(name); err != nil {
			return err
		}
		file, err := t.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = io.Copy(file, in)
		if err = errors.Join(err, file.Chmod(fs.FileMode(h.Mode&0o111)|0o644), file.Close()); err != nil {
			return err
		}
		return t.Chtimes(name, h.ModTime, h.ModTime)
	}
	return fmt.Errorf("%.200q is neither a file, a directory nor a symbolic link", h.Name)
}

// clear removes what is in the place of a file: an earlier life of the executor may have come
// as far as this, or an earlier session.
func (t *tree) clear(name string) error {
	if err := t.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// finish gives directories their times, the innermost first.
func (t *tree) finish() error {
	for _, dir := range slices.Backward(t.dated) {
		if err := t.Chtimes(dir.name, dir.at, dir.at); err != nil {
			return err
		}
	}
	return nil
}

// whileWanted reads until its context ends: of a file with holes, a small archive makes a
// large one.
type whileWanted struct {
	ctx context.Context
	io.Reader
}

func (r whileWanted) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}

// What a program leaves of what its user has sent is no output. A file that is neither
// written, replaced nor renamed keeps the time of its last change of status, which no
// program can set.

// seal notes the time from which on changes are the program's.
func (a sent) seal() error {
	if len(a.State.Unpacked) == 0 {
		return nil
	}
	last, err := changedNow(string(a.Dir))
	for until := time.Now().Add(time.Second); err == nil && time.Now().Before(until); { // as coarse as the file system's clock is
		var now time.Time
		if now, err = changedNow(string(a.Dir)); now.After(last) {
			a.State.Sealed = now
			return nil
		}
		time.Sleep(time.Millisecond)
	}
	return err
}

// changedNow is the time that the file system gives to a change.
func changedNow(dir string) (time.Time, error) {
	name := filepath.Join(dir, "sealed")
	if err := os.WriteFile(name, []byte("."), 0o600); err != nil {
		return time.Time{}, err
	}
	info, err := os.Lstat(name)
	if err != nil {
		return time.Time{}, err
	}
	return changedAt(info), os.Remove(name)
}

func changedAt(info fs.FileInfo) time.Time {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return time.Unix(s.Ctim.Unix())
	}
	return time.Time{}
}

// untouched reports whether a file is as its user has sent it.
func (a sent) untouched(name string, entry fs.DirEntry) bool {
	if a.State.Sealed.IsZero() {
		return false
	}
	for _, dir := range a.State.Unpacked {
		if below(name, dir) {
			info, err := entry.Info()
			return err == nil && changedAt(info).Before(a.State.Sealed)
		}
	}
	return false
}

// remove removes what a user has sent, but for what the program has changed.
func (a sent) remove() {
	for _, dir := range a.State.Unpacked {
		if a.Dir.link(dir) != "" {
			continue
		}
		_ = filepath.WalkDir(filepath.Join(a.Dir.Work(), dir), func(at string, entry fs.DirEntry, err error) error {
			if name, rel := filepath.Rel(a.Dir.Work(), at); err == nil && rel == nil && entry.Type().IsRegular() && a.untouched(name, entry) {
				os.Remove(at)
			}
			return nil
		})
	}
}

// fetch stages what an action asks for: a file, or a directory that its user has sent.
func (a sent) fetch(ctx context.Context, s *despatch.Stage, r transfer.Request, where string) (transfer.Result, error) {
	if link := a.Dir.link(where); link != "" { // of what was unpacked before
		return transfer.Result{}, fmt.Errorf("nothing can be put into /%s: /%s is a link", where, link)
	}
	r.Here = s.Here
	if !s.Unpack {
		return a.Stager.Fetch(ctx, r)
	}
	got, err := a.unpack(ctx, r, where)
	for _, m := range a.Mounts { // which are made later
		if link := a.Dir.link(m.Path); err == nil && link != "" {
			return got, fmt.Errorf("volume /%s can't be made: the directory that you have sent has a link at /%s", m.Path, link)
		}
	}
	return got, err
}

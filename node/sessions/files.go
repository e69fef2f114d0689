package sessions

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/data/blob"
	"starling/node/problem"
	"starling/node/store"
)

// File is something that a session has written.
type File struct {
	despatch.File
	Modified time.Time `json:"modified,omitzero"`
	Open     bool      `json:"open,omitempty"` // it may still grow
}

// Outputs is what sessions have written.
type Outputs struct{ *Service }

// Files lists the files that a session has written, as far as its executor has
// said: in its last attempt, or in the one that is named. What its program prints is
// no file: OpenOutput has it.
func (svc Outputs) Files(ctx context.Context, caller identity.Caller, id identity.UUID, attempt ...identity.UUID) ([]File, error) {
	s, err := svc.Stored(caller, ToRead, id)
	if err != nil {
		return nil, err
	}
	from, err := svc.writtenBy(s, attempt)
	if err != nil {
		return nil, err
	}
	files := []File{}
	err = svc.Store.View(func(tx *store.Tx) error {
		return from.files(tx, func(f despatch.File) bool {
			if isOutput(f) && !from.gone(f) {
				files = append(files, File{File: f, Open: !from.ended && f.SHA256 == ""})
			}
			return true
		})
	})
	return files, err
}

func isOutput(f despatch.File) bool { return f.Role == "" || f.Role == despatch.RoleOutput }

// OpenFile opens a session's output file by the name that Files gives it.
func (svc Outputs) OpenFile(ctx context.Context, caller identity.Caller, id identity.UUID, name string, attempt ...identity.UUID) (io.ReadSeekCloser, File, error) {
	return svc.openOf(caller, id, attempt, func(f despatch.File) bool {
		return f.Name == name && isOutput(f)
	}, name)
}

// OpenOutput opens what a session's program has printed: stdout or stderr, by
// its role. As long as there is nothing, it is empty.
func (svc Outputs) OpenOutput(ctx context.Context, caller identity.Caller, id identity.UUID, role string, attempt ...identity.UUID) (io.ReadSeekCloser, File, error) {
	content, f, err := svc.openOf(caller, id, attempt, func(f despatch.File) bool { return f.Role == role }, role)
	var p *problem.Problem
	if !errors.As(err, &p) || p.Code != problem.CodeNotFound || f.Name == "" {
		return content, f, err
	}
	return emptyFile{bytes.NewReader(nil)}, f, nil
}

// openOf opens the file of a session that is meant. Where the session is there
// but not the file, what is known of the file is returned with the error.
func (svc Outputs) openOf(caller identity.Caller, id identity.UUID, attempt []identity.UUID, meant func(despatch.File) bool, name string) (io.ReadSeekCloser, File, error) {
	s, err := svc.Stored(caller, toOpen, id)
	if err != nil {
		return nil, File{}, err
	}
	from, err := svc.writtenBy(s, attempt)
	if err != nil {
		return nil, File{}, err
	}
	running := from.last && !store.Terminal(s.Phase) || !from.ref.IsZero() && !from.ended
	var f despatch.File
	found := false
	if err := svc.Store.View(func(tx *store.Tx) error {
		return from.files(tx, func(of despatch.File) bool {
			if found = meant(of); found {
				f = of
			}
			return !found
		})
	}); err != nil {
		return nil, File{}, err
	}
	if !found {
		absent := File{File: despatch.File{Name: name, Role: name}, Open: running}
		return nil, absent, problem.New(problem.CodeNotFound, "session %s has no file %q", s.ID, name)
	}
	if from.gone(f) {
		return nil, File{}, problem.New(problem.CodeGone, "file %q is gone: its storage was released, or used by a later session", f.Name)
	}
	content, modified, err := from.open(f)
	if err != nil {
		return nil, File{}, err
	}
	return content, File{File: f, Modified: modified, Open: running && f.SHA256 == ""}, nil
}

// openSent opens a file that an executor has sent.
func openSent(sent *blob.Store, ref identity.UUID, f despatch.File) (*os.File, error) {
	if sent == nil {
		return nil, fs.ErrNotExist
	}
	return sent.Open(blob.File{Attempt: ref, Role: cmp.Or(f.Role, despatch.RoleOutput), Name: f.Name}, f.SHA256)
}

func elsewhere() error {
	return problem.New(problem.CodeNotFound, "this node doesn't have the file; the executor keeps it elsewhere")
}

// OpenLocation opens a file of one of the areas that this node serves from.
func (svc *Service) OpenLocation(location string) (*os.File, fs.FileInfo, error) {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "file" || u.Host != "" {
		return nil, nil, elsewhere()
	}
	for _, area := range svc.Areas {
		inside, ok := insideOf(area, filepath.Clean(u.Path))
		if !ok {
			continue
		}
		file, err := openInside(area, inside)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, nil, problem.New(problem.CodeGone, "this file was deleted")
		}
		if err != nil { // there is a link on the way, say
			return nil, nil, problem.New(problem.CodeNotFound, "this file can't be read")
		}
		info, err := file.Stat()
		if err != nil || !info.Mode().IsRegular() {
			return nil, nil, errors.Join(problem.New(problem.CodeNotFound, "this is not a regular file"), err, file.Close())
		}
		return file, info, nil
	}
	return nil, nil, elsewhere()
}

// insideOf is the path of a file within an area. Locations are recorded as they were: where the data
// directory has been moved since, they end with the area's own name and the path within it.
func insideOf(area, path string) (inside string, is bool) {
	area = filepath.Clean(area)
	if inside, is = strings.CutPrefix(path, area+string(filepath.Separator)); is {
		return inside, true
	}
	name := string(filepath.Separator) + filepath.Base(area) + string(filepath.Separator)
	for {
		if _, inside, is = strings.Cut(path, name); !is {
			return "", false
		}
		if _, err := os.Lstat(filepath.Join(area, inside)); err == nil {
			return inside, true
		}
		path = string(filepath.Separator) + inside
	}
}

// openInside opens a file of an area, and follows no link, wherever it leads: the
// area has everybody's files, and a session that uses storage again may have put a
// link to another's where a file was listed.
func openInside(area, name string) (*os.File, error) {
	at, err := os.Open(area)
	for part := range strings.SplitSeq(name, string(filepath.Separator)) {
		if err != nil {
			return nil, err
		}
		dir := at
		at, err = openIn(dir, part)
		dir.Close()
	}
	return at, err
}

// openIn opens what a directory has under a name, but no link. It doesn't wait for
// who writes into a named pipe that a program has put there.
func openIn(dir *os.File, name string) (*os.File, error) {
	for {
		fd, err := unix.Openat(int(dir.Fd()), name, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
		if err == nil {
			return os.NewFile(uintptr(fd), filepath.Join(dir.Name(), name)), nil
		}
		if err != unix.EINTR { // as some file systems answer while a signal comes
			return nil, err
		}
	}
}

// emptyFile is output of which there is nothing yet.
type emptyFile struct{ *bytes.Reader }

func (emptyFile) Close() error { return nil }

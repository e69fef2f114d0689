package tree

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Merge combines the changes of several jobs to one directory. A change applies to the version that its job began
// with, as a patch does, so nobody needs to know which job followed which.
type Merge struct {
	jobs  []string
	paths map[string]*history
}

// history is what has happened to one path.
type history struct {
	versions []string // from the original on
	last     Entry
	source   string // the job that has last among its results
	author   string // the job that made that version
	rival    string // a job that made another; "": none
}

// Add reads a job's list of changes, after those of its predecessors. A job counts once.
func (m *Merge) Add(job string, list io.Reader) error {
	if slices.Contains(m.jobs, job) {
		return nil
	}
	if m.jobs = append(m.jobs, job); m.paths == nil {
		m.paths = map[string]*history{}
	}
	for e, err := range ReadChanges(list) {
		if err != nil {
			return fmt.Errorf("the changes of %s: %w", job, err)
		}
		if m.paths[e.Path] == nil {
			m.paths[e.Path] = new(history)
		}
		if m.paths[e.Path].add(job, e); len(m.paths) > 2*MaxEntries { // all may have been renamed
			return fmt.Errorf("the jobs have changed more than %d paths", 2*MaxEntries)
		}
	}
	return nil
}

func (h *history) add(job string, e Entry) {
	if len(h.versions) < 2 { // so far it has at most got another time or mode
		h.versions = []string{e.Was}
	}
	switch current, version := h.versions[len(h.versions)-1], e.Version(); {
	case version == current:
		h.last, h.source = e, job
	case version == e.Was:
	case e.Was == current || disposable(e.Path):
		h.versions, h.last, h.source, h.author = append(h.versions, version), e, job, job
	case !h.hasStep(e.Was, version) && h.rival == "":
		h.rival = job
	}
}

func (h *history) hasStep(from, to string) bool {
	for i, version := range h.versions[1:] {
		if h.versions[i] == from && version == to {
			return true
		}
	}
	return false
}

// disposable reports whether any version of a file will do. Python and CASA write these in every job.
func disposable(name string) bool { return path.Ext(name) == ".pyc" || path.Ext(name) == ".last" }

// Update is what it takes to bring a directory up to date with a Merge.
type Update struct {
	// Files are those to be written, by the jobs whose results have them and by their paths.
	Files map[string]map[string]Entry
	// Growth is how many bytes the directory gains.
	Growth int64
	// Deleted are the paths to be removed, in order.
	Deleted []string

	others    []Entry  // directories and links
	inTheWay  []string // a directory where a file is to be, with its content, or the reverse
	conflicts []string
}

// Plan compares a directory with the changes. It leaves out the paths that have a conflict.
func (m *Merge) Plan(ctx context.Context, dir *Writer) (*Update, error) {
	u, replaced := &Update{Files: map[string]map[string]Entry{}}, ""
	for _, name := range slices.SortedFunc(maps.Keys(m.paths), Compare) {
		h, here := m.paths[name], Entry{}
		n, err := dir.Lookup(name)
		if err == nil {
			here, err = n.Summed(ctx, dir.buffer)
		}
		switch known := slices.Contains(h.versions, here.Version()); {
		case err != nil && !IsAbsent(err):
			return nil, err
		case h.rival != "":
			u.conflicts = append(u.conflicts, fmt.Sprintf("%s, by %s and by %s", Printable(name), h.author, h.rival))
		case !known && (h.author == "" || disposable(name)):
		case !known:
			u.conflicts = append(u.conflicts, fmt.Sprintf("%s, by %s and on your machine", Printable(name), h.author))
		case here.Kind == 0:
			u.put(h)
		case h.last.Kind != Omitted:
			if (here.Kind == Directory) != (h.last.Kind == Directory) {
				u.inTheWay, replaced = append(u.inTheWay, name), name
			}
			u.put(h)
			u.Growth -= here.Size
		case replaced != "" && Within(name, replaced):
			u.inTheWay = append(u.inTheWay, name)
		default:
			u.Deleted = append(u.Deleted, name)
		}
	}
	return u, nil
}

func (u *Update) put(h *history) {
	switch e := h.last; e.Kind {
	case Directory, Link:
		u.others = append(u.others, e)
	case File:
		if u.Files[h.source] == nil {
			u.Files[h.source] = map[string]Entry{}
		}
		u.Files[h.source][e.Path], u.Growth = e, min(u.Growth+e.Size, maxSize)
	}
}

// maxNamed is how many conflicts a message names.
const maxNamed = 3

// Conflicts returns an error that names the paths with two different changes, or nil.
func (u *Update) Conflicts() error {
	switch n := len(u.conflicts); n {
	case 0:
		return nil
	case 1:
		return errors.New("a file was changed in two different ways: " + u.conflicts[0])
	default:
		return fmt.Errorf("%d files were changed in two different ways, such as %s", n, strings.Join(u.conflicts[:min(n, maxNamed)], "; "))
	}
}

// Apply changes the directory. It calls writeFiles for the Files, and deletes only after that has succeeded: what
// was deleted may have been renamed.
func (u *Update) Apply(dir *Writer, writeFiles func() error) error {
	if err := dir.removeEach(u.inTheWay); err != nil {
		return err
	}
	for _, e := range u.others {
		if err := dir.Put(e, nil); err != nil {
			return err
		}
	}
	if err := writeFiles(); err != nil {
		return err
	}
	return dir.removeEach(u.Deleted)
}

// removeEach removes sorted paths. A directory stays if somebody else has put files into it.
func (r *Root) removeEach(paths []string) error {
	for _, name := range paths {
		if n, err := r.Lookup(name); err == nil && n.Kind() == Directory {
			unlock(n)
		}
	}
	for _, name := range slices.Backward(paths) {
		n, err := r.Lookup(name)
		if err == nil {
			err = n.Remove()
		}
		if err != nil && !IsAbsent(err) && !errors.Is(err, unix.ENOTEMPTY) {
			return err
		}
	}
	r.forget()
	return nil
}

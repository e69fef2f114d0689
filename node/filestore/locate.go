package filestore

import (
	"context"
	"iter"
	"os"
	"path"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/store"
)

// Locate returns the parts of a session's input in the shared directory; nil if it lies elsewhere, or can't be read.
// The error is that the directory can't be reached at present.
func (svc *Service) Locate(session *store.Session, at ivoa.Stored) ([]despatch.InputPart, error) {
	s, err := svc.OpenFor(session, at, ToRead)
	if err == nil {
		if parts := svc.locate(s, at); parts != nil {
			return parts, nil
		}
	}
	return nil, svc.node.SharedUnreachable()
}

func (svc *Service) locate(s Store, at ivoa.Stored) []despatch.InputPart {
	name := at.Name()
	if at.Directory() {
		name = ""
	}
	switch s := s.(type) {
	case directory:
		if part, _ := s.locate(context.Background(), at.Path); part.Path != "" { // reading it says what is wrong
			part.At = name
			return []despatch.InputPart{part}
		}
	case *sessionStore:
		if l := (locator{}); svc.node.Shared.Directory != "" && s.locate(&l, at.Path, name) {
			return l.parts
		}
	}
	return nil
}

// locate returns where a path lies in the shared directory; zero if it doesn't.
func (t *Tree) locate(_ context.Context, at string) (located despatch.InputPart, err error) {
	if !t.large {
		return located, nil
	}
	err = t.in(at, func(root *os.Root, clean string) error {
		real, err := t.resolveAny(root, clean)
		if err == nil {
			t.markUsed(at)
			located = despatch.InputPart{Path: path.Join(shared.Homes, path.Base(t.Dir), real), Inode: shared.Inode(t.Dir, real)}
		}
		return err
	})
	return located, err
}

// locator gathers the parts of results, laid out as in their archive. Its methods report whether all are there.
type locator struct{ parts []despatch.InputPart }

func (l *locator) add(p despatch.InputPart) bool {
	l.parts = append(l.parts, p)
	return len(l.parts) <= despatch.MaxInPlace
}

func (l *locator) addResult(results Results, at, result string) bool {
	path, is := results.SharedPath(result)
	return is && l.add(despatch.InputPart{At: at, Path: path})
}

// addAll adds each entry at the top, so that links can lie beside them.
func (l *locator) addAll(results Results, at string) bool {
	for e, err := range topEntries(results) {
		top, _, _ := strings.Cut(e.Path, "/")
		ok := err == nil
		switch {
		case !ok:
		case e.Path == top && e.Kind == tree.Link:
			ok = l.add(despatch.InputPart{At: tree.Join(at, top), Link: e.Target})
		default:
			ok = l.addResult(results, tree.Join(at, top), top)
		}
		if !ok {
			return false
		}
	}
	return true
}

// topEntries yields the first entry of each name at the top, and skips what lies below: that may be millions of files.
func topEntries(results Results) iter.Seq2[tree.Entry, error] {
	return func(yield func(tree.Entry, error) bool) {
		for from, more := "", true; more; {
			more = false
			for e, err := range results.Entries(from) {
				top, _, _ := strings.Cut(e.Path, "/")
				from, more = top+"\x01", yield(e, err) && err == nil // the least path after all within top
				break
			}
		}
	}
}

// addRun is listRun for parts.
func (l *locator) addRun(results Results, run run, typed string) bool {
	start, err := results.StartDir()
	if err != nil {
		return false
	}
	if typed != "" {
		part := truePath(results, start, typed)
		e, found, err := tree.Resolve(results, part)
		return err == nil && found && e.Path == part && l.addResult(results, tree.Join(run.Index, typed), part)
	}
	before := len(l.parts)
	if link, is := workLink(results, run, start); is {
		l.add(despatch.InputPart{At: link.Path, Link: link.Target})
	}
	return l.addAll(results, run.Index) && len(l.parts) > before // a run without results is an empty directory
}

func (s *sessionStore) locate(l *locator, at, name string) bool {
	sel, is := ivoa.ParseSelection(at)
	if !is {
		results, e, err := s.find(at)
		if err != nil {
			return false
		}
		defer results.Close()
		if e.Path == "" {
			return l.addAll(results, "")
		}
		return l.addResult(results, name, e.Path)
	}
	runs, err := s.selected(sel)
	if err != nil || sel.Layer {
		return false
	}
	for _, run := range runs {
		results, err := s.open(s.reader, run.ID)
		if err != nil {
			return false
		}
		whole := l.addRun(results, run, sel.Path)
		if results.Close(); !whole {
			return false
		}
	}
	return true
}

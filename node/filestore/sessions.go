package filestore

import (
	"context"
	"errors"
	"io"
	"path"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/problem"
)

// Results is the tree that a session has written.
type Results interface {
	tree.Listing
	Open(tree.Entry) (io.ReadSeekCloser, error)
	// StartDir is the directory of the tree in which the program started; "" is the top.
	StartDir() (string, error)
	// OfArray reports whether the job is an array, which has no results but those of its runs.
	OfArray() bool
	// Changes opens the list of what the program has changed there.
	Changes() (Changes, error)
	// SharedPath returns where an entry lies in the site's shared directory, if it does.
	SharedPath(entry string) (path string, is bool)
	io.Closer
}

// sessionStore shows the results of a user's sessions, and of those shared with her, as a store, so that
// a later session reads them where they lie, like any other data.
type sessionStore struct {
	reader identity.Caller // her name and proposals, without roles: an operator reads no more here than others
	open   func(reader identity.Caller, id identity.UUID) (Results, error)
	runs   func(reader identity.Caller, array identity.UUID) (map[identity.UUID]string, error)
}

// find returns the entry at a path, and the results that have it. The caller closes these.
func (s *sessionStore) find(at string) (Results, tree.Entry, error) {
	session, name, _ := strings.Cut(strings.TrimSuffix(at, "/"), "/")
	id, err := identity.ParseUUID(session)
	if err != nil {
		return nil, tree.Entry{}, problem.New(problem.CodeInvalid, "want starling://NODE/sessions/ID/PATH, with the whole id of a job")
	}
	results, err := s.open(s.reader, id)
	if err != nil {
		return nil, tree.Entry{}, err
	}
	e, found, err := tree.Resolve(results, name)
	if err == nil && !found {
		err = problem.New(problem.CodeNotFound, "job %s has no result %s, or it has expired", id, quoted(name))
	}
	if err == nil && e.Kind == tree.Omitted {
		err = problem.New(problem.CodeConflict, "job %s couldn't keep %s: %s", id, quoted(name), e.Reason)
	}
	if err != nil {
		return nil, e, errors.Join(err, results.Close())
	}
	return results, e, nil
}

func resultInfo(at string, e tree.Entry) Info {
	return Info{Name: path.Base(at), Directory: e.Kind == tree.Directory, Bytes: e.Size, Modified: e.Modified, Link: e.Target, Mode: e.Mode, HasMode: e.Mode != 0}
}

// Stat implements Store.
func (s *sessionStore) Stat(_ context.Context, at string) (Info, error) {
	if _, is := ivoa.ParseSelection(at); is {
		return Info{Name: path.Base(at), Directory: true}, nil
	}
	results, e, err := s.find(at)
	if err != nil {
		return Info{}, err
	}
	return resultInfo(at, e), results.Close()
}

// Open implements Store.
func (s *sessionStore) Open(_ context.Context, at string) (io.ReadSeekCloser, Info, error) {
	if session, is := strings.CutSuffix(at, ivoa.ChangesSuffix); is {
		if id, err := identity.ParseUUID(session); err == nil {
			list, err := s.openChanges(id)
			return list, Info{Name: at, Bytes: list.Bytes}, err
		}
	}
	results, e, err := s.find(at)
	if err != nil {
		return nil, Info{}, err
	}
	var file io.ReadSeekCloser
	if e.Kind == tree.Directory {
		err = problem.New(problem.CodeConflict, "%s is a directory; write its name with a slash at the end", quoted(at))
	} else if file, err = results.Open(e); err == nil {
		return resultFile{file, results}, resultInfo(at, e), nil
	}
	return nil, Info{}, errors.Join(err, results.Close())
}

type resultFile struct {
	io.ReadSeekCloser
	of Results
}

func (f resultFile) Close() error { return errors.Join(f.ReadSeekCloser.Close(), f.of.Close()) }

// walk is Tree.walk for a directory among results.
func (s *sessionStore) walk(l *listing) (open tree.Opener, release func() error, err error) {
	if sel, is := ivoa.ParseSelection(l.dir); is {
		open, err = s.walkSelection(l, sel)
		return open, func() error { return nil }, err
	}
	results, top, err := s.find(l.dir)
	if err != nil {
		return nil, nil, err
	}
	sources, err := listResults(l, results, top)
	if err != nil {
		return nil, nil, errors.Join(err, results.Close())
	}
	return func(e tree.Entry) (io.ReadSeekCloser, error) { return results.Open(sources[e.Path]) }, results.Close, nil
}

// listResults adds what is below top, and returns the result behind each file.
func listResults(l *listing, results Results, top tree.Entry) (map[string]tree.Entry, error) {
	if top.Kind != tree.Directory {
		return nil, problem.New(problem.CodeConflict, "%s is no directory", quoted(l.dir))
	}
	sources := map[string]tree.Entry{}
	for e, err := range results.Entries(top.Path) {
		if err != nil {
			return nil, err
		}
		if !tree.Within(e.Path, top.Path) {
			break
		}
		if e.Partial {
			return nil, problem.New(problem.CodeConflict, "the job has kept only the changed files of %s: name those, or another directory", quoted(e.Path))
		}
		listed := e
		if listed.Path = strings.TrimPrefix(e.Path[len(top.Path):], "/"); listed.Path == "" {
			continue
		}
		if leaves(listed) && !l.keepLinks {
			if target, found, err := tree.Resolve(results, e.Path); err == nil && found && target.Kind == tree.File {
				l.followed = true
				e, listed = target, tree.Entry{Path: listed.Path, Kind: tree.File, Mode: target.Mode, Modified: target.Modified, Size: target.Size}
			}
		}
		if e.Kind == tree.File {
			sources[listed.Path] = e
		}
		if err := l.add(listed, 0); err != nil {
			return nil, err
		}
	}
	return sources, nil
}

// List implements Store.
func (s *sessionStore) List(_ context.Context, at, after string, limit int) (list []Info, err error) {
	results, top, err := s.find(at)
	if err != nil {
		return nil, err
	}
	defer results.Close()
	if top.Kind != tree.Directory {
		return nil, problem.New(problem.CodeConflict, "%s is no directory", quoted(at))
	}
	for e, err := range results.Entries(strings.TrimSuffix(tree.Join(top.Path, after), "/")) {
		if err != nil || len(list) == limit || !tree.Within(e.Path, top.Path) {
			return list, err
		}
		name, _, deeper := strings.Cut(strings.TrimPrefix(e.Path[len(top.Path):], "/"), "/")
		if name == "" || name == after || e.Kind == tree.Omitted {
			continue
		}
		if after = name; deeper { // a directory that is known only by what is in it
			e = tree.Entry{Kind: tree.Directory}
		}
		list = append(list, resultInfo(name, e))
	}
	return list, nil
}

// Write implements Store.
func (s *sessionStore) Write(context.Context, string, io.Reader, int64) (Info, error) {
	return Info{}, errReadOnly
}

// Unpack implements Store.
func (s *sessionStore) Unpack(context.Context, Batch, io.Reader) error { return errReadOnly }

// MakeDirectory implements Store.
func (s *sessionStore) MakeDirectory(context.Context, string) error { return errReadOnly }

// Remove implements Store.
func (s *sessionStore) Remove(context.Context, string) error { return errReadOnly }

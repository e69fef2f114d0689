package sessions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/data/tree"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// Results is the tree that one attempt has written. Its entries are those of the attempt's
// manifest; without one, they are the files that the executor has listed one by one. It is safe
// for concurrent use.
type Results struct {
	written
	manifest     tree.Manifest
	manifestFile io.ReadSeekCloser // nil: there is none to be read
	only         string            // the directory that the reader may see; "": all
	withheld     request.OnlyRead  // the inputs that the reader may not see

	mu    sync.Mutex
	areas map[string]*site.Area // by the location of a place
}

// Results opens what a session has written: in its last attempt, or in the one that is named. The
// caller closes it.
func (svc *Service) Results(_ context.Context, caller identity.Caller, id identity.UUID, attempt ...identity.UUID) (*Results, error) {
	s, err := svc.Stored(caller, ToRead, id)
	if err != nil {
		return nil, err
	}
	return svc.resultsFor(caller, s, attempt...)
}

// FinalResults opens the results of a session that has ended, for a reader of the store of sessions.
func (svc *Service) FinalResults(reader identity.Caller, id identity.UUID) (*Results, error) {
	reader.Demote()
	s, err := svc.Stored(reader, toOpen, id)
	if problem.Is(err, problem.CodeNotFound) {
		return nil, problem.New(problem.CodeNotFound, "%s. To read a colleague's shared job, a job must be paid for by the same proposal", problem.Reason(err))
	}
	if err != nil {
		return nil, err
	}
	if !store.Terminal(s.Phase) {
		return nil, problem.New(problem.CodeConflict, "job %s is %s: its results can be read when it has ended", id, s.Phase)
	}
	if err := cmp.Or(svc.endedElsewhere(s), svc.resultsExpired(s)); err != nil {
		return nil, err
	}
	if s.In(store.StageAborting) {
		return nil, &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: time.Second, Detail: fmt.Sprintf("job %s is still saving its files", id)}
	}
	_ = svc.booking.Space.Touch(s) // a job is about to need them, and may not be in the record yet
	return svc.resultsFor(reader, s)
}

// EverWritten returns a session with the list of its results, including those that were deleted, or whose storage has been released.
func (svc *Service) EverWritten(caller identity.Caller, id identity.UUID) (*store.Session, *Results, error) {
	s, err := svc.Stored(caller, ToRead, id)
	if err != nil {
		return nil, nil, err
	}
	r, err := svc.listedFor(caller, s)
	if err == nil {
		r.storage = nil
	}
	return s, r, err
}

// ResultsOf is Results for the node itself.
func ResultsOf(svc *Service, s *store.Session, attempt ...identity.UUID) (*Results, error) {
	from, err := svc.writtenBy(s, attempt)
	if err != nil {
		return nil, err
	}
	r := &Results{written: from, areas: map[string]*site.Area{}}
	if from.results == nil {
		return r, nil
	}
	file, _, err := from.open(from.results.Manifest.File)
	if errors.As(err, new(*problem.Problem)) && !problem.Is(err, problem.CodeUnavailable) { // it has expired, or is kept elsewhere
		return r, nil
	}
	if err != nil {
		return nil, err
	}
	r.manifest, r.manifestFile = tree.Manifest{File: file, Size: from.results.Manifest.File.Bytes}, file
	return r, nil
}

// Close implements io.Closer.
func (r *Results) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range r.areas {
		a.Close()
	}
	if r.manifestFile == nil {
		return nil
	}
	return r.manifestFile.Close()
}

// Entries yields the entries from a path on, all for "", but for those whose storage is gone. An
// error comes last.
func (r *Results) Entries(from string) iter.Seq2[tree.Entry, error] {
	if r.manifestFile == nil {
		return r.listed(from)
	}
	return func(yield func(tree.Entry, error) bool) {
		for e, err := range r.manifest.From(from) {
			place, _ := r.results.Manifest.PlaceOf(e.Path)
			if (err != nil || !r.gone(place) && r.shows(e)) && !yield(e, err) {
				return
			}
		}
	}
}

// listed yields the files that were listed one by one.
func (r *Results) listed(from string) iter.Seq2[tree.Entry, error] {
	return func(yield func(tree.Entry, error) bool) {
		var all []tree.Entry
		if err := r.svc.Store.View(func(tx *store.Tx) error {
			return r.files(tx, func(f despatch.File) bool {
				if isOutput(f) && !r.gone(f) && r.shows(entryOf(f)) {
					all = append(all, entryOf(f))
				}
				return true
			})
		}); err != nil {
			yield(tree.Entry{}, err)
			return
		}
		if r.results != nil && r.results.Manifest.Unlisted > 0 {
			all = append(all, tree.Entry{Path: "…", Kind: tree.Omitted, Reason: fmt.Sprintf(
				"%d more results can't be listed: their manifest has expired, or the executor keeps it elsewhere", r.results.Manifest.Unlisted)})
		}
		slices.SortFunc(all, func(a, b tree.Entry) int { return tree.Compare(a.Path, b.Path) })
		for _, e := range all {
			if tree.Compare(e.Path, from) >= 0 && !yield(e, nil) {
				return
			}
		}
	}
}

func entryOf(f despatch.File) tree.Entry {
	return tree.Entry{Path: f.Name, Kind: tree.File, Mode: 0o644, Size: f.Bytes, SHA256: f.SHA256}
}

// shows reports whether the reader may see an entry.
func (r *Results) shows(e tree.Entry) bool { return tree.Within(e.Path, r.only) && !r.withheld.Has(e) }

// showsAll reports whether the reader may certainly see everything at and below a path; "" is the top.
func (r *Results) showsAll(dir string) bool {
	return tree.Within(dir, r.only) && !r.withheld.MayBeIn(dir)
}

// StartDir implements filestore.Results.
func (r *Results) StartDir() (string, error) {
	if !site.HasRequest(r.session) {
		return "", nil
	}
	asked, err := r.svc.RequestOf(r.session)
	if err != nil {
		return "", err
	}
	return strings.Trim(request.Workdir(asked), "/"), nil
}

// OfArray implements filestore.Results.
func (r *Results) OfArray() bool { return r.session.Array != nil }

// Totals counts the entries.
func (r *Results) Totals() (totals tree.Totals, err error) {
	if r.manifestFile != nil && r.showsAll("") && !slices.ContainsFunc(r.results.Manifest.Places, r.gone) {
		return r.results.Totals, nil
	}
	for e, err := range r.Entries("") {
		if err != nil {
			return totals, err
		}
		totals.Add(e)
	}
	return totals, nil
}

// Open opens a file of the entries.
func (r *Results) Open(e tree.Entry) (io.ReadSeekCloser, error) {
	if r.manifestFile == nil {
		content, _, err := r.openListed(despatch.File{Name: e.Path})
		return content, err
	}
	place, path := r.results.Manifest.PlaceOf(e.Path)
	switch {
	case r.gone(place):
		return nil, goneWithStorage(e.Name())
	case r.by.InArea():
		return r.openInArea(place, path)
	case !e.Packed():
		content, _, err := r.open(despatch.File{Name: e.Name(), SHA256: e.SHA256})
		return content, err
	}
	pack, _, err := r.open(*r.results.Manifest.Pack)
	if err != nil {
		return nil, err
	}
	return closing{io.NewSectionReader(pack, e.Offset, e.Size), pack}, nil
}

func (r *Results) openInArea(place despatch.File, path string) (io.ReadSeekCloser, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a, open := r.areas[place.Location]
	if !open {
		var err error
		if a, err = r.svc.OpenArea(r.svc.Believed(r.by, place.Location)); err != nil {
			return nil, err
		}
		r.areas[place.Location] = a
	}
	file, err := a.Open(path)
	if err != nil {
		return nil, err
	}
	return file, nil
}

// SharedPath implements filestore.Results. Kept storage isn't among them, since later jobs change it.
func (r *Results) SharedPath(result string) (path string, is bool) {
	if r.manifestFile == nil || !r.by.Shared || !r.showsAll(result) {
		return "", false
	}
	for _, p := range r.results.Manifest.Places {
		if p.Storage != "" && (tree.Within(result, p.Name) || tree.Within(p.Name, result)) {
			return "", false
		}
	}
	place, below := r.results.Manifest.PlaceOf(result)
	path, is = r.svc.SharedPath(place.Location)
	return tree.Join(path, below), is
}

// find looks a file of the manifest up by its path, or by its alias.
func (r *Results) find(name string) (tree.Entry, bool, error) {
	if e, found, err := r.manifest.Find(name); found || err != nil {
		return e, found && e.Kind == tree.File, err
	}
	differs := strings.IndexAny(name, "%~") // up to there, an alias is the path
	if differs < 0 {
		return tree.Entry{}, false, nil
	}
	plain := name[:differs]
	for e, err := range r.manifest.From(plain) {
		if err != nil || e.Alias == name || !strings.HasPrefix(e.Path, plain) {
			return e, err == nil && e.Alias == name, err
		}
	}
	return tree.Entry{}, false, nil
}

// openPack opens the content of all small files in one piece.
func (r *Results) openPack() (io.ReadSeekCloser, error) {
	if r.by.InArea() || slices.ContainsFunc(r.results.Manifest.Places, r.gone) {
		return r.manifest.Pack(r.results.Totals.Packed, r.Open), nil
	}
	pack, _, err := r.open(*r.results.Manifest.Pack)
	return pack, err
}

// closing is a reader whose Close is that of what it reads from.
type closing struct {
	io.ReadSeeker
	io.Closer
}

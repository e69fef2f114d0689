package sessions

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/problem"
)

// File is something that a session has written.
type File struct {
	despatch.File
	Modified time.Time `json:"modified,omitzero"`
	Open     bool      `json:"open,omitempty"` // it may still grow
	// Attempt is the attempt that has printed a standard output or error.
	Attempt identity.UUID `json:"-"`
}

// Listing is one page of the results of an attempt.
type Listing struct {
	Attempt identity.UUID // zero: there has been none
	// Open says that the attempt has not ended, so that there may be more later.
	Open   bool
	Totals tree.Totals
	// Entries has no directories but the empty ones.
	Entries []tree.Entry
	More    bool
}

// ListFiles lists at most limit results that come after a path: of a session's last attempt, or of the
// one that is named. What its program prints is no result: OpenOutput has it.
func (svc *Service) ListFiles(ctx context.Context, caller identity.Caller, id identity.UUID, after string, limit int, attempt ...identity.UUID) (Listing, error) {
	r, err := svc.Results(ctx, caller, id, attempt...)
	if err != nil {
		return Listing{}, err
	}
	defer r.Close()
	if expired := svc.resultsExpired(r.session); expired != nil { // an error would end the listing of an array's other runs
		return Listing{Attempt: r.ref, Entries: []tree.Entry{{Path: "…", Kind: tree.Omitted, Reason: problem.Reason(expired)}}}, nil
	}
	page := Listing{Attempt: r.ref, Open: !r.ref.IsZero() && !r.ended}
	for e, err := range r.Entries(after) {
		if err != nil {
			return Listing{}, err
		}
		if last := len(page.Entries) - 1; last >= 0 && page.Entries[last].Kind == tree.Directory && tree.Within(e.Path, page.Entries[last].Path) {
			page.Entries = page.Entries[:last]
		}
		if page.More = len(page.Entries) == limit; page.More {
			break
		}
		if e.Path != after {
			page.Entries = append(page.Entries, e)
		}
	}
	page.Totals, err = r.Totals()
	return page, err
}

func fileOf(e tree.Entry) File {
	return File{File: despatch.File{Name: e.Name(), Bytes: e.Size, SHA256: e.SHA256, Role: despatch.RoleOutput}, Modified: e.Modified}
}

func isOutput(f despatch.File) bool { return f.Role == "" || f.Role == despatch.RoleOutput }

// OpenFile opens a session's output file by its name or its path.
func (svc *Service) OpenFile(_ context.Context, caller identity.Caller, id identity.UUID, name string, attempt ...identity.UUID) (io.ReadSeekCloser, File, error) {
	return svc.openIn(caller, id, attempt, func(r *Results) (io.ReadSeekCloser, File, error) {
		if !tree.Within(name, r.only) {
			return nil, File{}, problem.New(problem.CodeForbidden, "job %s shares only the files in %s/", id, r.only)
		}
		if r.manifestFile == nil {
			f, found, err := r.row(despatch.File{Name: name})
			if err != nil || found && !r.shows(entryOf(f)) {
				return nil, File{}, cmp.Or(err, r.noFile(name))
			}
			return r.openListed(despatch.File{Name: name})
		}
		e, found, err := r.find(name)
		if err != nil {
			return nil, File{}, err
		}
		if !found || !r.shows(e) {
			return nil, File{}, r.noFile(name)
		}
		content, err := r.Open(e)
		return content, fileOf(e), err
	})
}

// OpenOutput opens a file of a session by its role. As long as its program has printed nothing,
// stdout and stderr are empty.
func (svc *Service) OpenOutput(_ context.Context, caller identity.Caller, id identity.UUID, role string, attempt ...identity.UUID) (io.ReadSeekCloser, File, error) {
	if role == despatch.RoleManifest || role == despatch.RolePack {
		return svc.openIn(caller, id, attempt, func(r *Results) (io.ReadSeekCloser, File, error) {
			if r.manifestFile == nil || !r.showsAll("") {
				return nil, File{}, problem.New(problem.CodeNotFound, "job %s has no manifest: list its files, and fetch them one by one", id)
			}
			if role == despatch.RoleManifest {
				return closing{r.manifestFile, emptyFile{}}, File{File: r.results.Manifest.File}, nil
			}
			pack, err := r.openPack()
			return pack, File{}, err
		})
	}
	s, err := svc.Stored(caller, toOpen, id)
	if err != nil {
		return nil, File{}, err
	}
	from, err := svc.writtenBy(s, attempt)
	if err != nil {
		return nil, File{}, err
	}
	f, found, err := from.row(despatch.File{Role: role})
	if err == nil && !found {
		return emptyFile{bytes.NewReader(nil)}, File{File: despatch.File{Name: role, Role: role}, Open: from.running(), Attempt: from.ref}, nil
	}
	if err != nil {
		return nil, File{}, err
	}
	content, file, err := from.openRow(f)
	file.Attempt = from.ref
	return content, file, err
}

// openIn opens something of an attempt's results, which stay open until that is closed.
func (svc *Service) openIn(caller identity.Caller, id identity.UUID, attempt []identity.UUID, open func(*Results) (io.ReadSeekCloser, File, error)) (io.ReadSeekCloser, File, error) {
	s, err := svc.Stored(caller, toOpen, id)
	if err != nil {
		return nil, File{}, err
	}
	r, err := svc.resultsFor(caller, s, attempt...)
	if err != nil {
		return nil, File{}, err
	}
	content, f, err := open(r)
	if err != nil {
		r.Close()
		return nil, File{}, err
	}
	return openResult{content, r}, f, nil
}

type openResult struct {
	io.ReadSeekCloser
	of *Results
}

func (o openResult) Close() error { return errors.Join(o.ReadSeekCloser.Close(), o.of.Close()) }

// emptyFile is output of which there is nothing yet.
type emptyFile struct{ *bytes.Reader }

func (emptyFile) Close() error { return nil }

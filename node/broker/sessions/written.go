package sessions

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/data/blob"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// written is what one attempt at a session has written. Each execution of a series is an
// attempt, or several, and so has files of its own.
type written struct {
	svc     *Service
	session *store.Session
	ref     identity.UUID
	last    bool // it is the session's last attempt, or the one in progress
	ended   bool
	by      store.AttemptRef
	storage map[string]bool
	results *store.Results // nil: it has no manifest
}

// writtenBy finds an attempt of a session: the last, unless one is named.
func (svc *Service) writtenBy(s *store.Session, named []identity.UUID) (written, error) {
	if err := svc.resultsLost(s); err != nil {
		return written{}, err
	}
	w := written{svc: svc, session: s, ref: s.Attempt.Ref, last: true, ended: s.Attempt.Ended, storage: svc.booking.GoneStorage(s)}
	if len(named) > 0 && named[0] != w.ref {
		w.ref, w.last, w.ended = named[0], false, true
	}
	return w, svc.Store.View(func(tx *store.Tx) error {
		by, found, err := tx.Attempt(w.ref)
		if err != nil {
			return err
		}
		if len(named) > 0 && (!found || by.Session != s.ID) {
			return problem.New(problem.CodeNotFound, "job %s has no attempt %s", s.ID, w.ref)
		}
		w.by, w.results = by, by.Results
		return nil
	})
}

func (w written) files(tx *store.Tx, visit func(despatch.File) bool) error {
	if w.last {
		return tx.LastFiles(w.session, visit)
	}
	return tx.Files(w.ref, visit)
}

// gone reports whether a file lay in storage that has been released, or that a later
// attempt has had since.
func (w written) gone(f despatch.File) bool {
	return w.storage[f.Storage] || !w.last && f.Storage != ""
}

// running reports whether the attempt may write more.
func (w written) running() bool {
	return w.last && !store.Terminal(w.session.Phase) || !w.ref.IsZero() && !w.ended
}

// row reads what the executor has listed of a file.
func (w written) row(wanted despatch.File) (f despatch.File, found bool, err error) {
	err = w.svc.Store.View(func(tx *store.Tx) (err error) {
		if f, found, err = tx.File(w.ref, wanted); !found && err == nil && w.last { // as the first release stored it
			f, found, err = tx.File(w.session.ID, wanted)
		}
		return err
	})
	return f, found, err
}

// openListed opens a file that the executor has listed.
func (w written) openListed(wanted despatch.File) (io.ReadSeekCloser, File, error) {
	f, found, err := w.row(wanted)
	if err != nil {
		return nil, File{}, err
	}
	if !found || wanted.Name == "" {
		return nil, File{}, w.noFile(wanted.Name)
	}
	return w.openRow(f)
}

func (w written) openRow(f despatch.File) (io.ReadSeekCloser, File, error) {
	if w.gone(f) {
		return nil, File{}, goneWithStorage(f.Name)
	}
	content, modified, err := w.open(f)
	if err != nil {
		return nil, File{}, err
	}
	return content, File{File: f, Modified: modified, Open: w.running() && f.SHA256 == ""}, nil
}

func (w written) noFile(name string) error {
	return problem.New(problem.CodeNotFound, "job %s has no file %q", w.session.ID, name)
}

func goneWithStorage(name string) error {
	return problem.New(problem.CodeGone, "file %q is gone: its storage was released, or used by a later job", name)
}

// content is an open file.
type content interface {
	io.ReadSeekCloser
	io.ReaderAt
}

// open opens a file where it is kept. Locations are believed only of executors whose
// areas the node reads: another's might be those of somebody else's files.
func (w written) open(f despatch.File) (content, time.Time, error) {
	file, err := (*os.File)(nil), fs.ErrNotExist
	switch {
	case w.by.InArea():
		file, err = w.svc.OpenLocation(w.svc.Believed(w.by, f.Location))
	case w.svc.Uploads != nil:
		file, err = w.svc.Uploads.Open(blob.File{Attempt: w.ref, Role: cmp.Or(f.Role, despatch.RoleOutput), Name: f.Name}, f.SHA256)
	}
	switch {
	case err == nil:
		info, err := w.statWhole(file, f)
		if err != nil {
			return nil, time.Time{}, errors.Join(err, file.Close())
		}
		return file, info.ModTime(), nil
	case !errors.Is(err, fs.ErrNotExist):
		return nil, time.Time{}, err
	case f.Location != "":
		return nil, time.Time{}, site.Elsewhere()
	case f.SHA256 == "" && !w.ended:
		return emptyFile{bytes.NewReader(nil)}, w.session.Modified.Time(), nil // nothing has come yet
	case w.session.Remote != nil:
		return nil, time.Time{}, problem.OfNode(problem.CodeGone,
			"doesn't have the file: the broker %s didn't provide it, or it was deleted", w.session.Remote.Broker)
	}
	return nil, time.Time{}, problem.OfNode(problem.CodeGone, "doesn't have the file: the executor didn't send it, or it was deleted")
}

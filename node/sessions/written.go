package sessions

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/problem"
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
	builtIn bool // its executor shares the node's disk
	storage map[string]bool
}

// writtenBy finds an attempt of a session: the last, unless one is named.
func (svc Outputs) writtenBy(s *store.Session, named []identity.UUID) (written, error) {
	w := written{svc: svc.Service, session: s, ref: s.Attempt.Ref, last: true, ended: s.Attempt.Ended, storage: svc.booking.Kept.GoneStorage(s)}
	if len(named) > 0 && named[0] != w.ref {
		w.ref, w.last, w.ended = named[0], false, true
	}
	return w, svc.Store.View(func(tx *store.Tx) error {
		by, found, err := tx.Attempt(w.ref)
		if err != nil {
			return err
		}
		if len(named) > 0 && (!found || by.Session != s.ID) {
			return problem.New(problem.CodeNotFound, "session %s has no attempt %s", s.ID, w.ref)
		}
		w.builtIn = by.BuiltIn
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

// open opens a file where it is kept. Locations are believed of
// built-in executors alone: another's might be those of somebody else's files.
func (w written) open(f despatch.File) (io.ReadSeekCloser, time.Time, error) {
	if w.builtIn {
		file, info, err := w.svc.OpenLocation(f.Location)
		if err != nil {
			return nil, time.Time{}, err
		}
		return file, info.ModTime(), nil
	}
	file, err := openSent(w.svc.Uploads, w.ref, f)
	switch {
	case err == nil:
		info, err := file.Stat()
		if err != nil {
			return nil, time.Time{}, errors.Join(err, file.Close())
		}
		return file, info.ModTime(), nil
	case !errors.Is(err, fs.ErrNotExist):
		return nil, time.Time{}, err
	case f.Location != "":
		return nil, time.Time{}, elsewhere()
	case f.SHA256 == "" && !w.ended:
		return emptyFile{bytes.NewReader(nil)}, w.session.Modified.Time(), nil // nothing has come yet
	}
	return nil, time.Time{}, problem.New(problem.CodeGone, "this node doesn't have the file: the executor didn't send it, or it was deleted")
}

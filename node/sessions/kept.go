package sessions

import (
	"io"

	"starling/api/despatch"
	"starling/node/data/tree"
	"starling/node/store"
)

// Kept are the output files of a session's last attempt, for the node itself.
type Kept struct {
	Files []despatch.File
	svc   *Service
	of    *store.Session
}

// KeptOf lists what a session has written, as far as it can still be read.
func KeptOf(svc *Service, s *store.Session) (Kept, error) {
	k := Kept{svc: svc, of: s}
	r, err := ResultsOf(svc, s)
	if err != nil {
		return k, err
	}
	defer r.Close()
	for e, err := range r.Entries("") {
		if err != nil {
			return k, err
		}
		if e.Kind == tree.File {
			k.Files = append(k.Files, fileOf(e).File)
		}
	}
	return k, nil
}

// Open opens one of the files.
func (k Kept) Open(f despatch.File) (io.ReadSeekCloser, error) {
	r, err := ResultsOf(k.svc, k.of)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	e := tree.Entry{Path: f.Name}
	if r.manifestFile != nil {
		if e, _, err = r.find(f.Name); err != nil {
			return nil, err
		}
	}
	return r.Open(e)
}

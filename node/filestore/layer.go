package filestore

import (
	"io"
	"net/url"
	"path"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/problem"
)

// Changes is the open list of what a session has changed in its working directory.
type Changes struct {
	io.ReadSeekCloser
	Bytes int64
	// Attempt and Job name it in a layer.
	Attempt, Job string
}

func (s *sessionStore) openChanges(id identity.UUID) (Changes, error) {
	results, err := s.open(s.reader, id)
	if err != nil {
		return Changes{}, err
	}
	defer results.Close()
	return results.Changes()
}

// listLayer is listRun for a layer.
func listLayer(l *listing, results Results, run run, _ string, sources map[string]origin) error {
	start, err := results.StartDir()
	if err != nil {
		return err
	}
	list, err := results.Changes()
	if err != nil {
		return err
	}
	defer list.Close()
	add := func(name string, e tree.Entry) error {
		sources[name] = origin{run.ID, e}
		return l.add(tree.Entry{Path: name, Kind: tree.File, Mode: 0o644, Size: e.Size}, 0)
	}
	if err := add(path.Join(despatch.LayerLists, list.Attempt, url.PathEscape(list.Job)), tree.Entry{Size: list.Bytes}); err != nil || list.Bytes == 0 {
		return err
	}
	if start == "" {
		return problem.New(problem.CodeConflict, "%s has no working directory to pass on", list.Job)
	}
	for e, err := range results.Entries(start) {
		if err != nil || !tree.Within(e.Path, start) {
			return err
		}
		if e.Kind != tree.File {
			continue
		}
		if err := add(path.Join(despatch.LayerFiles, list.Attempt, e.Path[len(start):]), e); err != nil {
			return err
		}
	}
	return nil
}

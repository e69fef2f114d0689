package stageout

import (
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"starling/node/broker/dispatch"
	"starling/node/data/tree"
)

// Results is the tree that a session has written.
type Results interface {
	// Entries yields the entries from a path on, in the order of tree.Compare.
	Entries(from string) iter.Seq2[tree.Entry, error]
	Open(tree.Entry) (io.ReadSeekCloser, error)
}

// results looks paths up in Results.
type results struct {
	Results
	// listed are the files of an executor that writes no manifest. It reports no times, modes, links
	// or directories. They are few, and are read once instead of at each lookup. nil: there is a manifest.
	listed []tree.Entry
	// incomplete says why the session may have written more than is known; "": it hasn't.
	incomplete string
	// crates are the metadata of RO-Crates that are sent with them, by their SHA-256.
	crates map[string][]byte
}

// maxListed is how many files an executor without a manifest lists, beside what the program has
// printed. Where there are so many there may be more.
const maxListed = dispatch.MaxFiles - 2

func openResults(of Results) (*results, error) {
	r := &results{Results: of}
	var all []tree.Entry
	for e, err := range of.Entries("") {
		switch {
		case err != nil:
			return nil, err
		case !e.Modified.IsZero():
			return r, nil
		case e.Kind == tree.Omitted && e.Path == unlisted:
			r.incomplete = e.Reason
		default:
			all = append(all, e)
		}
	}
	if r.listed = all; len(all) >= maxListed && r.incomplete == "" {
		r.incomplete = fmt.Sprintf("the job has written %d files or more, which is the most that its executor can list; put them into an archive, and send that", maxListed)
	}
	return r, nil
}

// unlisted is the path of the entry that stands for all results whose manifest can't be read.
const unlisted = "…"

// Entries implements Results.
func (r *results) Entries(from string) iter.Seq2[tree.Entry, error] {
	if r.listed == nil {
		return r.Results.Entries(from)
	}
	return func(yield func(tree.Entry, error) bool) {
		first, _ := slices.BinarySearchFunc(r.listed, from, func(e tree.Entry, path string) int { return tree.Compare(e.Path, path) })
		for _, e := range r.listed[first:] {
			if !yield(e, nil) {
				return
			}
		}
	}
}

// find returns the entry at a path. A directory may be known only by what is in it.
func (r *results) find(path string) (tree.Entry, bool, error) {
	for e, err := range r.Entries(path) {
		if err != nil || e.Path == path {
			return e, err == nil, err
		}
		return tree.Entry{Path: path, Kind: tree.Directory}, tree.Within(e.Path, path), nil
	}
	return tree.Entry{}, false, nil
}

// maxLinks is how many links one path may lead through, as on Linux.
const maxLinks = 40

// resolve returns what a path leads to, following links as long as they stay among the results.
func (r *results) resolve(path string) (e tree.Entry, found bool, err error) {
	if e, found, err = r.find(path); err != nil || found && e.Kind != tree.Link {
		return e, found, err
	}
	dir, names := "", strings.Split(path, "/")
	for links := 0; len(names) > 0; {
		name := names[0]
		if names = names[1:]; name == ".." {
			dir, _ = tree.Split(dir)
		}
		if name == "" || name == "." || name == ".." {
			continue
		}
		if e, found, err = r.find(tree.Join(dir, name)); err != nil || !found {
			return e, false, err
		}
		switch e.Kind {
		case tree.Directory:
			dir = e.Path
		case tree.Link:
			// The executor has made the targets relative that are among the results.
			if links++; links > maxLinks || strings.HasPrefix(e.Target, "/") {
				return e, false, nil
			}
			names = append(strings.Split(e.Target, "/"), names...)
		default:
			return e, len(names) == 0 || e.Kind == tree.Omitted, nil
		}
	}
	return r.find(dir)
}

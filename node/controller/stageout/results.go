package stageout

import (
	"fmt"
	"io"
	"iter"
	"slices"

	"starling/node/broker/dispatch"
	"starling/node/data/tree"
)

// Results is the tree that a session has written.
type Results interface {
	tree.Listing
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

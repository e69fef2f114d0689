package sessions

import (
	"bytes"
	"errors"
	"fmt"

	"starling/node/filestore"
	"starling/node/problem"
)

// Changes implements filestore.Results.
func (r *Results) Changes() (filestore.Changes, error) {
	s := r.session
	c := filestore.Changes{Attempt: fmt.Sprintf("%s.%d", s.ID, s.Attempt.Number), Job: "job " + s.ID.String(), ReadSeekCloser: emptyFile{bytes.NewReader(nil)}}
	if s.Name != "" {
		c.Job = fmt.Sprintf("job %.80s (%s)", s.Name, s.ID)
	}
	if r.running() {
		return c, problem.New(problem.CodeUnavailable, "%s is still saving its files", c.Job)
	}
	if r.results == nil || r.results.Manifest.Changes == nil {
		totals, err := r.Totals()
		if err == nil && totals.Entries > 0 {
			err = problem.New(problem.CodeConflict, "the executor of %s hasn't listed what it changed in its directory: download its files, and continue with --fresh-workdir", c.Job)
		}
		return c, err
	}
	list, _, err := r.open(*r.results.Manifest.Changes)
	if errors.As(err, new(*problem.Problem)) {
		return c, problem.New(problem.CodeGone, "the directory of %s is no longer kept; --fresh-workdir starts without it", c.Job)
	}
	c.ReadSeekCloser, c.Bytes = list, r.results.Manifest.Changes.Bytes
	return c, err
}

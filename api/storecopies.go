package api

import (
	"cmp"
	"encoding/json/v2"
	"net/http"
	"strings"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/node/data/tree"
	"starling/node/filestore"
	"starling/node/problem"
)

// placeIn returns the place in a store that a parameter of the query names. It is zero if that names none.
func placeIn(v *web.Context, parameter string) ivoa.Stored {
	at, _ := ivoa.ParseLocation(v.QueryParam(parameter)).Stored()
	return at
}

// openPlaces opens the source and the target that a query names, which must both be at this node.
func (s *Server) openPlaces(v *web.Context, q *web.Query, source filestore.Access) (from, to filestore.Place, err error) {
	place := func(name string) ivoa.Stored {
		at := placeIn(v, name)
		if at.Node != string(s.Node) {
			q.Wrong(name, "want a place at this node: starling://"+string(s.Node)+"/STORE/PATH")
		}
		return at
	}
	a, b := place("from"), place("to")
	if err := cmp.Or(v.OnlyJSON(), s.mayUseStores(v), q.Err); err != nil {
		return from, to, err
	}
	if a.Store == b.Store && tree.Within(strings.TrimSuffix(b.Path, "/"), strings.TrimSuffix(a.Path, "/")) {
		return from, to, web.Invalid("to", "it is the source, or lies in it")
	}
	if from.Store, err = s.Stores.OpenDirectly(v.Caller, a, source); err == nil && source == filestore.ToRemove && a.Store != b.Store {
		err = s.Stores.MayLeave(v.Caller, a)
	}
	if err != nil {
		return from, to, err
	}
	to.Store, err = s.Stores.OpenDirectly(v.Caller, b, filestore.ToWrite)
	from.Path, to.Path = a.Path, b.Path
	return from, to, err
}

// renameStored answers POST /store-renames.
func (s *Server) renameStored(v *web.Context) error {
	from, to, err := s.openPlaces(v, v.Query(proxy.NodeParameter, "from", "to", wire.EvenIfNeeded), filestore.ToRemove)
	if err != nil {
		return err
	}
	source := placeIn(v, "from") // openPlaces has checked it
	if err := s.checkUnneeded(v, source); err != nil {
		return err
	}
	if replaced, err := filestore.Describe(v.Request().Context(), to.Store, to.Path); err == nil {
		if s.Stores.IsTrash(source.Store) {
			return problem.New(problem.CodeConflict, "the target exists, and is newer than what has expired: take that back under another name")
		}
		moved, err := filestore.Describe(v.Request().Context(), from.Store, from.Path)
		if err != nil {
			return err
		}
		if replaced.Directory || moved.Directory || moved.Link != "" { // else a job finds a new version, as after cp
			if err := s.checkUnneeded(v, placeIn(v, "to")); err != nil {
				return err
			}
		}
	}
	if err := filestore.Rename(v.Request().Context(), from, to); err != nil {
		return err
	}
	return v.NoContent(http.StatusNoContent)
}

// copyStored answers POST /store-copies.
func (s *Server) copyStored(v *web.Context) error {
	if from := placeIn(v, "from"); from.Node != "" && from.Node != string(s.Node) && v.Request().ContentLength != 0 {
		return s.pullStored(v, from)
	}
	q := v.Query(proxy.NodeParameter, "from", "to", "contents", "overwrite")
	options := filestore.CopyOptions{Contents: q.Flag("contents"), Overwrite: tree.Overwrite(q.Text("overwrite"))}
	if o := options.Overwrite; o != tree.OverwriteAll && o != tree.OverwriteNone && o != tree.OverwriteOlder {
		q.Wrong("overwrite", "want none or older")
	}
	from, to, err := s.openPlaces(v, q, filestore.ToRead)
	if err != nil {
		return err
	}
	return s.answerCopy(v, spaces(), func() (wire.Copied, error) { return filestore.Copy(v.Request().Context(), from, to, options) })
}

// answerCopy answers with the outcome of a copy, however long that takes.
func (s *Server) answerCopy(v *web.Context, beat heartbeat, run func() (wire.Copied, error)) (err error) {
	v.LiftWriteDeadline()
	var done wire.Copied
	begun := beat.during(v, "application/json", func() { done, err = run() })
	v.LimitWrite()
	switch {
	case !begun && err != nil:
		return err
	case !begun:
		return v.AnswerJSON(http.StatusOK, done)
	case err != nil:
		if done.Error = problem.Reason(err); done.Error == "" && v.Request().Context().Err() == nil {
			s.Logger.ErrorContext(v.Request().Context(), "a copy between stores has failed", "error", err)
		}
		done.Unavailable = problem.Is(err, problem.CodeUnavailable)
		done.Error = cmp.Or(done.Error, "the copy has failed; the site's log says why")
	}
	return json.MarshalWrite(&web.PatientWriter{Context: v}, done)
}

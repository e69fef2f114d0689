package api

import (
	"cmp"
	"errors"
	"net/http"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/node/filestore"
	"starling/node/problem"
)

// grantStores answers POST /store-grants.
func (s *Server) grantStores(v *web.Context) error {
	if err := cmp.Or(v.OnlyJSON(), s.mayUseStores(v)); err != nil {
		return err
	}
	var r fanout.GrantRequest
	if err := v.DecodeJSON(&r); err != nil {
		return err
	}
	answer, err := s.Stores.Check(v.Request().Context(), v.Caller, r)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

// storeAccess answers GET /stores/{store}/access. A no is a 200, too: other nodes take a 404 for
// a release without this route.
func (s *Server) storeAccess(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	if s.Stores == nil {
		return v.AnswerJSON(http.StatusOK, fanout.StoreAccess{Reason: "node " + string(s.Node) + " has no stores"})
	}
	_, err := s.Stores.Open(v.Caller, ivoa.Stored{Node: string(s.Node), Store: v.Param("store")}, filestore.ToWrite)
	if refused, ok := errors.AsType[*problem.Problem](err); ok {
		return v.AnswerJSON(http.StatusOK, fanout.StoreAccess{Reason: refused.Detail})
	}
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, fanout.StoreAccess{Writable: true})
}

// storedSize answers GET /stores/{store}/size.
func (s *Server) storedSize(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("path")
	at := ivoa.Stored{Node: string(s.Node), Store: v.Param("store"), Path: v.QueryParam("path")}
	if err := ivoa.CheckStoredPath(at.Path); err != nil {
		q.Wrong("path", err.Error())
	}
	if q.Err != nil {
		return q.Err
	}
	if err := s.mayUseStores(v); err != nil {
		return err
	}
	store, err := s.Stores.Open(v.Caller, at, filestore.ToRead)
	if err != nil {
		return err
	}
	bytes, err := filestore.Size(v.Request().Context(), store, at.Path)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, fanout.StoredSize{Bytes: bytes})
}

// storedMatches answers GET /stores/{store}/matches.
func (s *Server) storedMatches(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("path", "pattern")
	at, pattern := ivoa.Stored{Node: string(s.Node), Store: v.Param("store"), Path: v.QueryParam("path")}, q.Text("pattern")
	if err := ivoa.CheckStoredPath(at.Path); err != nil {
		q.Wrong("path", err.Error())
	}
	if q.Err != nil {
		return q.Err
	}
	if err := s.mayUseStores(v); err != nil {
		return err
	}
	store, err := s.Stores.Open(v.Caller, at, filestore.ToRead)
	if err != nil {
		return err
	}
	paths, err := filestore.Match(v.Request().Context(), store, at.Path, pattern)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, fanout.Matches{Paths: paths})
}

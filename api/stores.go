package api

import (
	"errors"
	"net/http"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/node/filestore"
	"starling/node/problem"
)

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

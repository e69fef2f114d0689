package api

import (
	"errors"
	"net/http"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/tes"
	"starling/node/problem"
)

// explanation answers GET /sessions/{uuid}/explanation.
func (s *Server) explanation(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	told, err := s.Broker.Explanation(v.Request().Context(), v.Caller, id)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, told)
}

// pass leads a request to the node that owns what it is about.
func (s *Server) pass(v *web.Context) error {
	err := s.proxy.Serve(v)
	var f *web.Fault
	if errors.As(err, &f) && f.Code == string(problem.CodeUnavailable) && (s.explainAlone(v, f) || tes.Away(v)) {
		return nil
	}
	return err
}

// explainAlone tells what this node knows of a session whose owner can't be reached:
// the record of its attempts. It reports whether there was anything to tell.
func (s *Server) explainAlone(v *web.Context, why *web.Fault) bool {
	if v.Path() != proxy.ExplanationPath {
		return false
	}
	known, ok := why.Known.(*proxy.Known)
	return ok && len(known.Attempts) > 0 && s.explanation(v) == nil
}

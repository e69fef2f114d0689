package api

import (
	"net/http"

	"starling/api/internal/web"
)

// usage answers GET /sessions/{uuid}/usage.
func (s *Server) usage(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	report, err := s.Broker.Usage(v.Request().Context(), v.Caller, id)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, report)
}

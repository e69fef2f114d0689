package api

import (
	"context"
	"net/http"

	"starling/api/internal/web"
	"starling/api/wire"
	"starling/federation/identity"
)

// Finaliser ends an upgrade.
type Finaliser interface {
	Finalise(ctx context.Context, caller identity.Caller) (wire.Finalised, error)
}

// Finalise answers POST /federation/finalise.
func (s *nodeHandlers) Finalise(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	answer, err := s.Broker.Finalise(v.Request().Context(), v.Caller)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

package api

import (
	"context"
	"encoding/json/v2"
	"net/http"

	"starling/api/internal/web"
	"starling/api/wire"
	"starling/federation/identity"
)

// NameAssigner settles a name that a user of the node's own key has shared with a user of an issuer.
type NameAssigner interface {
	AssignName(ctx context.Context, caller identity.Caller, order wire.AssignName) (wire.AssignedName, error)
}

// AssignName answers POST /federation/names.
func (s *nodeHandlers) AssignName(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	var order wire.AssignName
	if err := v.DecodeJSON(&order, json.RejectUnknownMembers(true)); err != nil {
		return err
	}
	answer, err := s.Broker.AssignName(v.Request().Context(), v.Caller, order)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

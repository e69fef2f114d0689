package api

import (
	"context"
	"net/http"

	"starling/api/crate"
	"starling/api/internal/web"
	"starling/federation/identity"
)

// ProvenanceReader says how the results of sessions were made.
type ProvenanceReader interface {
	Provenance(ctx context.Context, caller identity.Caller, id identity.UUID) (crate.Lineage, error)
	LocalProvenance(ctx context.Context, caller identity.Caller, id identity.UUID, limit int) (crate.Lineage, error)
}

// provenance answers GET /sessions/{uuid}/provenance. It isn't passed on to the session's node: only the node that
// the user asks can ask all sites for her.
func (s *Server) provenance(v *web.Context) error {
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	q := v.Query("local")
	limit := q.Whole("local")
	if q.Err != nil {
		return q.Err
	}
	if limit > 0 {
		lineage, err := s.Broker.LocalProvenance(v.Request().Context(), v.Caller, id, int(limit))
		if err != nil {
			return err
		}
		return v.AnswerJSON(http.StatusOK, lineage)
	}
	lineage, err := s.Broker.Provenance(v.Request().Context(), v.Caller, id)
	if err != nil {
		return err
	}
	metadata, err := lineage.Encode(crate.Downloaded)
	if err != nil {
		return err
	}
	return v.Send(http.StatusOK, crate.MediaType, metadata)
}

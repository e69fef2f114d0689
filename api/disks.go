package api

import (
	"net/http"

	"starling/api/internal/web"
)

// Disks answers GET /disks: what each owner's results, home and uploads take at this node.
func (s *nodeHandlers) Disks(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	use, err := s.Broker.DiskUse(v.Request().Context())
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, use)
}

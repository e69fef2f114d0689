package api

import (
	"net/http"

	"starling/api/internal/web"
	"starling/api/wire"
)

// closures lists when no new work begins.
type closures struct {
	Closures []wire.Closure `json:"closures"`
}

// Closures answers GET /maintenance.
func (s *nodeHandlers) Closures(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, closures{s.Broker.Maintenance().Closures(v.Request().Context(), v.Caller)})
}

// Drain answers POST /maintenance: an executor, or the whole node, takes no new work for a time.
func (s *nodeHandlers) Drain(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	var order wire.Closure
	if err := v.DecodeJSON(&order); err != nil {
		return err
	}
	answer, err := s.Broker.Maintenance().Drain(v.Request().Context(), v.Caller, order)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

// Resize answers POST /maintenance/capacity: the built-in executors have more or less of their machine.
func (s *nodeHandlers) Resize(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	var order wire.Resize
	if err := v.DecodeJSON(&order); err != nil {
		return err
	}
	capacity, err := s.Broker.Maintenance().Resize(v.Request().Context(), v.Caller, order)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, capacity)
}

// Resume answers DELETE /maintenance.
func (s *nodeHandlers) Resume(v *web.Context) error {
	if err := s.Broker.Maintenance().Resume(v.Request().Context(), v.Caller, v.QueryParam("executor")); err != nil {
		return err
	}
	return v.Nothing()
}

package api

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"starling/api/internal/web"
	"starling/api/wire"
	"starling/federation/text"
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
	if err := decodeMaintenance(v, &order, "executor", "from", "to", "stop", "stopAfterSeconds"); err != nil {
		return err
	}
	if order.Executor == "" && v.QueryParam("executor") != "" {
		return web.Invalid("executor", `name the executor in the body, as {"executor": "NAME"}`)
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
	if err := decodeMaintenance(v, &order, "cores", "memory", "storage", "gpus"); err != nil {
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
	if err := refuseMisspelt(v.QueryParams(), "executor"); err != nil {
		return err
	}
	var body wire.Closure
	_ = v.DecodeJSON(&body) // none is needed
	if body.Executor != "" && v.QueryParam("executor") == "" {
		return web.Invalid("/executor", "name the executor in the query, as ?executor=NAME")
	}
	if err := s.Broker.Maintenance().Resume(v.Request().Context(), v.Caller, v.QueryParam("executor")); err != nil {
		return err
	}
	return v.Nothing()
}

// decodeMaintenance reads an order, and refuses misspellings of its known members.
func decodeMaintenance(v *web.Context, order any, known ...string) error {
	var body jsontext.Value
	if err := v.DecodeJSON(&body); err != nil {
		return err
	}
	if err := v.ReadJSON(body, order); err != nil {
		return err
	}
	var members map[string]jsontext.Value
	_ = json.Unmarshal(body, &members) // it has just been read as an object
	return refuseMisspelt(members, known...)
}

// refuseMisspelt refuses a name that resembles a missing one: without that, an order applies to the whole node, at once and
// for ever. Other unknown names are ignored, since programs may send them.
func refuseMisspelt[V any](given map[string]V, known ...string) error {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		meant := text.Nearest(name, known)
		if _, found := given[meant]; meant != "" && !found {
			return web.Invalid(web.Clip(name), fmt.Sprintf("%q is unknown; did you mean %q?", web.Clip(name), meant))
		}
	}
	return nil
}

package api

import (
	"bytes"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/text"
)

// register answers POST /executors: 201 for a new executor, 200 for one that
// renews.
func (s *Server) register(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	var registration despatch.Registration
	var body jsontext.Value
	if err := v.DecodeJSON(&body); err != nil {
		return err
	}
	if err := v.ReadJSON(body, &registration); err != nil {
		return err
	}
	var withheld string
	if !v.IsPrivate() {
		if slices.ContainsFunc(registration.Kinds, func(kind string) bool { _, is := despatch.RunTokenOf(kind); return is }) {
			return web.Invalid("/kinds", "an executor that runs programs as their users gets tokens, and "+whyNotPrivate(v))
		}
		withheld = withoutTokens(&registration, whyNotPrivate(v))
	}
	answer, created, err := s.Broker.Register(v.Request().Context(), v.Caller, registration)
	if err != nil {
		return err
	}
	answer.Messages = append(answer.Messages, notOfACapacity(body)...)
	if withheld != "" {
		answer.Messages = append(answer.Messages, withheld)
	}
	if created {
		return v.AnswerJSON(http.StatusCreated, answer)
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

// notOfACapacity names what a registration's capacity has that means nothing to this node. An
// executor of a later release may have more; but it may also be misspelt.
func notOfACapacity(registration []byte) (messages []string) {
	var said struct {
		Capacity map[string]jsontext.Value `json:"capacity"`
	}
	if json.Unmarshal(registration, &said) != nil { // it was read before
		return nil
	}
	known := []string{"cores", "memory", "storage", "gpus"}
	for _, name := range slices.Sorted(maps.Keys(said.Capacity)) {
		if !slices.Contains(known, name) && len(messages) < mostUnknown {
			messages = append(messages, fmt.Sprintf("this node knows no %.40q in a capacity, and ignores it%s", name, text.DidYouMean(name, known)))
		}
	}
	return messages
}

// mostUnknown is how many unknown members are named.
const mostUnknown = 10

type executorList struct {
	Executors []wire.Executor `json:"executors"`
}

// executors answers GET /executors.
func (s *Server) executors(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	list, err := s.Broker.Executors(v.Request().Context(), v.Caller)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, executorList{Executors: list})
}

// signOff answers DELETE /executors/{uuid}.
func (s *Server) signOff(v *web.Context) error {
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	if err := s.Broker.SignOff(v.Request().Context(), v.Caller, id); err != nil {
		return err
	}
	return v.Nothing()
}

// despatch answers POST /executors/{uuid}/despatch: work, or 204 with the
// reasons why there is none.
func (s *Server) despatch(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	wait, err := s.wait(v)
	if err != nil {
		return err
	}
	// Only when a body has been read does net/http notice that the client of a long
	// poll has left.
	var poll despatch.Poll
	if err := v.WithBody(func(body []byte) error { return readPoll(body, &poll) }); err != nil {
		return err
	}
	if poll.Holding != nil {
		unwanted, err := s.Broker.Hold(v.Request().Context(), v.Caller, id, poll.Holding)
		if err != nil {
			return err
		}
		if len(unwanted) > 0 {
			v.Header().Set(despatch.UnwantedHeader, strings.Join(unwanted, ", "))
			wait = min(wait, tellUnwanted)
		}
	}
	ctx, done := patience(v, wait)
	defer done()
	work, reasons, err := s.Broker.Despatch(ctx, v.Caller, id, wait)
	if err != nil {
		return err
	}
	if work == nil {
		v.Header().Set(despatch.ReasonsHeader, reasons.String())
		return v.Nothing()
	}
	work.Session.URL = v.Absolute(work.Session.URL)
	for _, action := range work.Sequence {
		if action.Stage != nil {
			absoluteStage(v, action.Stage)
		}
	}
	if c := work.Checkpoint; c != nil && c.Restore != nil {
		c.Restore.Location = v.Absolute(c.Restore.Location)
	}
	if v.IsPrivate() {
		work.ShowTokens()
	}
	return v.AnswerJSON(http.StatusOK, work)
}

// estimates answers POST /executors/{uuid}/estimates with the shapes of jobs whose starts the
// node wants estimated.
func (s *Server) estimates(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	wait, err := s.wait(v)
	if err != nil {
		return err
	}
	var body despatch.Estimates
	if err := v.DecodeJSON(&body); err != nil {
		return err
	}
	ctx, done := patience(v, wait)
	defer done()
	shapes, err := s.Broker.Estimates(ctx, v.Caller, id, body.Estimates, wait)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, despatch.Shapes{Shapes: shapes})
}

// tellUnwanted is how long a request for work is held back at most that is answered with
// attempts to be stopped: soon, but an executor that takes its time doesn't ask in a loop.
const tellUnwanted = time.Second

// readPoll reads the body of a request for work. Executors of the first release may send
// any, which was never read: only an object that has the member says something.
func readPoll(body []byte, into *despatch.Poll) error {
	if !bytes.Contains(body, []byte(`"holding"`)) {
		return nil
	}
	limits := ivoa.DefaultLimits()
	limits.Entries = limits.Values // one executor may have more attempts than other lists have entries
	if err := web.CheckJSON(body, limits); err != nil {
		return err
	}
	if err := json.Unmarshal(body, into); err != nil {
		return web.Invalid("/holding", "want a list of the historyRefs of all attempts that the executor has")
	}
	return nil
}

// report answers POST /history/{ref}/updates. With a wait, the answer is held
// back until there is an order for the executor.
func (s *Server) report(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	ref, err := v.Uuid("ref")
	if err != nil {
		return err
	}
	wait, err := s.wait(v)
	if err != nil {
		return err
	}
	var updates despatch.Updates
	if err := v.DecodeJSON(&updates); err != nil {
		return err
	}
	ctx, done := patience(v, wait)
	defer done()
	answer, err := s.Broker.Report(ctx, v.Caller, ref, updates, wait)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

// complete answers POST /history/{ref}/completion with the history entry.
func (s *Server) complete(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	ref, err := v.Uuid("ref")
	if err != nil {
		return err
	}
	var done despatch.Completion
	if err := v.DecodeJSON(&done); err != nil {
		return err
	}
	answer, err := s.Broker.Complete(v.Request().Context(), v.Caller, ref, done)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

func (s *Server) wait(v *web.Context) (time.Duration, error) {
	q := v.Query("wait")
	wait := q.Wait(s.Limits.Wait)
	return wait, q.Err
}

// patience prepares a request that may wait: the answer's deadline is moved
// behind the wait, and the wait ends when the server stops.
func patience(v *web.Context, wait time.Duration) (_ context.Context, done func()) {
	ctx := v.Request().Context()
	if wait <= 0 {
		return ctx, func() {}
	}
	if !v.Local {
		_ = v.Control().SetWriteDeadline(time.Now().Add(wait + web.StreamGrace))
	}
	return v.Service.Streams.Until(ctx)
}

// withoutTokens takes back what an executor registers that it can't be trusted
// with over the line it has chosen, and says so.
func withoutTokens(r *despatch.Registration, why string) (message string) {
	if !slices.Contains(r.Kinds, despatch.KindDataToken) {
		return ""
	}
	r.Kinds = slices.DeleteFunc(slices.Clone(r.Kinds), func(kind string) bool { return kind == despatch.KindDataToken })
	return "you get no work whose data need a token: " + why
}

func whyNotPrivate(v *web.Context) string {
	const advice = "this connection isn't encrypted. Use the node's https URL"
	if v.Service.FromProxy(v.Request()) {
		return advice + ". If you do, its proxy must send X-Forwarded-Proto: https (starling health --proxy)"
	}
	return advice
}

package api

import (
	"errors"
	"net/http"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/fanout"
	"starling/node/problem"
)

// Ask answers POST /requests: the offers, for a NO as for a YES, with a
// redirect to where they can be read again.
func (h discoveryHandlers) Ask(v *web.Context) error {
	live, media := wantsEvents(v), ivoa.JSON
	if !live {
		var err error
		if media, err = v.Negotiate(); err != nil {
			return err
		}
	}
	how, err := v.Asking()
	if err != nil {
		return err
	}
	var request ivoa.ExecutionRequest
	notices, err := v.Decode(&request)
	if err != nil {
		return err
	}
	ask := func(request *ivoa.ExecutionRequest) (*ivoa.OfferSet, error) {
		offers, err := h.Broker.Ask(v.Request().Context(), v.Caller, request, notices, how)
		if refusal, is := errors.AsType[*problem.Problem](err); is && refusal.LeftOut != nil {
			v.Header().Set(ivoa.LeftOutHeader, refusal.LeftOut.Header())
		}
		return offers, err
	}
	if live {
		out := offerEvents{out: web.EventWriter{Context: v}}
		how.Heard = out.hear
		return out.end(web.AfterLookUp(v, &request, ask))
	}
	offers, err := web.AfterLookUp(v, &request, ask)
	if err != nil {
		return err
	}
	v.LocateOffers(offers)
	if offers.Meta != nil {
		v.Header().Set("Location", offers.Meta.URL)
	}
	return v.Answer(http.StatusSeeOther, media, offers)
}

// Direct answers POST /direct: the session that was accepted, or a session that
// has FAILED at once and says why.
func (h discoveryHandlers) Direct(v *web.Context) error {
	media, err := v.Negotiate()
	if err != nil {
		return err
	}
	key, err := v.IdempotencyKey()
	if err != nil {
		return err
	}
	how, err := v.Asking()
	if err != nil {
		return err
	}
	var request ivoa.ExecutionRequest
	notices, err := v.Decode(&request)
	if err != nil {
		return err
	}
	session, err := web.AfterLookUp(v, &request, func(request *ivoa.ExecutionRequest) (*ivoa.Session, error) {
		return h.Broker.Direct(v.Request().Context(), v.Caller, request, notices, key, how)
	})
	return answerDirect(v, media, session, err)
}

// answerDirect answers with a session that was accepted in one step, or with why none was.
func answerDirect(v *web.Context, media ivoa.Media, session *ivoa.Session, err error) error {
	var refusal *problem.Problem
	if errors.As(err, &refusal) && refusal.Code == problem.CodeRefused {
		no := refused(v, refusal)
		nameOfferSet(v, no)
		return v.Answer(http.StatusBadRequest, media, no)
	}
	if refusal != nil && refusal.LeftOut != nil {
		v.Header().Set(ivoa.LeftOutHeader, refusal.LeftOut.Header())
		return v.NoContent(http.StatusNoContent)
	}
	if err != nil {
		return err
	}
	v.LocateSession(session)
	if session.Meta != nil {
		v.Header().Set("Location", session.Meta.URL)
	}
	nameOfferSet(v, session)
	return v.Answer(http.StatusSeeOther, media, session)
}

// nameOfferSet says where what else was offered can be read. A session of another node's
// that an earlier call has made doesn't say.
func nameOfferSet(v *web.Context, session *ivoa.Session) {
	if session.OfferSet != "" {
		v.Header().Set(fanout.SetHeader, session.OfferSet)
	}
	if session.Repeated {
		v.Header().Set(submit.RepeatedHeader, "yes")
	}
	if session.NoOfferWarnings {
		v.Header().Set(submit.OfferWarningsHeader, "none")
	}
}

// refused is the NO to a direct request in the form that the standard has for
// it. No such session exists: it has neither UUID nor URL.
func refused(v *web.Context, problem *problem.Problem) *ivoa.Session {
	session := &ivoa.Session{Phase: ivoa.SessionFailed}
	session.Kind = ivoa.KindSimpleSession
	session.NeedMeta().Created = ivoa.At(v.Began)
	if problem.Offers != nil && problem.Offers.Meta != nil {
		session.OfferSet = problem.Offers.UUID()
		session.AddMessages(problem.Offers.Meta.Messages...)
	}
	if len(session.Meta.Messages) == 0 { // a NO says why (promise 9)
		session.AddMessages(v.Message(problem))
	}
	return session
}

// OfferSet answers GET /offersets/{uuid}.
func (h discoveryHandlers) OfferSet(v *web.Context) error {
	media, err := v.Negotiate()
	if err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	offers, err := h.Broker.OfferSet(v.Request().Context(), v.Caller, id)
	if err != nil {
		return err
	}
	return v.Answer(http.StatusOK, media, v.LocateOffers(offers))
}

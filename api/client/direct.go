package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/backoff"
)

// Refused is the NO to a direct request.
type Refused struct{ Offers *ivoa.OfferSet }

// Error implements error. The messages of the offer set say why.
func (r *Refused) Error() string { return "nothing can be offered" }

// Direct asks, and accepts the best offer in the same step. Where the answer is lost it is
// asked for again, with a key by which the node knows that it is the same request. The error
// is a *Refused where the answer is NO.
func (c *Client) Direct(ctx context.Context, request Request) (*ivoa.Session, error) {
	post := request.post("/direct")
	if request.Key != "" {
		post.header.Set("Idempotency-Key", url.PathEscape(request.Key))
		post.node = c.Base // another node would make the job again
	}
	return c.accept(ctx, post)
}

// Submitted returns the job that a submission with a key would repeat; nil if there is none, or if the node doesn't tell.
// The submission itself then meets any error that matters.
func (c *Client) Submitted(ctx context.Context, key string) *ivoa.Session {
	var list ivoa.SessionList
	if err := c.get(ctx, "/sessions", url.Values{"key": {url.PathEscape(key)}}, &list); err != nil || len(list.Sessions) != 1 {
		return nil
	}
	list.Sessions[0].Repeated, list.Sessions[0].NoOfferWarnings = true, true
	return list.Sessions[0]
}

// accept makes a call that has a session accepted in one step.
func (c *Client) accept(ctx context.Context, what call) (*ivoa.Session, error) {
	what.header.Set("Idempotency-Key", cmp.Or(what.header.Get("Idempotency-Key"), rand.Text()))
	got, err := c.do(ctx, what)
	if down, is := errors.AsType[*Unreachable](err); is {
		what.node = down.Base // only that node knows the key
	}
	retry := backoff.Backoff{Min: firstPause, Max: lastPause}
	for lost(err) && !errors.Is(err, context.DeadlineExceeded) && retry.Peek() < lastPause {
		if !retry.Wait(ctx) {
			return nil, ctx.Err()
		}
		var again error
		if got, again = c.do(ctx, what); again == nil || !isUnreachable(again) {
			err = again
		}
	}
	session := new(ivoa.Session)
	var p *Problem
	switch {
	case errors.As(err, &p) && p.Status == http.StatusBadRequest && decode(p.body, session) == nil && session.Phase == ivoa.SessionFailed:
		session.OfferSet = p.offerSet
		return nil, &Refused{c.offersOf(ctx, session, ivoa.No)}
	case lost(err):
		return nil, fmt.Errorf("%w\nthe job may have been submitted anyway: check with `starling jobs`", err)
	case err != nil:
		return nil, err
	}
	if leftOut, isAll := ivoa.ParseLeftOut(got.header.Get(ivoa.LeftOutHeader)); isAll {
		return nil, leftOut
	}
	err = decode(got.body, session)
	session.OfferSet, session.NoOfferWarnings = got.header.Get(offerSetHeader), got.header.Get(submit.OfferWarningsHeader) == "none"
	session.Repeated = got.header.Get(submit.RepeatedHeader) == "yes"
	return session, err
}

// offerSetHeader names the offer set that a direct request was answered from.
const offerSetHeader = "Starling-Offer-Set"

// lost reports whether a node may have done what it was asked, and couldn't say so.
func lost(err error) bool {
	down, is := errors.AsType[*Unreachable](err)
	return is && down.sent
}

// OffersOf returns the offers of which a session was accepted.
func (c *Client) OffersOf(ctx context.Context, session *ivoa.Session) *ivoa.OfferSet {
	return c.offersOf(ctx, session, ivoa.Yes)
}

// offersOf asks for the offer set of a session. An older node doesn't say which it is; then
// the session is all that is known.
func (c *Client) offersOf(ctx context.Context, session *ivoa.Session, result ivoa.Result) *ivoa.OfferSet {
	if session.OfferSet != "" {
		if set, err := c.OfferSet(ctx, session.OfferSet); err == nil {
			return set
		}
	}
	set := &ivoa.OfferSet{Result: result}
	set.Kind = ivoa.KindOfferSet
	if result == ivoa.Yes {
		set.Offers = []*ivoa.Session{session}
	} else {
		set.AddMessages(session.NeedMeta().Messages...)
	}
	return set
}

package api

import (
	"encoding/json/jsontext"
	"strings"
	"sync"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/node/broker/offers"
)

// wantsEvents reports whether a client names server-sent events, and prefers them.
func wantsEvents(v *web.Context) bool {
	kind, err := v.Prefers(web.JsonType, web.EventStream)
	return err == nil && kind == web.EventStream && strings.Contains(strings.Join(v.Request().Header["Accept"], ","), web.EventStream)
}

// offerEvents answers POST /requests with server-sent events: "answer" for each other site that was
// asked, as soon as it has answered, and last "offers", which is the offer set, or "problem".
type offerEvents struct {
	mu  sync.Mutex // several sites answer at once
	out web.EventWriter
}

// siteAnswer is the data of an "answer".
type siteAnswer struct {
	Site   string           `json:"site"`
	Offers []jsontext.Value `json:"offers,omitempty"`
	Reason string           `json:"reason,omitempty"` // why there are none
}

// hear sends what a site has answered.
func (e *offerEvents) hear(a offers.SiteAnswer) {
	said := siteAnswer{Site: string(a.Site)}
	if a.Why != nil {
		said.Reason = a.Why.Text
	}
	for _, offer := range a.Offers {
		offer = e.out.LocateSession(ivoa.Clone(offer))
		ivoa.ForClients(offer)
		text, err := ivoa.Encode(ivoa.JSON, offer)
		if err != nil {
			return // it is refused when the answer is put together
		}
		said.Offers = append(said.Offers, jsontext.Value(text).Clone())
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.put("answer", said)
}

// end sends the offer set. An error before which nothing was sent is for the caller to answer.
func (e *offerEvents) end(offers *ivoa.OfferSet, err error) error {
	if err != nil {
		if !e.out.Response().Committed {
			return err
		}
		e.put("problem", e.out.Problem(err))
		return nil
	}
	ivoa.ForClients(offers)
	text, err := ivoa.Encode(ivoa.JSON, e.out.LocateOffers(offers))
	if err != nil {
		return err
	}
	e.put("offers", jsontext.Value(text))
	return nil
}

func (e *offerEvents) put(kind string, data any) {
	if !e.out.Response().Committed {
		e.out.Begin()
	}
	e.out.Put("", kind, data)
	e.out.Flush()
}

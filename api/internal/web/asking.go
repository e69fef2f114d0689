package web

import (
	"errors"

	"starling/api/submit"
	"starling/node/broker/offers"
	"starling/node/foreign"
)

// Asking reads the headers that say how a request is to be placed. Only peers name an offer set; the broker checks whose it is.
func (v *Context) Asking() (how offers.Asking, err error) {
	header := v.Request().Header
	how.Options, err = submit.Parse(header)
	if invalid, is := errors.AsType[*submit.InvalidError](err); is {
		return how, Invalid(invalid.Header, invalid.Err.Error())
	}
	how.Forwarded, how.Estimate = header.Get(foreign.ForwardedHeader) != "", header.Get(submit.EstimateHeader) != ""
	if v.Peer != "" {
		err = how.ReadPeer(header)
	}
	return how, err
}

package web

import (
	"errors"

	"starling/api/submit"
	"starling/federation/fanout"
	"starling/federation/identity"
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
	how.Forwarded = header.Get(foreign.ForwardedHeader) != ""
	if move := header.Get(fanout.MoveHeader); v.Peer != "" {
		how.Auto, how.Moving = move == fanout.MoveAuto, move == fanout.MoveNow
		how.Grants, how.ArrayWorks = fanout.GrantsIn(header), header.Get(fanout.ArrayWorksHeader) != ""
	}
	if set := header.Get(fanout.SetHeader); set != "" && v.Peer != "" {
		if how.For, err = identity.ParseUUID(set); err != nil {
			return how, Invalid(fanout.SetHeader, err.Error())
		}
	}
	return how, nil
}

package rucio

import (
	"cmp"
	"context"
	"net/http"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/internal/service"
)

// Bring implements catalogue.Bringer with a rule that expires. Two sessions that need the same data at the
// same element may get the same rule: release it when both have ended.
func (c *Client) Bring(ctx context.Context, d ivoa.DataResource, to catalogue.Destination, as catalogue.Tokens) (string, error) {
	asked, err := c.asked(d)
	if err != nil {
		return "", err
	}
	pin, err := c.ruleAt(ctx, as, to.Element, pinComment+to.Session.String())
	if err != nil {
		return "", err
	}
	pin.Lifetime = max(1, to.Seconds)
	id, err := c.ensureRule(ctx, as, asked, pin)
	switch service.Refused(err).Kind {
	case "DataIdentifierNotFound":
		return "", catalogue.Unknown("%s doesn't know %s", c.api.Title(), asked)
	case "InsufficientAccountLimit":
		return "", catalogue.Unknown("%v", c.noQuota(pin.Account, to.Element))
	case "AccessDenied", "InvalidRSEExpression":
		return "", catalogue.Unknown("%v", err)
	}
	return id, err
}

// Look implements catalogue.Bringer.
func (c *Client) Look(ctx context.Context, job string, as catalogue.Tokens) (catalogue.Progress, error) {
	var r rule
	err := c.ask(ctx, as, get(rulePath(job)), &r)
	if service.Refused(err).Status == http.StatusNotFound {
		return catalogue.Progress{Failed: true, Message: "its rule in Rucio is gone: somebody has deleted it, or its time is over"}, nil
	}
	if err != nil {
		return catalogue.Progress{}, err
	}
	p := catalogue.Progress{Done: r.State == "OK", Failed: r.State == "SUSPENDED", Message: text.Line(r.Error, 300)}
	if all := r.Here + r.Coming + r.Stuck; all > 0 {
		p.Part = float64(r.Here) / float64(all)
	}
	switch r.State {
	case "OK":
		p.Part, p.Message = 1, ""
	case "STUCK": // Rucio tries again
		p.Message = cmp.Or(p.Message, "copying has failed, and Rucio tries it again")
	case "WAITING_APPROVAL":
		p.Message = "whoever manages the storage element must approve of it first"
	}
	return p, nil
}

// Release implements catalogue.Bringer. It deletes only rules that Bring has made. Where the user may not
// delete them, they expire.
func (c *Client) Release(ctx context.Context, job string, as catalogue.Tokens) error {
	var r rule
	err := c.ask(ctx, as, get(rulePath(job)), &r)
	if err == nil && r.isPin() { // without a JSON body the answer is 400
		err = c.ask(ctx, as, service.Request{Method: http.MethodDelete, Path: rulePath(job), Body: struct{}{}}, nil)
	}
	if denied(err) || service.Refused(err).Status == http.StatusNotFound {
		return nil
	}
	return err
}

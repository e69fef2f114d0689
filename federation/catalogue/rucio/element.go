package rucio

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"starling/federation/catalogue"
	"starling/federation/catalogue/internal/service"
)

// element is what Rucio says of a storage element.
type element struct {
	Writable      bool       `json:"availability_write"`
	Deterministic bool       `json:"deterministic"` // the path of a file follows from its name
	Protocols     []protocol `json:"protocols"`
}

type protocol struct {
	Scheme  string `json:"scheme"`
	Prefix  string `json:"prefix"`
	Domains struct {
		WAN struct {
			Write int `json:"write"` // 1 is the best, 0 none
		} `json:"wan"`
	} `json:"domains"`
}

// destination is where a file is written to, and the directory that is there in any case.
type destination struct {
	url    *url.URL
	prefix string
}

// destination asks where a storage element wants to have a file. How its path follows from its name
// is the element's choice, so it is Rucio that says it.
func (c *Client) destination(ctx context.Context, as catalogue.Tokens, u Upload) (to destination, err error) {
	at := "rses/" + url.PathEscape(u.Element)
	var e element
	if err := c.api.Ask(ctx, as, service.Request{Method: http.MethodGet, Path: at}, &e); err != nil {
		return to, err
	}
	var best protocol
	for _, p := range e.Protocols {
		if priority := p.Domains.WAN.Write; priority > 0 && service.CopyLocation(p.Scheme+"://host", c.Schemes) != "" && (best.Scheme == "" || priority < best.Domains.WAN.Write) {
			best = p
		}
	}
	switch {
	case !e.Writable:
		return to, fmt.Errorf("the storage element %s takes no files now", u.Element)
	case !e.Deterministic || best.Scheme == "":
		return to, fmt.Errorf("%w: the storage element %s takes no files by https", ErrRefused, u.Element)
	}
	named := u.did().String()
	places := map[string]string{}
	err = c.api.Ask(ctx, as, service.Request{Method: http.MethodGet, Path: at + "/lfns2pfns", Query: url.Values{
		"lfn": {named}, "scheme": {best.Scheme}, "domain": {"wan"}, "operation": {"write"},
	}}, &places)
	if err != nil {
		return to, err
	}
	to.prefix = best.Prefix
	to.url, err = url.Parse(service.CopyLocation(places[named], c.Schemes))
	if err != nil || to.url.Host == "" || slices.Contains([]string{"", "/"}, to.url.Path) {
		return to, fmt.Errorf("%s doesn't say where %s is to have %s", c.api.Title(), u.Element, named)
	}
	return to, nil
}

package client

import (
	"context"
	"errors"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"

	"starling/federation/outbound"
)

// aloneHeader tells a node that pages are shown at an origin of their own.
const aloneHeader = "Starling-Alone"

func connectorPath(session, connector string) string {
	return sessionPath(session) + "/connect/" + url.PathEscape(connector)
}

// Answers reports whether a notebook in a session answers. The error says why it never will.
func (c *Client) Answers(ctx context.Context, session, connector, path string) (bool, error) {
	_, err := c.do(ctx, call{method: http.MethodGet, path: connectorPath(session, connector) + path})
	var refused *Problem
	if errors.As(err, &refused) && !outbound.Temporary(refused.Status) && refused.Status != http.StatusNotFound {
		return false, err
	}
	return err == nil, ctx.Err()
}

// Program leads requests to what runs in a session, with the rights of the client's user. Who may
// send some, the caller sees to.
func (c *Client) Program(session, connector string) (http.Handler, error) {
	base := c.Current()
	node, err := url.Parse(base)
	if err != nil {
		return nil, err
	}
	return &httputil.ReverseProxy{
		// Without parts: an older node would pass their headers on to the job's node, and then drop the further streams.
		Transport:     outbound.Patient{Next: c.transport, Longest: busyPatience},
		FlushInterval: -1,
		Rewrite: func(r *httputil.ProxyRequest) {
			at := *r.In.URL
			at.Scheme, at.Host = node.Scheme, node.Host
			below := node.Path + connectorPath(session, connector)
			at.Path, at.RawPath = below+r.In.URL.Path, below+r.In.URL.EscapedPath()
			r.Out.URL, r.Out.Host = &at, ""
			for name := range r.Out.Header {
				if strings.HasPrefix(name, "Sec-Fetch-") || name == "Origin" || name == "Referer" {
					r.Out.Header.Del(name)
				}
			}
			r.Out.Header.Set(aloneHeader, "1")
			r.Out.Header.Del("Authorization")
			if err := c.authorize(r.Out, base); err != nil {
				r.Out.Header.Del("Authorization") // the node says what is missing
			}
		},
	}, nil
}

package rucio

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/internal/service"
)

// Options say where a Rucio service is, and how it is asked.
type Options struct {
	// URL is that of its API, without the paths that it serves.
	URL string
	// Account is the one in Rucio to which rules belong; empty: that of the user who asks. Only
	// Rucio's administrators make rules for accounts that aren't theirs.
	Account string
	HTTP    *http.Client
	Now     func() time.Time
	// Near is where on earth data are wanted, which puts the nearest copies first; nil: where Rucio
	// believes the node to be.
	Near *Place
	// Schemes are those of URLs that executors can read; none: https. Rucio's davs is https too, and
	// dav is http.
	Schemes []string
}

// Place is one on earth, in degrees.
type Place struct {
	Latitude  float64 `json:"latitude"`
	Longitude float64 `json:"longitude"`
}

// Client asks one Rucio service.
type Client struct {
	Options
	api service.Service
}

var _ catalogue.Bringer = (*Client)(nil)

// New makes a client.
func New(o Options) *Client {
	if len(o.Schemes) == 0 {
		o.Schemes = []string{"https"}
	}
	return &Client{Options: o, api: service.Service{
		Name: "Rucio", URL: o.URL, HTTP: o.HTTP,
		Sign:   func(r *http.Request, token identity.Secret) { r.Header.Set("X-Rucio-Auth-Token", token.Reveal()) },
		Reason: reason,
	}}
}

type did = service.DID

// pathOf is that of an identifier in URLs. Some servers want every slash of a name encoded, and none
// minds.
func pathOf(d did) string { return url.PathEscape(d.Scope) + "/" + url.PathEscape(d.Name) }

// Knows implements catalogue.Catalogue.
func (c *Client) Knows(d ivoa.DataResource) bool {
	named, endpoint := service.AskedDID(d)
	return named != did{} && (endpoint == "" || same(endpoint, c.URL))
}

// asked is what a resource is called in this Rucio.
func (c *Client) asked(d ivoa.DataResource) (did, error) {
	named, _ := service.AskedDID(d)
	if !c.Knows(d) || !named.Usable() {
		return did{}, catalogue.Unknown("%.200q can't be data in Rucio", named)
	}
	return named, nil
}

// same reports whether two URLs lead to one service.
func same(a, b string) bool { return plain(a) == plain(b) }

func plain(service string) string {
	u, err := url.Parse(strings.TrimSpace(service))
	if err != nil {
		return service
	}
	port := u.Port()
	if port == "" {
		port = map[string]string{"https": "443", "http": "80"}[u.Scheme]
	}
	return u.Scheme + "://" + strings.ToLower(u.Hostname()) + ":" + port + strings.TrimRight(u.Path, "/")
}

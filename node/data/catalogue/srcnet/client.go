// Package srcnet finds and stages data with SRCNet's data management service, which says where the
// copies of data lie and has sites put them before their users.
package srcnet

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/internal/service"
)

// Options say where the service is, and how it is asked.
type Options struct {
	// URL is that of its API, such as https://data-management.example.org/api/v1.
	URL  string
	HTTP *http.Client
	// Schemes are those of URLs that executors can read; none: https.
	Schemes []string
	// Area is the UUID of the site's storage area to which data are staged, as site capabilities have
	// it; empty: the element that a session's data are brought to is called by its UUID.
	Area string
	// Approach is how the site makes data visible: copy, symlink or cavern; empty: as it likes best.
	Approach string
	// Staged is the URL at which executors read what has been staged, with {namespace}, {name} and
	// {session} in its path; empty: they read the copies that are found.
	Staged string
}

// Client asks SRCNet's data management service.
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
		Name: "SRCNet's data management", URL: o.URL, HTTP: o.HTTP,
		Sign:   func(r *http.Request, token identity.Secret) { r.Header.Set("Authorization", "Bearer "+token.Reveal()) },
		Reason: reason,
	}}
}

// reason reads the service's errors: a text, or a list of what is wrong with the parameters.
func reason(answer []byte) (kind, why string) {
	var told struct {
		Detail json.RawMessage `json:"detail"`
	}
	if json.Unmarshal(answer, &told) != nil {
		return "", ""
	}
	var wrong []struct {
		Where []any  `json:"loc"`
		What  string `json:"msg"`
	}
	if json.Unmarshal(told.Detail, &why) == nil || json.Unmarshal(told.Detail, &wrong) != nil {
		return "", why
	}
	var all []string
	for _, w := range wrong {
		if name, ok := "", false; len(w.Where) > 0 {
			if name, ok = w.Where[len(w.Where)-1].(string); ok {
				w.What = name + ": " + w.What
			}
		}
		all = append(all, w.What)
	}
	return "", strings.Join(all, "; ")
}

// Knows implements catalogue.Catalogue.
func (c *Client) Knows(d ivoa.DataResource) bool {
	named, endpoint := service.AskedDID(d)
	return named != service.DID{} && endpoint == ""
}

// asked is what a resource is called in SRCNet.
func (c *Client) asked(d ivoa.DataResource) (service.DID, error) {
	named, _ := service.AskedDID(d)
	if !c.Knows(d) || !named.Usable() {
		return named, catalogue.Unknown("%.200q can't be data in SRCNet", named)
	}
	return named, nil
}

// pathOf is that of data in URLs, which keep the slashes of names.
func pathOf(d service.DID) string {
	parts := strings.Split(d.Scope+"/"+d.Name, "/")
	for i, part := range parts {
		parts[i] = url.PathEscape(part)
	}
	return strings.Join(parts, "/")
}

// area is the storage area to which data are staged.
func (c *Client) area(element string) (string, error) {
	area := cmp.Or(c.Area, element)
	if _, err := identity.ParseUUID(area); err != nil {
		return "", errNoArea
	}
	return area, nil
}

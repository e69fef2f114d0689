package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"starling/api/wire"
)

// SoftwareList is the programs that requests can name, and what is missing there.
type SoftwareList struct {
	Software []wire.Program `json:"software"`
	Messages []string       `json:"messages,omitempty"`
}

// Software lists the programs in whose names or descriptions a text stands.
func (c *Client) Software(ctx context.Context, search string) (*SoftwareList, error) {
	list := new(SoftwareList)
	return list, c.getJSON(ctx, "/software", url.Values{"search": {search}}, list)
}

// SoftwareRegistration is an image, and the service that lists it.
type SoftwareRegistration struct {
	Image   string `json:"image"`
	Service string `json:"service,omitempty"`
}

// RegisterSoftware has a service list an image: the first that takes any, unless it is named.
func (c *Client) RegisterSoftware(ctx context.Context, r SoftwareRegistration) (done SoftwareRegistration, err error) {
	body, err := json.Marshal(r)
	if err != nil {
		return done, err
	}
	return done, c.read(ctx, call{method: http.MethodPost, path: "/software", media: "application/json", body: body}, &done)
}

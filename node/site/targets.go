package site

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"starling/federation/catalogue"
	"starling/federation/catalogue/rucio"
)

// RucioTarget is a Rucio service to which results can be sent.
type RucioTarget struct {
	URL  string
	Host string // of its URL
	// Element is the site's storage element that gets the files.
	Element string
	// Upload stores a file there and registers it.
	Upload func(ctx context.Context, as catalogue.Tokens, file rucio.Upload) error
}

// RucioAt is the service of a host, "" for the site's first; nil: the site has none there.
func (o *Options) RucioAt(host string) *RucioTarget {
	i := slices.IndexFunc(o.Rucio, func(t RucioTarget) bool { return host == "" || t.Host == host })
	if i < 0 {
		return nil
	}
	return &o.Rucio[i]
}

// ServiceOf is the URL at which the service of a location is asked to take something, as dataTokens
// name services.
func (o *Options) ServiceOf(location string) string {
	if u, err := url.Parse(location); err == nil && u.Scheme == "rucio" && o.RucioAt(u.Host) != nil {
		return o.RucioAt(u.Host).URL + "/dids" + u.EscapedPath()
	}
	if u, err := url.Parse(location); err == nil && u.Scheme == "vos" {
		return o.Results.VOSpace(u.Host) + "/nodes" + u.EscapedPath()
	}
	return location
}

// ServicesOf are the URLs of all services that take part when something is sent to a location: of
// Rucio's files, also the storage element that gets them.
func (o *Options) ServicesOf(location string) []string {
	all := []string{o.ServiceOf(location)}
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "rucio" || o.RucioAt(u.Host) == nil {
		return all
	}
	scope, _, _ := strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
	for _, e := range o.StorageElements {
		if e.Name == o.RucioAt(u.Host).Element && e.URL != "" {
			all = append(all, strings.TrimRight(e.URL, "/")+"/"+scope)
		}
	}
	return all
}

package site

import (
	"net/url"
)

// ServiceOf is the URL at which the service of a location is asked to take something, as dataTokens
// name services.
func (o *Options) ServiceOf(location string) string {
	if at, is := ParseRucio(location); is && o.RucioAt(at.Host) != nil {
		return o.RucioAt(at.Host).ScopeURL(at.Scope)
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
	if at, is := ParseRucio(location); is && o.RucioAt(at.Host) != nil {
		if directory := o.ScopeDirectory(o.RucioAt(at.Host), at.Scope); directory != "" {
			all = append(all, directory)
		}
	}
	return all
}

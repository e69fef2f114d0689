package site

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"starling/node/data/catalogue"
	"starling/node/data/catalogue/rucio"
)

// RucioTarget is a Rucio service to which results can be sent.
type RucioTarget struct {
	*rucio.Client
	Host string // of its URL
	// Element is the site's storage element that gets the files.
	Element string
}

// RucioAt is the service of a host, "" for the site's first; nil: the site has none there.
func (o *Options) RucioAt(host string) *RucioTarget {
	i := slices.IndexFunc(o.Rucio, func(t RucioTarget) bool { return host == "" || t.Host == host })
	if i < 0 {
		return nil
	}
	return &o.Rucio[i]
}

// Writer returns the writer for a group of results.
func (t *RucioTarget) Writer(g RucioGroup, as catalogue.Tokens) rucio.Writer {
	return rucio.Writer{Client: t.Client, Tokens: as, Element: t.Element, Scope: g.Scope, Dataset: g.Dataset}
}

// ScopeURL is the URL by which dataTokens are searched for the token that registers data of a scope.
func (t *RucioTarget) ScopeURL(scope string) string {
	return strings.TrimRight(t.URL, "/") + "/dids/" + url.PathEscape(scope)
}

// ScopeDirectory is the URL below which a target's storage element has the files of a scope; "": the
// configuration doesn't say.
func (o *Options) ScopeDirectory(t *RucioTarget, scope string) string {
	for _, e := range o.StorageElements {
		if e.Name == t.Element && e.URL != "" {
			return strings.TrimRight(e.URL, "/") + "/" + (&url.URL{Path: rucio.ScopeDirectory(scope)}).EscapedPath()
		}
	}
	return ""
}

// RucioGroup is what results have in common that can be registered together.
type RucioGroup struct {
	Host, Scope string
	Dataset     string // "": none
}

// RucioLocation is rucio://HOST/SCOPE/NAME.
type RucioLocation struct {
	RucioGroup
	Name string
}

// ParseRucio reads the location of a result in Rucio; false: it is another. A directory is a dataset of its
// name, unless the query names another.
func ParseRucio(location string) (at RucioLocation, is bool) {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "rucio" {
		return at, false
	}
	scope, name, _ := strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
	name, isDirectory := strings.CutSuffix(name, "/")
	at = RucioLocation{RucioGroup{strings.ToLower(u.Hostname()), scope, u.Query().Get("dataset")}, name}
	if isDirectory {
		at.Dataset = cmp.Or(at.Dataset, name)
	}
	return at, true
}

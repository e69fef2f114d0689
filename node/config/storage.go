package config

import (
	"net/url"
	"strings"

	"starling/scheduling"
	"starling/scheduling/bandwidth"
)

// Host is that of the element's URL, "" where it has none.
func (e StorageElement) Host() string {
	u, err := url.Parse(e.URL)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Hostname())
}

// TransferSite is how data come to the site, as it is configured. Hosts are written
// in any case.
func (c *Config) TransferSite() bandwidth.Site {
	site := bandwidth.Site{
		Start: scheduling.SpanOf(c.Transfers.Start), Size: int64(c.Transfers.Size), Tape: scheduling.SpanOf(c.Transfers.Tape),
		Links: []bandwidth.Link{{Source: bandwidth.Anywhere, Rate: bandwidth.Rate(c.Transfers.Bandwidth)}},
	}
	for _, e := range c.StorageElements {
		site.Elements = append(site.Elements, bandwidth.Element{Name: e.Name, Host: e.Host(), Rate: bandwidth.Rate(e.Bandwidth)})
	}
	if c.Cache.Space > 0 {
		site.Elements = append(site.Elements, bandwidth.Element{Name: bandwidth.Cache, Rate: bandwidth.Rate(c.Cache.Bandwidth)})
	}
	for _, l := range c.Bandwidths {
		site.Links = append(site.Links, bandwidth.Link{Source: l.From, Rate: bandwidth.Rate(l.Bandwidth)})
		if host := strings.ToLower(l.From); host != l.From && strings.Contains(host, ".") {
			site.Links = append(site.Links, bandwidth.Link{Source: host, Rate: bandwidth.Rate(l.Bandwidth)})
		}
	}
	return site
}

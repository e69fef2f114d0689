package daemon

import (
	"net/url"
	"strings"
	"time"

	"starling/federation/catalogue/rucio"
	"starling/federation/outbound"
	"starling/node/config"
	"starling/node/site"
)

// storing is how long a storage element may take to answer once it has a file.
const storing = 5 * time.Minute

// rucioTargets are the catalogues that have a storage element of this site: it gets the results that
// are sent there.
func rucioTargets(o Options) (all []site.RucioTarget) {
	c := o.Config
	client := outbound.New(outbound.Options{Allow: c.Outbound.Ranges(), AllowPrivate: c.Dev, Redirects: 5, Headers: storing, Now: o.Now})
	for _, it := range c.Catalogues {
		if it.Kind != config.CatalogueRucio || it.BringTo == "" {
			continue
		}
		at, err := url.Parse(it.URL)
		if err != nil {
			continue
		}
		service := rucio.New(rucio.Options{URL: it.URL, Account: it.Account, HTTP: client, Now: o.Now})
		all = append(all, site.RucioTarget{URL: strings.TrimRight(it.URL, "/"), Host: strings.ToLower(at.Hostname()), Element: it.BringTo, Upload: service.Upload})
	}
	return all
}

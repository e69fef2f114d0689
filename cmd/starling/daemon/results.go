package daemon

import (
	"net/url"
	"strings"

	"starling/federation/outbound"
	"starling/node/config"
	"starling/node/data/catalogue/rucio"
	"starling/node/site"
)

// rucioTargets are the catalogues that have a storage element of this site: it gets the results that
// are sent there.
func rucioTargets(o Options) (all []site.RucioTarget) {
	c := o.Config
	for _, warning := range c.Warnings() {
		o.Log.Warn("the configuration is incomplete", "problem", warning)
	}
	client := outbound.New(c.Outbound.Apply(outbound.Options{AllowPrivate: c.Dev, Redirects: 5, Now: o.Now}))
	for _, it := range c.Catalogues {
		if it.Kind != config.CatalogueRucio || it.BringTo == "" {
			continue
		}
		at, err := url.Parse(it.URL)
		if err != nil {
			continue
		}
		service := rucio.New(rucio.Options{URL: it.URL, Account: it.Account, HTTP: client, Now: o.Now, Schemes: schemes(c)})
		all = append(all, site.RucioTarget{Client: service, Host: strings.ToLower(at.Hostname()), Element: it.BringTo})
	}
	return all
}

package daemon

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"starling/api/auth/exchange"
	"starling/federation/outbound"
	"starling/node/config"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/datalink"
	"starling/node/data/catalogue/rucio"
	"starling/node/data/catalogue/s3"
	"starling/node/data/catalogue/srcnet"
	"starling/node/data/catalogue/vospace"
	"starling/node/data/catalogue/web"
)

// answersFresh is how long an answer of a catalogue is good without asking again. Data that moved
// meanwhile are still where they were for a while.
const answersFresh = 5 * time.Minute

// busyPatience is how long a question may wait for a service that wants to be asked later.
const busyPatience = 20 * time.Second

// listing is how long a catalogue may be silent before its answer begins: some build a whole list first.
const listing = 15 * time.Minute

// headTimeout leaves a web server that never answers HEAD time for a GET within the default of
// transfers.catalogues.
const headTimeout = time.Second

// openCatalogues makes what finds the data of requests: the configured catalogues, and those that
// need no entry.
func openCatalogues(o Options, stops *stack) (*catalogue.Finder, error) {
	c := o.Config
	finder := catalogue.Options{Patience: c.Transfers.Catalogues, Fresh: answersFresh, Now: o.Now}
	entries := slices.Clone(c.Catalogues)
	if !slices.ContainsFunc(entries, func(it config.Catalogue) bool { return it.Kind == config.CatalogueS3 }) {
		entries = append(entries, config.Catalogue{Name: "S3", Kind: config.CatalogueS3}) // for public buckets
	}
	for _, it := range entries {
		made, err := newCatalogue(o, it)
		if err != nil {
			return nil, fmt.Errorf("the catalogue %s (catalogues): %w", it.Name, err)
		}
		finder.Catalogues = append(finder.Catalogues, catalogue.Named{Name: it.Name, Catalogue: made, URL: it.URL, BringTo: it.BringTo, BringAll: it.BringAll})
	}
	finder.Catalogues = append(finder.Catalogues, catalogue.Named{Name: "VOSpace", Catalogue: vospace.New(vospace.Options{HTTP: catalogueClient(o), Service: c.Results.VOSpace})})
	f := catalogue.NewFinder(finder)
	stops.push(func() error { f.Close(); return nil })
	return f, nil
}

func catalogueClient(o Options) *http.Client {
	c := o.Config
	return outbound.New(c.Outbound.Apply(outbound.Options{AllowPrivate: c.Dev, Redirects: 5, Headers: listing, Patience: busyPatience, Now: o.Now}))
}

func newCatalogue(o Options, it config.Catalogue) (catalogue.Catalogue, error) {
	c, client := o.Config, catalogueClient(o)
	switch it.Kind {
	case config.CatalogueRucio:
		return rucio.New(rucio.Options{URL: it.URL, Account: it.Account, HTTP: client, Now: o.Now, Schemes: schemes(c)}), nil
	case config.CatalogueSRCNet:
		return srcnet.New(srcnet.Options{URL: it.URL, HTTP: client, Schemes: schemes(c), Area: it.Area, Approach: it.Approach, Staged: it.Staged}), nil
	case config.CatalogueDataLink:
		return datalink.New(datalink.Options{HTTP: client, Links: it.URL}), nil
	case config.CatalogueS3:
		var buckets []s3.Bucket
		if it.AccessKey != "" {
			buckets = append(buckets, s3.Bucket{
				Endpoint: it.URL, Bucket: it.Bucket, Region: it.Region, AccessKey: it.AccessKey, Secret: exchange.SecretFile(it.SecretFile),
			})
		}
		return s3.New(s3.Options{HTTP: client, Buckets: buckets})
	case config.CatalogueWeb:
		return web.New(web.Options{HTTP: client, HeadTimeout: headTimeout}), nil
	}
	return nil, fmt.Errorf("there is none of kind %q", it.Kind)
}

// schemes are those of URLs that executors can read.
func schemes(c config.Config) []string {
	if c.Dev { // of servers on this machine
		return []string{"https", "http"}
	}
	return []string{"https"}
}

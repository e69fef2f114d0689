package daemon

import (
	"context"
	"net/http"
	"time"

	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/config"
	"starling/node/credentials"
	"starling/node/data/software"
)

// openSoftware makes what finds programs by name; nil where no service knows any.
func openSoftware(o Options, tokens *credentials.Keeper, stops *stack) *software.Finder {
	c := o.Config
	if len(c.Software) == 0 {
		return nil
	}
	client := outbound.New(c.Outbound.Apply(outbound.Options{
		AllowPrivate: c.Dev, HTTPS: !c.Dev, Redirects: 3, Patience: busyPatience,
		Connect: 5 * time.Second, Whole: 30 * time.Second, MaxBody: 32 << 20, Now: o.Now,
	}))
	stops.push(func() error { client.CloseIdleConnections(); return nil })
	options := software.Options{Now: o.Now, Log: o.Log}
	for _, s := range c.Software {
		known := software.Known{Name: s.Name, Service: softwareService(s, client)}
		if wantsToken(tokens, s.URL) {
			known.Token = func(ctx context.Context, caller identity.Caller) (identity.Secret, error) {
				return tokens.Token(ctx, caller, s.URL)
			}
		}
		options.Services = append(options.Services, known)
	}
	finder := software.NewFinder(options)
	stops.push(func() error { finder.Close(); return nil })
	return finder
}

// wantsToken reports whether users' tokens are sent to a service.
func wantsToken(tokens *credentials.Keeper, url string) bool {
	if tokens == nil {
		return false
	}
	needs, err := tokens.Needs([]string{url})
	return err != nil || len(needs) > 0
}

func softwareService(s config.Software, client *http.Client) software.Service {
	if s.Kind == "tap" {
		return &software.TAP{Name: s.Name, URL: s.URL, HTTP: client}
	}
	return &software.ImageDiscovery{Name: s.Name, URL: s.URL, HTTP: client}
}

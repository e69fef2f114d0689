package config

import (
	"regexp"

	"starling/federation/outbound"
)

// Outbound is what a node connects to on behalf of others: users, whose data it
// fetches, and the issuers of their tokens.
type Outbound struct {
	// Addresses and networks of the site's own to which it may all the same, with
	// or without a port (10.7.0.0/16:443, 10.7.1.2, [fd00::]/64:8080). Everybody who
	// may ask for a session can make the node fetch from there. Without it only
	// public addresses are reached, and of the ports below 1024 only 80 and 443.
	// Link-local addresses, where clouds keep their credentials, never are. A separate
	// executor fetches its jobs' data itself, and needs this key in its own configuration.
	Allow []string `key:"allow" example:"[10.7.0.0/16:443]"`
	// The HTTP proxy through which issuers, catalogues, data, webhooks, buckets and
	// other brokers are reached. It must refuse connections into the site's own network.
	// A separate executor needs this key in its own configuration.
	Proxy string `key:"proxy" example:"http://proxy.example.org:3128"`
	// Servers that are reached without the proxy: names with their subdomains,
	// addresses and networks. An address or a network matches only URLs that have an
	// address. A private server must be in allow, too.
	NoProxy []string `key:"noProxy" example:"[storage.example.org, 10.7.0.0/16]"`

	setIn string // for a separate executor, which never takes the node's word for it
}

// Key names the setting in messages.
func (o Outbound) Key() string { return "outbound.allow" + o.setIn }

// Ranges are those addresses. They have been checked by Load.
func (o Outbound) Ranges() outbound.Ranges {
	ranges, _, _ := outbound.ParseRanges(o.Allow)
	return ranges
}

// Route is the proxy with its exceptions.
func (o Outbound) Route() outbound.Proxy { return outbound.Proxy{URL: o.Proxy, Exceptions: o.NoProxy} }

// Apply completes the options of a client with these keys.
func (o Outbound) Apply(client outbound.Options) outbound.Options {
	client.Allow, client.AllowKey, client.Proxy = o.Ranges(), o.Key(), o.Route()
	return client
}

var (
	proxyURL       = regexp.MustCompile(`^http://([\w.-]+|\[[0-9a-fA-F:]+\])(:\d{1,5})?/?$`)
	proxyException = regexp.MustCompile(`^(\*\.)?[\w.-]+(:\d{1,5})?$`)
)

func (k checker) outbound(o Outbound) {
	if _, i, err := outbound.ParseRanges(o.Allow); err != nil {
		k.want(false, "outbound.allow", "entry %d, %s", i+1, err)
	}
	k.want(o.Proxy == "" || proxyURL.MatchString(o.Proxy), "outbound.proxy", "must be written as http://proxy.example.org:3128, without a user or a password")
	for i, server := range o.NoProxy {
		k.want(proxyException.MatchString(server) || isNetwork(server), "outbound.noProxy", "entry %d, %q, is not a name, an address or a network", i+1, server)
	}
}

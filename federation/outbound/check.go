package outbound

import (
	"cmp"
	"net"
	"net/netip"
	"net/url"
	"strings"
)

// Check returns the *Refusal that a request to a URL is sure to get, so that it can be refused
// early. It resolves no names: where they lead is judged when the request is made.
func (o Options) Check(u *url.URL) error {
	if err := o.request(u); err != nil {
		return err
	}
	host := u.Hostname()
	if strings.EqualFold(host, "localhost") {
		host = "127.0.0.1"
	}
	if _, err := netip.ParseAddr(host); err != nil {
		return nil
	}
	return o.judge(net.JoinHostPort(host, portOf(u)))
}

func portOf(u *url.URL) string {
	return cmp.Or(u.Port(), map[string]string{"https": "443", "http": "80"}[u.Scheme])
}

package daemon

import (
	"cmp"
	"fmt"
	netmail "net/mail"
	"net/netip"
	"net/url"

	"starling/api/auth/exchange"
	"starling/federation/mail"
)

// openRelay returns the site's mail relay; nil if it has none. It reads the files, so that a
// mistake stops the start, but doesn't connect: a relay that is down must not.
func openRelay(o Options) (*mail.Relay, error) {
	c := o.Config.Mail
	if c.Relay == "" {
		return nil, nil
	}
	relay := &mail.Relay{Address: c.Relay, Encryption: c.TLS, User: c.User, Hello: helloName(o.Config.URL), Now: o.Now}
	var err error
	if relay.From, err = netmail.ParseAddress(c.From); err != nil {
		return nil, fmt.Errorf("mail.from: %w", err)
	}
	if relay.RootCAs, err = authority(c.CA); err != nil {
		return nil, fmt.Errorf("read the authority of the mail relay (mail.ca): %w", err)
	}
	if c.User == "" {
		return relay, nil
	}
	relay.Password = exchange.SecretFile(c.PasswordFile)
	if _, err := relay.Password(); err != nil {
		return nil, fmt.Errorf("mail.passwordFile: %w", err)
	}
	return relay, nil
}

// helloName is the host of the node's URL, as SMTP writes it.
func helloName(base string) string {
	u, err := url.Parse(base)
	if err != nil {
		return "localhost"
	}
	switch ip, err := netip.ParseAddr(u.Hostname()); {
	case err != nil:
		return cmp.Or(u.Hostname(), "localhost")
	case ip.Is4():
		return "[" + ip.String() + "]"
	default:
		return "[IPv6:" + ip.String() + "]"
	}
}

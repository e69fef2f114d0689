package setup

import (
	"cmp"
	_ "embed"
	"path/filepath"
	"strconv"
	"strings"

	"starling/cmd/starling/internal/cli"
)

const nginxFile = "nginx.conf"

// nginxExample is also deploy/proxy/nginx.conf.
//
//go:embed nginx.conf
var nginxExample string

// nginx adds the configuration of the proxy. It names a certificate where that lies, since whatever renews it writes there.
func (p *planned) nginx(s answers, at place) error {
	u, err := publicURL(s.url)
	if err != nil {
		return err
	}
	certificate, err := filepath.Abs(cmp.Or(s.certificate, at.path("tls.pem")))
	if err != nil {
		return err
	}
	key, err := filepath.Abs(cmp.Or(s.key, at.path("tls.key")))
	if err != nil {
		return err
	}
	text := strings.NewReplacer(
		"broker.example.org", u.Hostname(), "443 ssl", cmp.Or(u.Port(), "443")+" ssl",
		`"/etc/starling/tls.pem"`, strconv.Quote(certificate), `"/etc/starling/tls.key"`, strconv.Quote(key),
	).Replace(nginxExample)
	p.add(at.path(nginxFile), []byte(text), false, "")
	return nil
}

// tellProxy says how nginx gets its configuration.
func tellProxy(a *cli.App, s answers, at place) {
	if s.certificate == "" {
		cli.Say(a.Err, "%s needs the URL's certificate and its key: put them beside it as tls.pem and tls.key", at.path(nginxFile))
	}
	suggest(a, "to put nginx in front of the node (for other proxies, see configure/proxy.md in the manual)",
		"ln -s "+at.path(nginxFile)+" /etc/nginx/conf.d/starling.conf && systemctl reload nginx")
	suggest(a, "to try the proxy, once the node runs", "starling health --proxy --config "+at.path(siteFile))
}

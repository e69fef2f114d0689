package setup

import (
	"cmp"
	_ "embed"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"starling/cmd/starling/internal/cli"
)

const nginxFile = "nginx.conf"

// proxiedLease lets the jobs of the site's own executor outlast a proxy that is down. That executor can't go around the
// proxy: the node would take it for the proxy, and for one that hasn't used TLS.
const proxiedLease = "--lease=10m"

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
	).Replace(nginxBelow(u.Path))
	p.add(at.path(nginxFile), []byte(text), false, "")
	return nil
}

// nginxBelow returns the example for a node below a path, which the proxy takes off. A path in proxy_pass would do that
// too, but nginx would then decode the names of files.
func nginxBelow(path string) string {
	if path == "" {
		return nginxExample
	}
	return strings.NewReplacer(
		"upstream starling {", "map $request_uri $starling_uri {\n    \"~^"+regexp.QuoteMeta(path)+"(/.*)$\" $1;\n}\n\nupstream starling {",
		"location / {", "location "+path+"/ {",
		"# Without a path, so that", "# The request's own bytes after "+path+", so that",
		"proxy_pass http://starling;", "proxy_pass http://starling$starling_uri;",
	).Replace(nginxExample)
}

// tellProxy says how nginx gets its configuration.
func tellProxy(a *cli.App, s answers, at place) {
	if u, err := publicURL(s.url); err == nil && u.Port() == "7733" {
		cli.Say(a.Err, "! the node itself listens on port 7733 of 127.0.0.1: give the proxy's listen lines another address")
	}
	if s.certificate == "" {
		cli.Say(a.Err, "%s needs the URL's certificate and its key: put them beside it as tls.pem and tls.key", at.path(nginxFile))
	}
	suggest(a, "to put nginx in front of the node (for other proxies, see configure/proxy.md in the manual)",
		"ln -s "+at.path(nginxFile)+" /etc/nginx/conf.d/starling.conf && systemctl reload nginx")
	suggest(a, "to try the proxy, once the node runs", "starling health --proxy --config "+at.path(siteFile))
}

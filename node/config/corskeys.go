package config

import (
	"fmt"
	"net/url"
	"strings"
)

// CORS is which web pages may call the API from a browser.
type CORS struct {
	// The origins (scheme, host and port) of portals whose browser code may call the API with a
	// user's token. Default: none.
	Origins []string `key:"origins" example:"[\"https://portal.example.org\"]"`
}

// AsSent returns the origins as browsers write them.
func (c CORS) AsSent() (origins []string) {
	for _, typed := range c.Origins {
		origin := strings.TrimSuffix(strings.ToLower(typed), "/")
		defaultPort := ":80"
		if strings.HasPrefix(origin, "https:") {
			defaultPort = ":443"
		}
		origins = append(origins, strings.TrimSuffix(origin, defaultPort))
	}
	return origins
}

func (k checker) cors(c *Config) {
	for i, origin := range c.CORS.AsSent() {
		u, err := url.Parse(origin)
		isOrigin := err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Hostname() != "" && origin == u.Scheme+"://"+u.Host
		k.want(isOrigin && !strings.Contains(origin, "*"), fmt.Sprintf("cors.origins[%d]", i),
			"%q is not an origin: give a scheme and a host, without a path or *, as in https://portal.example.org", c.CORS.Origins[i])
	}
}

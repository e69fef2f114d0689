package api

import (
	"net/http"
	"slices"
	"time"

	"github.com/labstack/echo/v4"
	"github.com/labstack/echo/v4/middleware"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
)

// A portal is a web page at another origin that the site lets call the API. Only a token counts for it: browsers are
// never told that they may send cookies, and what runs in jobs is not part of the API.

// preflightAge is how long a browser may remember what a portal is allowed. Chromium allows no more.
const preflightAge = 2 * time.Hour

// fromPortal reports whether a portal calls the API.
func (s *Server) fromPortal(c echo.Context) bool {
	r := c.Request()
	return slices.Contains(s.Portals, r.Header.Get(echo.HeaderOrigin)) && !fromPeer(r) &&
		!leadsIntoJob(c.Path()) && !s.connectors.Pages.At(s.HostOf(r))
}

func leadsIntoJob(route string) bool {
	return proxy.ForPages(route) || route == proxy.LinkPath || route == proxy.ShellPath
}

// allowPortals answers their preflight requests, and lets them read the other answers.
func (s *Server) allowPortals() echo.MiddlewareFunc {
	return middleware.CORSWithConfig(middleware.CORSConfig{
		Skipper:         func(c echo.Context) bool { return !s.fromPortal(c) },
		AllowOriginFunc: func(origin string) (bool, error) { return slices.Contains(s.Portals, origin), nil },
		AllowMethods:    []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodDelete},
		ExposeHeaders:   []string{"*"},
		MaxAge:          int(preflightAge.Seconds()),
	})
}

// checkOrigin refuses changes by pages of other origins, unless a portal asks with a token.
func (s *Server) checkOrigin(v *web.Context) error {
	r := v.Request()
	isPortal := s.fromPortal(v)
	switch {
	case isPortal && len(r.Header["Authorization"]) > 0:
		return nil
	case isPortal && !s.ruleOf(v).public: // a development node would take it for its own user
		const detail = "a page of another origin must send a token"
		v.Challenge("", detail)
		return &web.Fault{Status: http.StatusUnauthorized, Code: "unauthorized", Detail: detail, Field: "Authorization"}
	case s.origins.Check(r) != nil:
		return &web.Fault{Status: http.StatusForbidden, Code: "cross-site", Detail: "a web page of another site may not do this"}
	}
	return nil
}

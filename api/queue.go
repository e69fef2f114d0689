package api

import (
	"context"
	"net/http"
	"strings"

	"starling/api/internal/web"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/broker/sessions"
)

// siteReport answers GET /queue and GET /shares: a report of each site.
func siteReport[T any](s *Server, read func(context.Context, identity.Caller, sessions.QueueFilter) (T, error)) handler {
	return func(v *web.Context) (err error) {
		if err := v.OnlyJSON(); err != nil {
			return err
		}
		q := v.Query("site", "user", "limit")
		filter := sessions.QueueFilter{User: q.Text("user"), Limit: q.Limit(s.Limits.Page)}
		if q.Err != nil {
			return q.Err
		}
		if sites := q.All("site"); len(sites) > 0 {
			if filter.Sites, err = submit.ParseSites(strings.Join(sites, ",")); err != nil {
				return web.Invalid("site", err.Error())
			}
		}
		report, err := read(v.Request().Context(), v.Caller, filter)
		if err != nil {
			return err
		}
		return v.AnswerJSON(http.StatusOK, report)
	}
}

package api

import (
	"cmp"
	"net/http"

	"starling/accounting"
	"starling/api/internal/web"
)

// Charges answers GET /charges: what was charged in each month, to each proposal, and at each site or
// for each user, the newest month first.
func (s *recordHandlers) Charges(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("owner", "period", "since", "until", "by", web.Consistency)
	look, by := q.Look(), cmp.Or(q.Text("by"), "site")
	if by != "site" && by != "user" {
		q.Wrong("by", "want site or user")
	}
	filter := accounting.UseFilter{
		Owner: owner(q), Period: period(q), Since: accounting.At(q.Instant("since")), Until: accounting.At(q.Instant("until")), ByUser: by == "user",
	}
	if q.Err != nil {
		return q.Err
	}
	use, err := s.Broker.Use(v.Request().Context(), v.Caller, look, filter)
	if err != nil {
		return err
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, use)
}

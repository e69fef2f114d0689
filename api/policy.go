package api

import (
	"net/http"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/wire"
)

// Policy answers POST /policy/check: what the site's policy makes of a
// request, and by which rules. The answer is 200, be it YES or NO.
func (h discoveryHandlers) Policy(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("user", "issuer", "group", "proposal", "at")
	whom := wire.PolicySubject{User: q.Text("user"), Issuer: q.Text("issuer"), Groups: q.List("group"), Proposal: q.Text("proposal")}
	at := q.Instant("at")
	if q.Err != nil {
		return q.Err
	}
	how, err := v.Asking()
	if err != nil {
		return err
	}
	var request ivoa.ExecutionRequest
	notices, err := v.Decode(&request)
	if err != nil {
		return err
	}
	check, err := h.Broker.CheckPolicy(v.Request().Context(), v.Caller, whom, &request, notices, how.Priority, at)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, check)
}

package api

import (
	"starling/accounting"
	"starling/api/internal/web"
	"starling/node/audit"
	"starling/node/broker/booking"
	"starling/node/record"
)

// audited returns what the audit trail calls a request whose caller lacks the role. Programs select records by these
// values, so they are those of the route's handler. A route that has none is its own object.
func (s *Server) audited(v *web.Context, r route) (audit.Action, string) {
	action, node := r.rule.action, string(s.Node)
	var order struct {
		accounting.Motion
		Period   string `json:"period"`
		Executor string `json:"executor"`
	}
	read := func() { _ = v.DecodeJSON(&order) } // it is refused for the role, whatever its body is
	switch r.method + " " + r.path {
	case "POST /requests", "POST /direct":
		return action, "request:new"
	case "POST /executors":
		return action, "executor:new"
	case "GET " + metricsPath:
		return action, "metrics:" + node
	case "GET /reports/apel":
		return action, "report:" + string(calendarPeriod(v, v.QueryParam("period")))
	case "POST /pledges":
		read()
		return action, "pledge:" + string(calendarPeriod(v, order.Period))
	case "GET /archives", "GET /archives/:period/:part/:file":
		return action, "archives:" + node
	case "POST /archives":
		read()
		return action, "period:" + accounting.Clip(order.Period)
	case "DELETE /archives/:period":
		return action, "period:" + accounting.Clip(v.Param("period"))
	case "GET /disks":
		return action, "disks:" + node
	case "GET /federation/revocations":
		return action, "revocations:" + node
	case "POST /federation/revocations":
		return action, "certificate:new"
	case "POST /federation/finalise":
		return action, "upgrade:federation"
	case "POST " + approvalsPath:
		read()
		return record.Audited(order.Motion)
	case "POST /federation/leave", "POST /maintenance/capacity":
		return action, "node:" + node
	case "DELETE /federation/nodes/:name":
		return action, "node:" + v.Param("name")
	case "POST /maintenance":
		read()
		return action, booking.AuditObject(s.Node, order.Executor)
	case "DELETE /maintenance":
		return action, booking.AuditObject(s.Node, v.QueryParam("executor"))
	}
	if _, facade := facadeRules()[endpoint{r.method, r.path}]; facade {
		return action, "request:new"
	}
	return action, "route:" + r.method + " " + r.path
}

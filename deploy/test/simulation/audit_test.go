package simulation

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
)

func TestPromise13ARefusalForARoleNamesItsObjectAndItsRoute(t *testing.T) {
	guest := user{User: "gus", Roles: []identity.Role{identity.RoleAuditor}}
	simulate(t, 1, func(t *testing.T, f *federation) {
		type record struct{ Action, Object, Route string }
		for _, c := range []struct {
			who           user
			request, body string
			want          record
		}{
			{guest, "POST /requests", `{}`, record{"ask", "request:new", "POST /requests"}},
			{guest, "POST /direct", `{}`, record{"ask", "request:new", "POST /direct"}},
			{guest, "POST /v1/tasks", `{}`, record{"ask", "request:new", "POST /v1/tasks"}},
			{guest, "POST /software", `{}`, record{"ask", "route:POST /software", "POST /software"}},
			{guest, "GET /stores", "", record{"open", "route:GET /stores", "GET /stores"}},
			{alice, "POST /executors", `{}`, record{"register", "executor:new", "POST /executors"}},
			{alice, "GET /metrics", "", record{"read-all", "metrics:a", "GET /metrics"}},
			{alice, "GET /reports/apel?period=2026-q1", "", record{"read-all", "report:2026-Q1", "GET /reports/apel"}},
			{alice, "POST /pledges", `{"period": "2026"}`, record{"pledge", "pledge:2026", "POST /pledges"}},
			{alice, "GET /archives", "", record{"read-all", "archives:a", "GET /archives"}},
			{alice, "GET /archives/2025/1/x", "", record{"read-all", "archives:a", "GET /archives/:period/:part/:file"}},
			{alice, "POST /archives", `{"period": "2025"}`, record{"close", "period:2025", "POST /archives"}},
			{alice, "DELETE /archives/2024", "", record{"close", "period:2024", "DELETE /archives/:period"}},
			{alice, "GET /federation/revocations", "", record{"read-all", "revocations:a", "GET /federation/revocations"}},
			{alice, "POST /federation/revocations", `{}`, record{"revoke", "certificate:new", "POST /federation/revocations"}},
			{alice, "POST /federation/finalise", "", record{"finalise", "upgrade:federation", "POST /federation/finalise"}},
			{alice, "POST /federation/approvals", `{"grantors": {}}`, record{"approve", "federation:grantors", "POST /federation/approvals"}},
			{alice, "POST /federation/approvals", `{"reinstate": "b"}`, record{"reinstate", "node:b", "POST /federation/approvals"}},
			{alice, "POST /federation/approvals", `{"erase": "bob"}`, record{"erase", "user:erased", "POST /federation/approvals"}},
			{alice, "POST /federation/leave", "", record{"leave", "node:a", "POST /federation/leave"}},
			{alice, "DELETE /federation/nodes/b", "", record{"expel", "node:b", "DELETE /federation/nodes/:name"}},
			{alice, "POST /maintenance", `{}`, record{"drain", "node:a", "POST /maintenance"}},
			{alice, "POST /maintenance", `{"executor": "worker"}`, record{"drain", "executor:worker", "POST /maintenance"}},
			{alice, "DELETE /maintenance?executor=worker", "", record{"drain", "executor:worker", "DELETE /maintenance"}},
			{alice, "POST /maintenance/capacity", `not JSON`, record{"drain", "node:a", "POST /maintenance/capacity"}},
		} {
			method, path, _ := strings.Cut(c.request, " ")
			_, err := f.a.api(f.a.token(c.who)).Expect(t.Context(), http.StatusForbidden, method, path, []byte(c.body))
			require.NoError(t, err, c.request)
			var trail struct{ Audit []record }
			found := within(waitTimeout, func() bool {
				return f.a.get(operator, "/audit?decision=denied", &trail) == nil && slices.Contains(trail.Audit, c.want)
			})
			require.True(t, found, "want %v in %v", c.want, trail.Audit)
		}
		assert.Regexp(t, `,metrics:a,.*,GET /metrics$`, f.a.do(operator, "audit --object metrics:a -o csv"))
	})
}

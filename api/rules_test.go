package api

import (
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/internal/web"
	"starling/api/tes"
)

func TestEveryRouteHasTheRuleThatTheManualGivesIt(t *testing.T) {
	page, err := os.ReadFile("../docs/trust.md")
	require.NoError(t, err)
	documented := map[string]string{}
	for _, row := range regexp.MustCompile("(?m)^\\| ([A-Z, ]+) \\| `(.+)` \\| (.+) \\|$").FindAllStringSubmatch(string(page), -1) {
		for method := range strings.SplitSeq(row[1], ", ") {
			documented[method+" "+row[2]] = row[3]
			if rest, isTES := strings.CutPrefix(row[2], tes.Bases[0]); isTES {
				for _, base := range tes.Bases {
					documented[method+" "+base+rest] = row[3]
				}
			}
		}
	}
	for at, r := range newWorld(t).server.rules {
		route, want := at.method+" "+at.path, r.name
		require.NotEmpty(t, want, "%s has no rule", route)
		if r.executors && r.name == forCallers.name {
			want += " + executors"
		}
		if r.engines && !r.public {
			want += " + engines"
		}
		assert.Equal(t, want, documented[route], "docs/trust.md needs the row | %s | `%s` | %s |", at.method, at.path, want)
		delete(documented, route)
	}
	assert.Empty(t, documented, "docs/trust.md has routes that the node hasn't")
}

func TestARouteWithoutARuleIsDenied(t *testing.T) {
	w := newWorld(t)
	w.server.echo = w.server.newEcho([]route{
		{method: http.MethodGet, path: "/forgotten", handle: (*web.Context).Nothing},
		{http.MethodGet, "/declared", forCallers, (*web.Context).Nothing},
	})
	assert.Equal(t, http.StatusNoContent, w.get("/declared").StatusCode)
	assert.Equal(t, http.StatusForbidden, w.get("/forgotten").StatusCode)
	assert.Equal(t, http.StatusForbidden, w.do(call{method: http.MethodHead, path: "/forgotten"}).StatusCode)
	assert.Equal(t, http.StatusUnauthorized, w.do(call{path: "/forgotten", stranger: true}).StatusCode)
}

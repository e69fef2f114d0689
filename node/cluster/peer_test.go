package cluster

import (
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestEveryPeerRouteHasTheRuleThatTheManualGivesIt(t *testing.T) {
	page, err := os.ReadFile("../../docs/trust.md")
	require.NoError(t, err)
	documented, declared := map[string]peerRule{}, map[string]peerRule{}
	for _, row := range regexp.MustCompile("(?m)^\\| `(/peer/.+?)` \\| (.+?) \\|").FindAllStringSubmatch(string(page), -1) {
		documented[row[1]] = peerRule(row[2])
	}
	c := &Cluster{}
	strangerGets := func(path string) int {
		answer := httptest.NewRecorder()
		c.handler().ServeHTTP(answer, httptest.NewRequest(http.MethodPost, path, nil))
		return answer.Code
	}
	for path, route := range c.peerRoutes() {
		if declared[path] = route.rule; route.rule != forNewcomers {
			assert.Equal(t, http.StatusForbidden, strangerGets(path), path)
		}
	}
	assert.Equal(t, declared, documented, "the table in docs/trust.md")
	assert.Equal(t, http.StatusNotFound, strangerGets("/peer/undeclared"))
}

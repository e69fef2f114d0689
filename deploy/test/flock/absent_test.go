package flock

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/submit"
	"starling/node/config"
)

func TestPromise21AnArrayThatNeedsItsOwnersRoleAtAnotherSiteIsRefusedAtTheAsk(t *testing.T) {
	t.Parallel()
	f := newCertified(t, 3, func(*config.Config) {})
	olaf, job, array := inGroups("olaf", "ska", "operators/a", "operators/b"), work{}.request(), work{}.request()
	array["schedule"].(object)["timing"] = object{"kind": "urn:starling:timing:array-1.0", "indices": "1-2"}
	submitFor := func(site string, request object) answer {
		return f.nodes[0].do(olaf, "POST", "/direct", request, "Starling-Proposal", "P-7", submit.SiteHeader, site)
	}
	assert.Less(t, submitFor("b", job).status, http.StatusBadRequest)
	assert.Less(t, submitFor("a", array).status, http.StatusBadRequest)
	refusal := submitFor("b", array)
	assert.GreaterOrEqual(t, refusal.status, http.StatusBadRequest)
	assert.Contains(t, string(refusal.body), "your role operator doesn't count")
}

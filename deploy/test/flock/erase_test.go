package flock

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
)

func TestEachSitePledgesForItselfAndTwoEraseAUser(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newThreeSites(t)
		a, b, c := f.nodes[0], f.nodes[1], f.nodes[2]
		hers, his := f.run(alice, c), f.run(bob, c)
		report := func(at *node) (r accounting.Report) {
			at.get(operator, "/reports?consistency=strong&period="+hers.Ended.Time().Format(accounting.MonthLayout), &r)
			return r
		}

		pledge := object{"period": hers.Ended.Time().Format(accounting.MonthLayout), "amounts": []object{{"name": "core-seconds", "amount": 7, "unit": "h"}}}
		f.order(http.StatusForbidden, operatorOf(a), c, "/pledges", pledge)
		pledge["node"] = c.name
		f.order(http.StatusForbidden, operatorOf(a), a, "/pledges", pledge)
		f.order(http.StatusOK, operatorOf(c), c, "/pledges", pledge)
		before := report(a)
		require.Len(t, before.Sites, 3)
		assert.Equal(t, 7.0, before.Sites[2].Pledged.CoreHours)

		erase := object{"erase": alice.name}
		f.order(http.StatusForbidden, bob, a, "/federation/approvals", erase)
		f.order(http.StatusNotFound, operatorOf(a), a, "/federation/approvals", object{"erase": "alcie"})
		f.order(http.StatusAccepted, operatorOf(a), a, "/federation/approvals", erase)
		assert.Equal(t, http.StatusOK, c.do(alice, "GET", "/sessions/"+string(hers.Session), nil).status, "promise 17: one site erases nobody")
		f.order(http.StatusOK, operatorOf(b), b, "/federation/approvals", erase)
		eventually(t, "all sites to have deleted their part", func() bool {
			var rules accounting.Rules
			a.get(operator, "/federation/rules?consistency=strong", &rules)
			return len(rules.Erasures) == 0
		})
		for _, n := range f.nodes {
			for _, path := range []string{"/history", "/accounts", "/budgets", "/audit", "/reports"} {
				assert.NotContains(t, string(n.do(operator, "GET", path+"?consistency=strong", nil).body), alice.name, "%s at %s", path, n.name)
			}
			assert.Equal(t, before.Sites, report(n).Sites, n.name)
		}
		assert.Equal(t, http.StatusNotFound, c.do(operator, "GET", "/sessions/"+string(hers.Session), nil).status)
		assert.Equal(t, http.StatusOK, c.do(bob, "GET", "/sessions/"+string(his.Session), nil).status)
		assert.NotContains(t, f.log.String(), "record refused")
	})
}

package store

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/api/wire"
)

const (
	costs60 = `"costs": [{"type": "` + ivoa.CostMonetary + `", "value": 60, "unit": "EUR"}]`
	limit   = `{"costs": [{"kind": "` + ivoa.KindFloatCost + `", "type": "` + ivoa.CostMonetary + `", "max": %g}]}`
)

func readReleased(t *testing.T, members, request string) *Session {
	s := new(Session)
	require.NoError(t, json.Unmarshal([]byte(`{"phase": "WAITING", `+members+`}`), s))
	RestoreTerms(s, []byte(request))
	return s
}

func TestPromise13AJobOfAnEarlierReleaseGetsItsTerms(t *testing.T) {
	for name, c := range map[string]struct {
		members                  string
		limit                    float64
		price, extra, spent      float64
		requeues, enlarged, room int
	}{
		"plain":    {members: costs60, price: 60},
		"limited":  {members: costs60, limit: 100, price: 60, room: 100},
		"moved":    {members: costs60 + `, "custody": {"accepted": 80}`, price: 80},
		"extended": {members: costs60, limit: 50, price: 60, extra: 10, room: 60},
		"requeued": {members: costs60 + `, "requeued": {"count": 3, ` + costs60 + `}, "revision": {"retries": 1}`, limit: 200, price: 60, spent: 60, requeues: 2, enlarged: 1, room: 140},
		"deferred after its grace has passed the limit": {
			members: costs60 + `, "requeued": {"count": 1, ` + costs60 + `}, "revision": {"retries": 1}, "deferred": {}`, limit: 50, price: 60, spent: 50, enlarged: 1,
		},
	} {
		request := "{}"
		if c.limit > 0 {
			request = fmt.Sprintf(limit, c.limit)
		}
		s := readReleased(t, c.members, request)
		assert.Equal(t, eur(c.price)[0], s.Terms.Price, name)
		assert.Equal(t, eur(c.limit), s.Terms.MaxCost, name)
		assert.Equal(t, eur(c.extra), s.Terms.Extra, name)
		assert.Equal(t, Spent{Costs: eur(c.spent), Requeues: c.requeues, Enlarged: c.enlarged}, s.Spent, name)
		assert.Equal(t, float64(c.room), money(s.Terms.Room(s.Spent)).Value(), name)
	}
}

func TestPromise13TheLatestStartDoesNotBindAnEarlierReleasesRetry(t *testing.T) {
	s := readReleased(t, `"requeued": {"count": 1}, "revision": {"retries": 1}, "deferred": {}, "plan": {"notAfter": 5000}`, "{}")
	assert.Zero(t, s.Plan.NotAfter)
}

// An earlier release drops the members that it doesn't know.
func TestPromise13TermsOutlastAnEarlierRelease(t *testing.T) {
	s := readReleased(t, costs60+`, "deferred": {}, "plan": {"duration": 5000}`, "{}")
	s.Terms = Terms{
		Number: 2, Change: wire.Change{Memory: ivoa.Exactly(2)}, News: "it was changed", Duration: 5000, Begun: true,
		Price: eur(80)[0], MaxCost: eur(200),
	}
	s.Spent = Spent{Costs: eur(70), Requeues: 2, Enlarged: 1}
	for _, dropped := range [][]string{nil, {"terms", "spent"}} {
		var members map[string]any
		written, err := json.Marshal(s)
		require.NoError(t, errors.Join(err, json.Unmarshal(written, &members)))
		for _, name := range dropped {
			delete(members, name)
		}
		written, err = json.Marshal(members)
		back := new(Session)
		require.NoError(t, errors.Join(err, json.Unmarshal(written, back)))
		RestoreTerms(back, fmt.Appendf(nil, limit, 200.0))
		assert.Equal(t, s.Terms, back.Terms, dropped)
		assert.Equal(t, s.Spent, back.Spent, dropped)
	}
}

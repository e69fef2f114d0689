package booking

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/config"
	"starling/node/policy"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

func TestWhatAJobTakesOfAQuota(t *testing.T) {
	const hour = 60 * scheduling.Minute
	now := scheduling.InstantOf(time.Date(2026, time.March, 2, 12, 0, 0, 0, time.UTC))
	quota := config.Quota{For: "user", Cores: new(int64(100)), CoreHours: new(100.0), Period: 24 * time.Hour}
	rules, err := (&config.Config{Name: "a", Policy: config.Policy{Quotas: []config.Quota{quota}}}).CompilePolicy(nil)
	require.NoError(t, err)
	earlier := store.Ran{From: now.Add(-3 * hour), Until: now, CoreTime: 6 * hour}

	for name, c := range map[string]struct {
		edit             func(*store.Session)
		cores, coreHours float64
	}{
		"a first start":             {func(*store.Session) {}, 2, 2},
		"a retry":                   {func(s *store.Session) { s.Ran = earlier }, 2, 8},
		"a retry with fewer cores":  {func(s *store.Session) { s.Ran, s.Plan.Cores = earlier, 1 }, 1, 7},
		"a retry that is set aside": {func(s *store.Session) { s.Ran, s.Obstacle = earlier, &verdict.Obstacle{} }, 0, 6},
		"a retry with more":         {func(s *store.Session) { s.Ran, s.Deferred = earlier, &store.Deferred{} }, 0, 6},
	} {
		s := &store.Session{
			Owners: accounting.Owners{User: accounting.Party{ID: "alice"}},
			Plan:   store.Plan{Resources: scheduling.Resources{Cores: 2}, Start: now, End: now.Add(hour), Duration: hour},
		}
		c.edit(s)
		tally, used := policy.NewTally(rules), []float64(nil)
		tally.Put(identity.UUID{1}, bookingOf(s))
		for _, standing := range tally.Standings(partyOf(s), policy.Want{}, now) {
			used = append(used, standing.Used)
		}
		assert.Equal(t, []float64{c.cores, c.coreHours}, used, name)
	}
}

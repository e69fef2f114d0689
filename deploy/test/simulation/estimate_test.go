package simulation

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// freeCores is what a node says of all sites.
func (s *site) freeCores() (cores int64) {
	var list struct {
		Nodes []struct{ Free struct{ Cores int64 } }
	}
	require.NoError(s.f.t, s.get(operator, "/federation/nodes", &list))
	for _, n := range list.Nodes {
		cores += n.Free.Cores
	}
	return cores
}

func TestPromise10AskingThePriceHoldsNothing(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for _, line := range []string{"offers --cores 2 --for 8h", "offers --estimate --cores 2 --for 8h -- sim asked 1s"} {
			for _, u := range []user{alice, bob} {
				asked := f.a.try(u, "%s", line)
				require.Zero(t, asked.status, asked.err)
				assert.Regexp(t, `(?s)^\d+ estimates\n.* b +now +8h`, asked.out)
				assert.Contains(t, asked.err, "nothing is held")
			}
		}
		array := f.a.try(carol, "run --array 1-6 --cores 2 --for 1h -- sim busy 20s")
		assert.Zero(t, array.status, array.err)
		assert.Less(t, array.took, 35*time.Second, "all machines of all sites were free")
	})
}

// askAtBuiltIn has alice hold the site's only machine, and returns her offer set.
func (s *site) askAtBuiltIn() string {
	s.useOnly(builtIn)
	var set struct{ Meta struct{ UUID string } }
	require.NoError(s.f.t, json.Unmarshal([]byte(s.do(alice, "offers -o json --cores 2 --for 8h -- sim asked 1s")), &set))
	return set.Meta.UUID
}

func TestPromise10AJobBehindAnOfferIsToldWhenThatEnds(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.askAtBuiltIn()
		asked := time.Now()
		time.Sleep(10 * time.Second)
		assert.GreaterOrEqual(t, f.a.freeCores(), int64(machineCores), "an offer isn't a core in use")
		small := f.a.try(carol, "run --detach -- sim small 1s")
		assert.Contains(t, oneLine(small.err), "another user's open offer holds the resources at a until")
		f.a.awaitExplanation(carol, small.out, "open offer held the resources until")
		assert.Contains(t, f.a.do(carol, "queue"), "open offers")
		time.Sleep(f.a.config.Offers.HoldTime)
		assert.WithinDuration(t, asked.Add(f.a.config.Offers.HoldTime), f.awaitStart("small").began, 2*time.Second)
	})
}

func TestPromise10AnOpenOfferYieldsToAcceptedWork(t *testing.T) {
	for name, restarts := range map[string]bool{"running": false, "restarted": true} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				set, asked := f.a.askAtBuiltIn(), time.Now()
				f.a.submit(carol, "-- sim small 2m")
				if restarts {
					f.a.kill()
					f.a.start()
				}
				small := f.awaitStart("small")
				assert.WithinDuration(t, asked.Add(time.Minute), small.began, 2*time.Second)
				accepted := f.a.try(alice, "accept %s", set)
				require.Zero(t, accepted.status, accepted.err)
				assert.Contains(t, accepted.out, "starts "+small.began.Add(time.Hour).UTC().Format("15:04"))
				assert.WithinDuration(t, small.began.Add(2*time.Minute), f.awaitStart("asked").began, 2*time.Second)
			}, func(c *config.Config) { c.Offers.YieldAfter = time.Minute })
		})
	}
}

package scheduling

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPromise15AGapBehindThePlannedJobsGoesToWhoHasGotLessOfIt(t *testing.T) {
	v := newVirtual(t, Policy{}, 6)
	v.submit("carol", 1, Hour)
	queue := func(n int, owner string, cores int64) { // with no offer, so that they all meet in one cycle
		for range n {
			k := &task{owner: owner, Job: Job{
				ID: EntryID{byte(len(v.tasks))}, Stage: Queued, Pool: poolID(0), Account: v.site.Account(owner), Front: owner == "carol",
				Need: Resources{Cores: cores}, Duration: 30 * Minute, Class: strconv.FormatInt(cores, 10),
			}}
			v.tasks[k.ID] = k
			v.put(k)
		}
	}
	queue(planDepth, "carol", 6)
	queue(3, "alice", 2)
	queue(3, "bob", 1)
	v.settle(false)
	cores := map[string]int64{}
	for _, k := range v.live {
		cores[k.owner] += k.Need.Cores
	}
	assert.Equal(t, map[string]int64{"carol": 1, "alice": 2, "bob": 3}, cores)
}

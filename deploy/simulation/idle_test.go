package simulation

import (
	"net/http"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// workerCalls returns how often each of a node's workers has been called.
func (s *site) workerCalls(t *testing.T) map[string]int {
	text, err := s.api(s.token(operator)).Expect(t.Context(), http.StatusOK, http.MethodGet, "/metrics", nil)
	require.NoError(t, err)
	calls := map[string]int{}
	for _, m := range regexp.MustCompile(`starling_worker_calls_total\{.*worker="(.*?)".*\} (\d+)`).FindAllStringSubmatch(string(text), -1) {
		calls[m[1]], err = strconv.Atoi(m[2])
		require.NoError(t, err)
	}
	return calls
}

func TestTheReadersOfTheRecordSleepUntilItChanges(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		time.Sleep(30 * time.Second)
		before := f.b.workerCalls(t)
		f.a.await(alice, f.a.submit(alice, "--site a -- sim fit 5s"), "COMPLETED")
		time.Sleep(20 * time.Second)
		after := f.b.workerCalls(t)
		for _, name := range []string{"steps", "copies", "usage", "moves", "silence", "takeover", "retention"} {
			assert.Greater(t, after[name], before[name], name)
		}

		time.Sleep(2 * time.Minute)
		after["retention"] += 2 // for what expires
		after["silence"] += 2   // for availability
		assert.Equal(t, after, f.b.workerCalls(t))
	})
}

package simulation

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Nothing that one user does may take a node from the others.

// openStreams opens as many event streams of a job as the node allows, until the test ends.
func (s *site) openStreams(u user, id string) (opened int) {
	for ; ; opened++ {
		request, err := http.NewRequestWithContext(s.f.t.Context(), http.MethodGet, s.config.URL+"/sessions/"+id+"/events", nil)
		require.NoError(s.f.t, err)
		request.Header.Set("Authorization", "Bearer "+s.token(u))
		answer, err := s.api("").HTTP.Do(request)
		require.NoError(s.f.t, err)
		s.f.t.Cleanup(func() { answer.Body.Close() })
		if answer.StatusCode != http.StatusOK {
			require.Equal(s.f.t, http.StatusTooManyRequests, answer.StatusCode)
			return opened
		}
	}
}

func TestStreamsLeaveRoomOnTheLinkBetweenNodes(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		hers, his := f.a.submit(alice, "--site b -- sim long 30m"), f.a.submit(bob, "--site b -- sim long 30m")
		assert.Equal(t, 64, f.a.openStreams(alice, hers))
		assert.Equal(t, 8, f.a.openStreams(bob, his))
		assert.Contains(t, f.a.do(carol, "run --site b -- sim short 5s"), "short")

		for i := range 10 {
			f.a.openStreams(user{User: fmt.Sprint("staff", i), Roles: operator.Roles}, hers)
		}
		began := time.Now()
		for _, u := range []user{alice, carol} {
			f.a.do(u, "cp %s home@b:notes", f.file("notes", "M31"))
			assert.Equal(t, "M31", f.a.do(u, "cp home@b:notes -"))
		}
		f.a.do(alice, "logs %s", hers)
		f.a.do(alice, "cancel %s", hers)
		assert.Less(t, time.Since(began), 5*time.Second)
	})
}

func TestLargeJobsShortenAPageAndHideNoSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const jobs, padding = 12, 100_000
		for range jobs {
			f.b.submit(alice, "--site b -e A=%[1]s -e B=%[1]s -e C=%[1]s -- sim large 30m", strings.Repeat("x", padding))
		}
		var lengths []int
		for next := "/sessions?phase=ACCEPTED,WAITING,PREPARING,AVAILABLE,RUNNING"; next != ""; {
			var page struct {
				Sessions []struct {
					Executable struct{ Environment map[string]string }
				}
				Messages []any
				Next     string
			}
			require.NoError(t, f.a.get(alice, next, &page))
			require.Empty(t, page.Messages)
			assert.Len(t, page.Sessions[0].Executable.Environment["C"], padding)
			lengths, next = append(lengths, len(page.Sessions)), page.Next
		}
		assert.Equal(t, []int{8, 4}, lengths)

		table := f.a.do(operator, "sessions --all-users")
		assert.Equal(t, jobs, strings.Count(table, "alice"), "rows fit on one page")
		assert.Regexp(t, `alice +WAITING +1 +\d`, table)
		assert.Contains(t, f.a.try(alice, "run --name %s -- sim named 1s", strings.Repeat("x", 2001)).err, "at most 2000")
	})
}

func TestWaitingCostsNothing(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		here, there := f.a.submit(alice, "--site a -- sim first 3m"), f.b.occupy(3 * time.Minute)[0]
		waiting := []string{
			f.a.submit(alice, "--array 1-2 --after %s -- sim second 1s", here),
			f.a.submit(operator, "--array 1-2 --after %s -- sim second 1s", there),
			f.a.submit(operator, "--after %s -- sim second 1s", there),
			f.a.submit(alice, "--array 1-2 --site b -- sim queued 1s"),
		}
		time.Sleep(30 * time.Second)
		before := f.a.workerCalls(t)
		f.a.do(carol, "run --site c -- sim other 1m")
		assert.Subset(t, f.a.workerCalls(t), map[string]int{"arrays": before["arrays"], "dependencies": before["dependencies"]})

		f.a.await(operator, there, "COMPLETED")
		began := time.Now()
		for _, id := range waiting {
			f.a.await(operator, id, "COMPLETED")
		}
		assert.Less(t, time.Since(began), 30*time.Second)
	})
}

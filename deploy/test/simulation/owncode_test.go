package simulation

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
)

// failWithCode has the site's only executor fail a job of each user until all have ended, and counts the attempts.
func (s *site) failWithCode(code int, users ...user) (attempts int) {
	t := s.f.t
	for _, name := range []string{builtIn, worker} {
		s.do(operator, "drain --executor %s", name)
	}
	c := &despatch.Client{
		Base: s.config.URL, Token: s.token(user{User: "telescope", Roles: []identity.Role{identity.RoleExecutor}}),
		HTTP: &http.Client{Transport: &http.Transport{DialContext: s.f.laptop.DialContext, DisableKeepAlives: true}},
	}
	registered, err := c.Register(t.Context(), despatch.Registration{
		Name: "telescope", Kinds: []string{ivoa.KindProcess}, Capacity: despatch.Capacity(s.config.Capacity),
	})
	require.NoError(t, err)
	var ids []string
	for _, u := range users {
		ids = append(ids, s.do(u, "run --detach -- observe"))
	}
	s.f.eventually("the jobs' ends", func() bool {
		d, _, err := c.Despatch(t.Context(), registered.UUID, time.Second)
		if require.NoError(t, err); d != nil {
			attempts++
			require.NoError(t, c.Complete(t.Context(), d.HistoryRef, despatch.Completion{
				Fence: d.Fence, Key: fmt.Sprint(attempts), Time: time.Now(), Outcome: despatch.Failed,
				Failure: &despatch.Failure{Code: code, Message: "no guide star", Retry: true},
			}))
		}
		return !slices.ContainsFunc(ids, func(id string) bool { return s.phase(operator, id) != "FAILED" })
	})
	return attempts
}

// An executor of another make may have used 607 before the protocol gave that code a meaning.
func TestPromise13AnExecutorsOwnCode607CountsAsAnAttempt(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		assert.EqualValues(t, f.a.config.Sessions.Attempts, f.a.failWithCode(607, alice))
		f.assertNeverSick()
	})
}

func TestPromise13JobsThatOnlyOneExecutorCanRunEndAfterItsOwnFailures(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		users := []user{alice, bob, carol}
		assert.EqualValues(t, len(users)*f.a.config.Sessions.Attempts, f.a.failWithCode(660, users...))
	})
}

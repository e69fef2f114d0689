package simulation

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
)

// An executor of another make may have used 607 before the protocol gave that code a meaning.
func TestPromise13AnExecutorsOwnCode607CountsAsAnAttempt(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for _, name := range []string{builtIn, worker} {
			f.a.do(operator, "drain --executor %s", name)
		}
		c := &despatch.Client{
			Base: f.a.config.URL, Token: f.a.token(user{User: "telescope", Roles: []identity.Role{identity.RoleExecutor}}),
			HTTP: &http.Client{Transport: &http.Transport{DialContext: f.laptop.DialContext, DisableKeepAlives: true}},
		}
		registered, err := c.Register(t.Context(), despatch.Registration{
			Name: "telescope", Kinds: []string{ivoa.KindProcess}, Capacity: despatch.Capacity(f.a.config.Capacity),
		})
		require.NoError(t, err)
		id, attempts := f.a.do(alice, "run --detach -- observe"), 0
		f.eventually("the job's end", func() bool {
			d, _, err := c.Despatch(t.Context(), registered.UUID, time.Second)
			if require.NoError(t, err); d != nil {
				attempts++
				require.NoError(t, c.Complete(t.Context(), d.HistoryRef, despatch.Completion{
					Fence: d.Fence, Key: fmt.Sprint(attempts), Time: time.Now(), Outcome: despatch.Failed,
					Failure: &despatch.Failure{Code: 607, Message: "no guide star", Retry: true},
				}))
			}
			return f.a.phase(alice, id) == "FAILED"
		})
		assert.EqualValues(t, f.a.config.Sessions.Attempts, attempts)
		f.assertNeverSick()
	})
}

package skaha

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/executor/batch"
	"starling/node/executor/executortest"
	"starling/node/executor/skaha/skahatest"
)

// Sessions are their users' own. When a user's token has ended, the program goes on, and can
// still be cancelled.
func TestSessionsBelongToTheirUsers(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	p, s := platform(t, skahatest.Options{}, func(o *Options) {
		o.AsUsers, o.Now = true, func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	s.pace = 1
	of := func(user string, command ...string) *batch.Job {
		d := executortest.Despatch(user, containing(command...))
		d.Identification.User.ID = user
		d.Sequence[0].Run.Authorization = &despatch.Authorization{
			Scheme: despatch.SchemeBearer, Token: despatch.NewToken(identity.NewSecret("token of " + user)), Expires: time.Now().Add(time.Hour),
		}
		return jobOf(t, s, d)
	}
	ada, ben := of("ada", "sleep", "600"), of("ben", "sleep", "600")
	require.NoError(t, s.Submit(t.Context(), ada))
	require.NoError(t, s.Submit(t.Context(), ben))
	assert.Equal(t, map[string]string{ada.Name: "ada", ben.Name: "ben"}, p.Owners())
	running := func(job *batch.Job) bool {
		all, err := s.List(t.Context())
		return assert.NoError(t, err) && all[job.Name].Phase == batch.Running && !all[job.Name].Start.IsZero()
	}
	require.Eventually(t, func() bool { return running(ada) && running(ben) }, await, look)

	ahead.Store(int64(2 * time.Hour))
	assert.True(t, running(ada), "by what its session has written")
	refusal := new(batch.Refusal)
	require.ErrorAs(t, s.Submit(t.Context(), of("eve", "true")), &refusal)
	assert.True(t, refusal.Failure.Retry, "the next attempt has a new token")
	require.NoError(t, s.Cancel(t.Context(), ada.Name, 0))
	end := ended(t, s, ada)
	require.NotNil(t, end.Failure)
	assert.False(t, end.Failure.Failure.Retry, "it was not evicted")
	assert.True(t, running(ben))
}

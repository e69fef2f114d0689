package daemon_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth"
)

// testdata/jobs/make.sh says what each job is.
func TestPromise13StoredJobsOpenAndRun(t *testing.T) {
	for _, format := range []int{4, 5, 6, 7, 8} {
		name := fmt.Sprint("format", format)
		t.Run(name, func(t *testing.T) {
			u := unpack(t, "jobs/"+name)
			u.configure(`
capacity: {cores: 2, memory: 64, storage: 64}
tariff: {currency: EUR, models: [{name: time, cost: 'usage["total-time"]'}]}
auth:
  ownKey: true
  roles: [{role: user, user: "*"}]
`)
			u.restart()
			alice, bob := u.own(auth.Grant{User: "alice"}), u.own(auth.Grant{User: "bob"})
			assert.Equal(t, "notes", alice.get("/home/notes"))
			assert.Empty(t, bob.get("/home/notes"))
			assert.True(t, alice.hasUpload("notes"))
			assert.Equal(t, []string{"done"}, alice.names("/sessions?phase=COMPLETED"))
			assert.Equal(t, []string{"failed"}, alice.names("/sessions?phase=FAILED"))
			assert.Equal(t, []string{"blocker"}, bob.names("/sessions"))

			bob.do("cancel blocker")
			alice.do("release changed")
			alice.do("wait queued changed extended successor array")
			assert.Regexp(t, `memory +2 GiB`, alice.do("jobs changed"))
			said, completed := alice.try("wait enlarged")
			assert.False(t, completed, said)
			assert.Equal(t, 2, count(alice.names("/history"), "enlarged"), "the attempt before the upgrade counts towards its limit")
			if format >= 7 {
				said, completed = alice.try("wait values retried")
				assert.False(t, completed, said)
				assert.Contains(t, alice.do("jobs values"), "1 of 2 runs completed, 1 failed", "each run exits with its value")
				assert.Equal(t, 2, count(alice.names("/history"), "retried"))
			}

			var money struct {
				Budgets []struct{ Allocated, Held string }
			}
			require.NoError(t, json.Unmarshal([]byte(alice.get("/budgets?limited=true&consistency=strong")), &money))
			require.Len(t, money.Budgets, 1)
			assert.Equal(t, "10000", money.Budgets[0].Allocated)
			assert.Equal(t, "0", money.Budgets[0].Held)
		})
	}
}

func count(names []string, wanted string) (n int) {
	for _, name := range names {
		if name == wanted {
			n++
		}
	}
	return n
}

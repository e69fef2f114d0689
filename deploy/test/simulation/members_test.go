package simulation

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The issuer's ids of these students aren't their names.
var (
	benNg  = user{User: "7f3a", Proposal: "P-1"}
	benOke = user{User: "c41d", Proposal: "P-1"}
)

func simulateWithNames(t *testing.T, test func(*testing.T, *federation)) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.names = map[string]string{benNg.User: "Ben Ng", benOke.User: "Ben Oke"}
		test(t, f)
	}, withKeycloak, withManagers)
}

func TestALimitForANameThatNobodyHasRunUnderIsNotTakenForAMembers(t *testing.T) {
	simulateWithNames(t, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate %s --reason TAC", f.file("grants.csv", "proposal,core-hours,GPU-hours\nP-1,10,1"))
		early := f.b.try(pia, "limit ben 10%%")
		require.Zero(t, early.status, early.err)
		assert.Contains(t, early.out, "ben in P-1: the limit of 1 core-hours waits for a first job under this id")
		assert.Equal(t, "warning: nobody has run a job under the id ben. Ids look like yours, pia; `starling whoami` shows a member theirs", oneLine(early.err))

		f.c.await(benNg, f.c.submit(benNg, "--for 1m -- sim fit 1s"), "COMPLETED")
		f.settle()
		assert.Contains(t, f.b.do(pia, "limit ben 0.1 core-hours"), "Ben Ng (7f3a) in P-1 may use 0.1 core-hours")
		f.c.refusesWith(benNg, "can't pay", "run --detach --for 1h -- true")
		assert.Regexp(t, `member:P-1/ben 2026A core-hours hard 1 0 0 1 waits for a first job under this id`, oneLine(f.a.do(pia, "budgets")))
		assert.Contains(t, oneLine(f.b.try(pia, "limit ben none").err), "ben could be Ben Ng (7f3a), or the id ben, which has a limit; write user:7f3a or user:ben")
		assert.Contains(t, f.b.do(pia, "limit user:ben none"), "ben in P-1 has no limit")
		f.c.refusesWith(benNg, "can't pay", "run --detach --for 1h -- true")

		assert.Contains(t, f.b.do(pia, "limit c41d 0"), "waits for a first job")
		f.c.refusesWith(benOke, "can't pay", "run --detach -- true")
	})
}

func TestAManagerNamesAMemberInTheSameWayEverywhere(t *testing.T) {
	simulateWithNames(t, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate proposal:P-1 10 core-hours --reason TAC")
		ngs, okes := f.b.submit(benNg, "--site b --cores 2 -- sim loop 1h"), f.b.submit(benOke, "--site c -- sim fit 1h")
		f.b.await(benNg, ngs, "RUNNING")
		f.b.await(benOke, okes, "RUNNING")
		f.settle()
		for _, line := range []string{"limit ben 1", "jobs --proposal P-1 --user ben", "cancel --proposal P-1 --user ben"} {
			refused := f.a.try(pia, "%s", line)
			assert.Equal(t, 2, refused.status, line)
			assert.Contains(t, oneLine(refused.err), "ben could be Ben Ng (7f3a) or Ben Oke (c41d); give the id", line)
		}
		assert.Regexp(t, `HELD \S+ Ben Ng \(7f3a\) RUNNING b 2 1 GiB 0 \S+$`, oneLine(f.a.do(pia, "jobs --proposal P-1 --user NG")))

		f.a.refusesWith(pia, "nobody has run a job under the id nk", "cancel --proposal P-1 --user nk")
		assert.Equal(t, "cancelled 1 job", f.a.do(pia, "cancel --proposal P-1 --user ng"))
		assert.Equal(t, "cancelled 0 jobs", f.a.do(pia, "cancel --proposal P-1 --user ng"))
		assert.Equal(t, "RUNNING", f.b.phase(benOke, okes))
	})
}

func TestPromise8OnlyThoseWhoSeeAProposalsMembersLearnTheirNames(t *testing.T) {
	simulateWithNames(t, func(t *testing.T, f *federation) {
		f.a.await(benNg, f.a.submit(benNg, "-- sim fit 1s"), "COMPLETED")
		f.settle()
		for _, c := range []struct {
			asker      user
			text, want string
		}{
			{pia, "ng", `{"id": "7f3a", "name": "Ben Ng"}`},
			{operator, "ng", `{"id": "7f3a", "name": "Ben Ng"}`},
			{benNg, "ng", `{"id": "7f3a", "name": "Ben Ng"}`},
			{benOke, "ng", `{"id": "ng"}`},
			{benOke, "7f3a", `{"id": "7f3a"}`},
			{carol, "7f3a", `{"id": "7f3a"}`},
		} {
			var answer struct{ Member json.RawMessage }
			require.NoError(t, f.a.get(c.asker, "/budgets?owner=proposal:P-1&member="+c.text, &answer))
			assert.JSONEq(t, c.want, string(answer.Member), "%s asks for %s", c.asker.User, c.text)
		}
		for _, query := range []string{"member=ng", "owner=user:pia&member=ng", "owner=proposal:P-1&member=%20", "owner=proposal:P-1&member=user:"} {
			_, err := f.a.api(f.a.token(pia)).Expect(t.Context(), http.StatusBadRequest, http.MethodGet, "/budgets?"+query, nil)
			assert.NoError(t, err, query)
		}
	})
}

package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
)

func (f *federation) requireGrants(state string) {
	f.a.do(secretary, "grantors require %s", state)
	f.settle()
}

func TestPromise4WithRequiredGrantsAProposalWithoutOneRunsNothing(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		mistyped := f.file("grants.csv", "proposal,core-hours\nP-01,10\nP-2,10")
		assert.Regexp(t, `no job or enrolment has named P-01, P-2 yet; .* starling grantors require on`, oneLine(f.a.try(secretary, "allocate %s --reason TAC", mistyped).err))
		f.c.await(alice, f.c.submit(alice, "-- sim fit 1s"), "COMPLETED")

		f.requireGrants("on")
		assert.Contains(t, f.c.do(alice, "grantors"), "need a grant")
		for _, s := range f.sites {
			s.refusesWith(alice, "proposal:P-1 has no grant", "run --detach -- true")
			s.refusesWith(dora, "add --proposal and one of P-1, P-2", "run --detach -- true")
		}
		f.c.submit(dora, "--proposal P-2 -- sim fit 1s")
		f.c.submit(carol, "-- sim fit 1s") // she is in no proposal
		said := oneLine(f.a.try(secretary, "allocate %s --reason TAC", f.file("more.csv", "proposal,core-hours\nuser:dora,1\nP-1,1\nP-3,1")).err)
		assert.Contains(t, said, "has named user:dora, P-3 yet")
		assert.NotContains(t, said, "grantors require")
		f.c.submit(dora, "--for 1m -- sim fit 1s")
		f.c.submit(alice, "--for 1m -- sim fit 1s")

		f.requireGrants("off")
		f.c.submit(user{User: "eve", Proposal: "P-9"}, "-- sim fit 1s")
	}, withProposals)
}

func TestPromise17OneSiteCannotRequireGrants(t *testing.T) {
	simulateWithLog(t, releasedLog, 3, func(t *testing.T, f *federation) {
		f.a.refusesWith(operator, "new in this version", "grantors require on")
		f.a.do(operator, "nodes finalise")
		f.settle()
		f.a.refusesWith(alice, "only accountants and operators", "grantors require on")
		leader, faulty, _ := f.roles()
		vote := accounting.Approve{Motion: accounting.Motion{RequireGrants: new(true)}, Node: accounting.NodeName(faulty.name), By: "olga", Time: accounting.At(time.Now())}
		alone, forAnother := vote, vote
		alone.Alone, forAnother.Node = true, accounting.NodeName(leader.name)
		require.True(t, faulty.forge(leader, "forged", 1, vote, alone, forAnother))
		f.settle()
		assert.Contains(t, f.a.do(secretary, "approvals"), "starling grantors require on")
		f.c.submit(alice, "-- sim fit 1s")
	})
}

func TestPersonalJobsThatWereAcceptedBeforeGrantsWereRequiredRunAtOtherSites(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(dora, "--site a --for 10m -- sim first 5m")
		kinds := []string{"--after " + first, "--array 1-6%1"}
		var accepted []string
		for _, kind := range kinds {
			accepted = append(accepted, f.a.submit(dora, "--site b %s --for 2m -- sim fit 1m", kind))
		}
		f.requireGrants("on")
		for _, kind := range append(kinds, "") {
			f.a.refusesWith(dora, "add --proposal", "run --detach --site b %s -- true", kind)
		}
		for _, id := range accepted {
			f.a.await(dora, id, "COMPLETED")
		}
		f.a.refusesWith(dora, "add --proposal", "rerun --detach %s", accepted[1])
	}, withProposals)
}

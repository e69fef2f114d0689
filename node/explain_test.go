package node

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/accounting/costs"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/broker/explain"
	"starling/node/policy"
	"starling/node/problem"
	"starling/scheduling"
)

func (w *world) check(caller identity.Caller, whom wire.PolicySubject, req *ivoa.ExecutionRequest, at time.Time) *wire.PolicyCheck {
	w.t.Helper()
	check, err := w.Explain.CheckPolicy(context.Background(), caller, whom, req, nil, scheduling.Normal, at)
	require.NoError(w.t, err)
	return check
}

var noon = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

func TestACheckExplainsWhatAnAskWouldDecide(t *testing.T) {
	w := under(t, policy.Config{
		Rules: []policy.RuleConfig{
			rule("bobs", `user == "bob"`), {Name: "small", When: `true`, Then: policy.Limit, Cap: policy.Cap{Cores: most(int64(2))}},
			rule("far off", `offer.start > timestamp("2100-01-01T00:00:00Z")`),
		},
		Quotas: []policy.Quota{{For: policy.PerUser, Sessions: most(int64(1)), Cores: most(int64(1))}},
	})
	yes := w.check(alice, wire.PolicySubject{}, ranging(1, 8), noon)
	assert.Equal(t, ivoa.Yes, yes.Result)
	assert.Equal(t, []wire.PolicyStep{{Rule: "bobs", Then: "deny", Result: "no match"}, {Rule: "small", Then: "cap", Result: "match"}, {Rule: "far off", Then: "deny", Result: "no match"}}, yes.Rules)
	assert.Equal(t, []string{"cores: 2 instead of 8 (rule small)"}, yes.Messages)
	assert.Equal(t, int64(1), yes.Offer.Cores, "which the quota leaves")
	assert.Equal(t, noon, yes.Offer.Start)
	assert.InDelta(t, 0.6, yes.Offer.Price["monetary"], 1e-9)
	assert.Len(t, yes.Quotas, 2)
	assert.Empty(t, w.booking.OpenSets(w.tx), "nothing is held")

	late := w.check(alice, wire.PolicySubject{}, request(1), noon.AddDate(100, 0, 0))
	assert.Equal(t, ivoa.No, late.Result)
	assert.Equal(t, "far off", late.Rule)
	assert.Equal(t, "bobs", w.check(bob, wire.PolicySubject{}, request(1), noon).Rule)

	w.accepted(alice, request(1))
	full := w.check(alice, wire.PolicySubject{}, request(1), noon)
	assert.Equal(t, ivoa.No, full.Result)
	assert.Equal(t, "quota user *", full.Rule)
	assert.InDelta(t, 1.0, full.Quotas[0].Used, 0)

	bad := w.check(alice, wire.PolicySubject{}, request(1, func(r *ivoa.ExecutionRequest) { r.Executable = &ivoa.Process{} }), noon)
	assert.Equal(t, ivoa.No, bad.Result)
	assert.Contains(t, bad.Messages[0], "command is missing")
}

// An offer is as large as the rules let it be.
func TestACheckOfARangeIsOfWhatIsAllowed(t *testing.T) {
	w := under(t, policy.Config{Rules: []policy.RuleConfig{rule("large", `offer.cores > 2`)}})
	check := w.check(alice, wire.PolicySubject{}, ranging(1, 8), noon)
	assert.Equal(t, ivoa.Yes, check.Result)
	assert.Equal(t, int64(1), check.Offer.Cores)
	assert.Equal(t, ivoa.No, w.check(alice, wire.PolicySubject{}, ranging(3, 8), noon).Result)
}

// Promise 8: what the policy makes of somebody, and what she has used, is for her to
// see, and for those who see all.
func TestPromise8WhoMayCheckForWhom(t *testing.T) {
	w := under(t, policy.Config{
		Rules:  []policy.RuleConfig{rule("outsiders", `!("ska" in groups) || issuer != "https://iam.example.org/"`)},
		Quotas: []policy.Quota{{For: policy.PerUser, Sessions: most(int64(5))}},
	})
	for _, whom := range []wire.PolicySubject{{User: "bob"}, {Groups: []string{"ska"}}, {User: "alice", Proposal: "P-7"}, {Issuer: "https://iam.example.org/"}} {
		_, err := w.Explain.CheckPolicy(context.Background(), alice, whom, request(1), nil, scheduling.Normal, noon)
		var p *problem.Problem
		require.ErrorAs(t, err, &p, "%v", whom)
		assert.Equal(t, problem.CodeForbidden, p.Code)
	}
	_, err := w.Explain.CheckPolicy(context.Background(), identity.Caller{}, wire.PolicySubject{}, request(1), nil, scheduling.Normal, noon)
	require.Error(t, err)
	assert.Equal(t, "alice", w.check(alice, wire.PolicySubject{User: "alice"}, request(1), noon).As.User)
	assert.Equal(t, ivoa.No, w.check(operator, wire.PolicySubject{User: "bob"}, request(1), noon).Result)
	carol := w.check(auditor, wire.PolicySubject{User: "carol", Groups: []string{"ska"}, Issuer: "https://iam.example.org/", Proposal: "P-7"}, request(1), noon)
	assert.Equal(t, ivoa.Yes, carol.Result)
	assert.Equal(t, wire.PolicySubject{User: "carol", Groups: []string{"ska"}, Issuer: "https://iam.example.org/", Proposal: "P-7"}, carol.As)
}

// Without a node nobody knows what is used; all else is the same.
func TestAPolicyCanBeTriedBeforeANodeHasIt(t *testing.T) {
	w := under(t, policy.Config{Rules: []policy.RuleConfig{rule("dear", `offer.price["monetary"] > 1.0`)}, Quotas: []policy.Quota{{For: policy.Everybody, Sessions: most(int64(5))}}})
	w.accepted(alice, request(1))
	e := explain.Explainer{Name: w.options.Name, Policy: w.options.Policy, Costs: w.options.Costs, Offers: w.options.Offers}
	check, err := e.Explain(alice, request(2), nil, scheduling.Normal, noon)
	require.NoError(t, err)
	assert.Equal(t, "dear", check.Rule)
	assert.True(t, check.Offline)
	assert.Zero(t, check.Quotas[0].Used)
}

func TestACheckHasTheDiscountOfTheProposalsProgramme(t *testing.T) {
	surveys := accounting.Owner{Kind: accounting.KindProgramme, ID: "surveys"}
	w := newWorld(t, priced(t, costs.Config{
		Models:    []costs.ModelConfig{{Name: "flat", Cost: "8.0"}},
		Discounts: []costs.DiscountConfig{{Name: "surveys", Owner: surveys, Percent: "25"}},
	}))
	_, err := w.Record.Enrol(t.Context(), accountant, accounting.EnrolOwner{Owner: accounting.Proposal("P-7"), Parent: surveys})
	require.NoError(t, err)
	member := alice
	member.Proposal = "P-7"
	assert.InDelta(t, 6, w.check(member, wire.PolicySubject{}, request(1), noon).Offer.Price["monetary"], 0)
}

package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/record"
)

func TestWhatIsLeftIsSaidWithWhatToDo(t *testing.T) {
	now := accounting.At(time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC))
	euros := func(n accounting.Amount) accounting.Total { return accounting.TotalOf(n * 1_000_000) }
	budget := func(owner accounting.OwnerID, limit accounting.Limit, charged, held, entrusted accounting.Amount) accounting.Budget {
		return accounting.Budget{
			BudgetID: accounting.BudgetID{Owner: accounting.Proposal(owner), Period: "2026B", Resource: accounting.Monetary, Unit: "EUR"},
			Limit:    limit, End: now + 1, Allocated: euros(50), Charged: euros(charged), Held: euros(held), Entrusted: euros(entrusted),
		}
	}
	fresh, ended := budget("P", accounting.Hard, 0, 0, 0), budget("P", accounting.Hard, 49, 0, 0)
	ended.End = now
	for want, budgets := range map[string][]accounting.Budget{
		`^No allocation was found`: {budget("P", accounting.Unlimited, 9, 0, 0)},
		`^proposal:P has 41 EUR left of 50 EUR for 2026B.* hold another 2 EUR.* set aside another 6 EUR`: {budget("P", accounting.Hard, 1, 2, 6)},
		`has 0 EUR left.* are refused; ask`:                   {budget("P", accounting.Hard, 50, 0, 0)},
		`has 0 EUR left.* may be refused; wait`:               {budget("P", accounting.Hard, 40, 10, 0)},
		`has -2 EUR left.* jobs still run`:                    {budget("P", accounting.Soft, 52, 0, 0)},
		`has 1 EUR left.* ended on 2026-12-01`:                {ended},
		`^proposal:P has 50 EUR left of 50 EUR for 2026B. If`: {ended, fresh},
		`^proposal:Q has 5 EUR left.* 4 allocations in all`:   {fresh, fresh, fresh, budget("Q", accounting.Hard, 45, 0, 0)},
	} {
		answer, err := record.WhatIsLeft(budgets, false, now)
		require.NoError(t, err)
		assert.Regexp(t, want, answer)
	}
}

func TestAStatementNamesAWaitingJobOnlyForItsOwner(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		owner, colleague := alice, bob
		owner.Proposal, owner.Proposals, colleague.Proposals = "P-7", []string{"P-7"}, []string{"P-7"}
		w.submitted(owner, request(1))
		filter := accounting.StatementFilter{Owner: accounting.Proposal("P-7"), Parents: true}
		hers, err := w.Record.Statement(t.Context(), owner, nil, filter, "", 0)
		require.NoError(t, err)
		require.Len(t, hers.Sessions, 1)
		assert.NotEmpty(t, hers.Sessions[0].Name)
		for _, other := range []identity.Caller{colleague, auditor} {
			his, err := w.Record.Statement(t.Context(), other, nil, filter, "", 0)
			require.NoError(t, err)
			assert.Empty(t, his.Sessions[0].Name, other.User)
		}
	})
}

func TestPromise8AStatementNamesAnEndedJobToColleaguesOnlyIfItIsShared(t *testing.T) {
	for isShared, forColleague := range map[bool]string{false: "", true: "target"} {
		inTime(t, func(t *testing.T) {
			w := newWorld(t)
			owner, colleague := alice, bob
			owner.Proposal, owner.Proposals, colleague.Proposals = "P-7", []string{"P-7"}, []string{"P-7"}
			req := request(1)
			req.Executable.Base().NeedMeta().Name = "target"
			w.submittedWith(owner, req, offers.Asking{Options: submit.Options{Shared: isShared}})
			w.completeNext()
			var names []string
			for _, reader := range []identity.Caller{owner, auditor, colleague} {
				s, err := w.Record.Statement(t.Context(), reader, nil, accounting.StatementFilter{Owner: accounting.Proposal("P-7")}, "", 0)
				require.NoError(t, err)
				require.Len(t, s.Sessions, 1)
				names = append(names, s.Sessions[0].Name)
			}
			assert.Equal(t, []string{"target", "target", forColleague}, names)
		})
	}
}

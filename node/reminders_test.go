package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/federation/identity"
	"starling/federation/mail"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

func TestMembersAndManagersAreMailedEachWarningOnce(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Relay = new(mail.Relay) })
		var mails []string
		w.Record.Notify = func(_ *engine.Tx, n *store.Notification) { mails = append(mails, n.To+": "+n.Reason) }
		remind := func() (sent []string) {
			require.NoError(t, w.Record.Remind(t.Context()))
			sent, mails = mails, nil
			return sent
		}
		accountant := identity.Caller{User: "oscar", Roles: []identity.Role{identity.RoleAccountant}}
		grant := func(total accounting.Amount, lasts time.Duration) {
			_, err := w.Record.Allocate(t.Context(), accountant, accounting.Allocate{
				Owner: accounting.Proposal("P-7"), Period: accounting.PeriodAt(time.Now()), Start: 1, End: accounting.At(time.Now().Add(lasts)), Limit: accounting.Soft,
				Amount: accounting.Quantity{Name: accounting.Monetary, Unit: "EUR", Amount: total}, Total: true, Reason: "a test",
			}, "")
			require.NoError(t, err)
		}
		const month = 30 * 24 * time.Hour
		member, manager, erased, unverified := alice, bob, alice, alice
		member.Proposal, manager.Managed = "P-7", []string{"P-7"}
		erased.User, erased.Proposal = "erased", "P-7"
		unverified.User, unverified.Proposal = "unverified", "P-7"
		for _, c := range []identity.Caller{member, manager, erased, unverified} {
			c.Subject.Email = identity.Email{Address: c.User + "@example.org", Verified: map[bool]string{true: "true", false: "false"}[c.User != "unverified"]}
			w.Record.NoteContact(c)
		}
		require.NoError(t, w.options.Store.Submit(func(tx *store.Tx) error { return tx.EraseKeys("erased") }, nil).Wait())
		w.submitted(member, request(1))
		w.completeNext()
		budgets, _, err := w.Record.Budgets(t.Context(), member, nil, accounting.BudgetFilter{Resource: accounting.Monetary}, "", 0)
		require.NoError(t, err)
		used := budgets[0].Charged.Amount()
		require.Positive(t, used)

		grant(2*used, month)
		assert.Empty(t, remind())
		for _, step := range []struct {
			total accounting.Amount
			lasts time.Duration
			told  string
		}{{used * 5 / 4, month, `\(80 %\)`}, {used, month, `\(100 %\)`}, {used, month / 3, "^[^%]* ends on "}} {
			grant(step.total, step.lasts)
			sent := remind()
			require.Len(t, sent, 2, step.told)
			assert.Regexp(t, "^alice@example.org: ", sent[0])
			assert.Regexp(t, step.told, sent[1])
			assert.Empty(t, remind())
		}
	})
}

package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/node/engine"
)

// What a node has left that is taken out of the federation is closed by another, and can
// be spent by others; what it says later of how its work has ended is taken all the same.
func TestWhatANodeHasLeftIsClosedForIt(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.allocate(allocated(t, accounting.User("alice"), accounting.Hard, "4.8"))
		awaitComparison()
		const gone = accounting.NodeName("gone")
		owners := accounting.Owners{User: accounting.Party{ID: "alice"}}
		session, ref := accounting.SessionID(w.site.Mint.New(w.site.Now()).String()), accounting.Ref(w.site.Mint.New(w.site.Now()).String())
		euro := accounting.Quantity{Name: accounting.Monetary, Amount: 600_000, Unit: "EUR"}
		budget := w.budget(accounting.User("alice"))
		now := accounting.Instant(w.site.Now())
		w.tell(
			accounting.PlaceHold{Hold: accounting.HoldID(session), Session: session, Node: gone, Owners: owners, Period: "test", Time: now, Estimate: []accounting.Quantity{euro}},
			accounting.OpenAttempt{Ref: ref, Session: session, Attempt: 1, Node: gone, ExecutorName: "process", Owners: owners, Period: "test", Time: now},
			accounting.GrantAllowance{Node: gone, Owner: budget.Owner, Period: "test", Number: 1, Least: euro, Most: euro, Time: now},
		)
		own := w.accepted(alice, request(1))
		w.takeWork()
		before := w.budget(accounting.User("alice"))

		w.CloseFor("gone")
		time.Sleep(time.Second)
		synctest.Wait()
		after := w.budget(accounting.User("alice"))
		assert.Equal(t, "0.6", euros(difference(t, before.Held, after.Held)))
		assert.Equal(t, "0.6", euros(difference(t, before.Entrusted, after.Entrusted)))
		assert.Equal(t, accounting.Stalled, w.entry(ref).Phase)
		assert.Equal(t, accounting.Despatched, w.tried(own)[0].Phase, "which is this node's own")

		w.tell(accounting.CompleteAttempt{Ref: ref, Key: "done", Time: now, Recorded: now, Outcome: accounting.Completed, Charges: []accounting.Quantity{euro}, Hold: accounting.HoldID(session)})
		assert.Equal(t, accounting.Completed, w.entry(ref).Phase)
		assert.Equal(t, "0.6", euros(w.budget(accounting.User("alice")).Charged))
		w.audit()
	})
}

// A node that leaves takes nothing with it that others could spend.
func TestANodeThatLeavesGivesBackItsAllowances(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.allocate(allocated(t, accounting.User("alice"), accounting.Hard, "9.6"))
		awaitComparison()
		w.accepted(alice, request(1))
		require.NotEqual(t, "0", euros(w.budget(accounting.User("alice")).Entrusted))
		require.NoError(t, w.PrepareToLeave())
		assert.Equal(t, "0", euros(w.budget(accounting.User("alice")).Entrusted))
		assert.Equal(t, "0.6", euros(w.budget(accounting.User("alice")).Held))
		// Should it stay after all, it asks again.
		s, err := w.update(alice, w.offer(alice, request(1)), ivoa.SessionAccepted)
		require.NoError(t, err)
		assert.Equal(t, ivoa.SessionAccepted, s.Phase)
		w.audit()
	})
}

// tell puts commands on record.
func (w *world) tell(commands ...accounting.Command) {
	w.t.Helper()
	ticket := w.site.Engine.Decide(func(tx *engine.Tx) { tx.Record(commands...) })
	require.NoError(w.t, ticket.Wait())
	require.NoError(w.t, w.log.Barrier(w.t.Context()))
}

func (w *world) entry(ref accounting.Ref) (e accounting.HistoryEntry) {
	w.t.Helper()
	require.NoError(w.t, w.Record.Look(w.t.Context(), nil, func(view accounting.View) (err error) {
		e, err = ledger.History(view, accounting.Everyone(), ref)
		return err
	}))
	return e
}

func difference(t *testing.T, a, b accounting.Total) accounting.Total {
	t.Helper()
	d, err := a.Minus(b)
	require.NoError(t, err)
	return d
}

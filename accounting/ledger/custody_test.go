package ledger_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "starling/accounting"
	"starling/accounting/ledger"
)

func keep(n int, node NodeName, epoch int) KeepSession {
	c := KeepSession{Time: noon, Custody: Custody{
		Session: session(n), Node: node, Epoch: epoch, Owners: ownersOf("u", ""), Hold: hold(n), Keepers: []NodeName{node, "c"}, State: []byte(`{}`),
	}}
	if epoch == 0 {
		c.Origin = []byte(`{"request":{}}`)
	}
	return c
}

func move(n int, to NodeName, epoch int) MoveSession {
	return MoveSession{Session: session(n), Epoch: epoch, To: to, Reason: "a is lost", Time: noon + 100}
}

func raw(n int) [16]byte {
	id, _ := UUIDBytes(string(session(n)))
	return id
}

func (l *books) custody(n int) *Custody {
	c, err := ledger.FindCustody(l.tx, raw(n))
	require.NoError(l.t, err)
	return c
}

func running(t *testing.T) *books {
	l := newLedger(t)
	for _, c := range []Command{place(t, 1, "u", "2"), keep(1, "a", 0), open(1, "u")} {
		l.apply(c)
	}
	return l
}

func TestCustodyCommandsSurviveTheirEncoding(t *testing.T) {
	for _, c := range []Command{
		keep(1, "a", 0), move(1, "b", 0), CloseSession{Session: session(1), Phase: "FAILED", Reason: "lost", Time: noon},
		NoteSession{Session: session(1), Epoch: 1, Note: "no site"}, EndSession{Session: session(1), Node: "b", Epoch: 1, Phase: "COMPLETED"},
		ClearNotice{Session: session(1), Node: "a", Epoch: 1},
	} {
		data, err := Encode(c)
		require.NoError(t, err)
		assert.Equal(t, 5, VersionOf(data), "released nodes must never be sent a %s", TypeOf(c))
		again, err := Decode(data)
		require.NoError(t, err)
		assert.Equal(t, c, again)
	}
}

func TestNothingIsKeptOfASessionThatEndedAtItsFirstNode(t *testing.T) {
	l := newLedger(t)
	l.apply(FinaliseUpgrade{Node: "a", Time: noon}) // begins the usage totals
	before := l.dump()
	l.apply(keep(1, "a", 0))
	assert.Equal(t, [][16]byte{raw(1)}, ledger.KeptBy(l.tx, "c", ledger.Page{Limit: 9}))
	l.apply(EndSession{Session: session(1), Node: "a", Phase: "COMPLETED"})
	assert.Equal(t, before, l.dump())
}

func TestACompletionAfterAMoveIsSupersededAndNotCharged(t *testing.T) {
	l := running(t)
	l.apply(move(1, "b", 0))
	assert.Equal(t, Decimal("0"), l.balance(User("u"), Monetary, Held))
	done := complete(t, 1, "1.5")
	done.Hold = hold(1)
	l.apply(done)
	h := l.history(ref(1))
	assert.True(t, h.Superseded)
	assert.Equal(t, Abandoned, h.Phase)
	assert.Empty(t, l.balance(User("u"), Monetary, Charged))
	assert.True(t, l.apply(EndSession{Session: session(1), Node: "a", Phase: "COMPLETED"}).Late)
	assert.Equal(t, NodeName("b"), l.custody(1).To)
	l.audit()
}

func TestASessionThatWasChargedDoesNotMove(t *testing.T) {
	l := running(t)
	done := complete(t, 1, "1.5")
	done.Hold = hold(1)
	l.apply(done)
	assert.True(t, l.apply(move(1, "b", 0)).Late)
	assert.Equal(t, Completed, l.history(ref(1)).Phase)
}

func TestOfTwoNodesThatTakeASessionOverTheFirstGetsIt(t *testing.T) {
	l := running(t)
	l.apply(move(1, "b", 0))
	for _, late := range []Command{move(1, "c", 0), keep(1, "c", 1), keep(1, "a", 0)} {
		before := l.dump()
		assert.True(t, l.apply(late).Late)
		assert.Equal(t, before, l.dump())
	}
	for _, node := range []NodeName{"a", "b"} {
		assert.Equal(t, []ledger.Notice{{Session: raw(1), Epoch: 1}}, ledger.Notices(l.tx, node, ledger.Page{Limit: 9}))
	}
	l.apply(keep(1, "b", 1))
	assert.Equal(t, []NodeName{"b"}, ledger.Custodians(l.tx))
}

func TestAnArrayHasOneRunOfEachName(t *testing.T) {
	l := newLedger(t)
	array := keep(1, "a", 0)
	array.Array, array.Hold = true, ""
	l.apply(array)
	for n, user := range map[int]OwnerID{2: "u", 3: "stranger"} {
		run := keep(n, "a", 0)
		run.RunOf, run.Run, run.Owners = session(1), "7", ownersOf(user, "")
		l.apply(run)
	}
	twin := keep(4, "b", 0)
	twin.RunOf, twin.Run = session(1), "7"
	l.apply(twin)
	assert.Empty(t, l.custody(2).Closed)
	assert.Equal(t, "CANCELLED", l.custody(4).Closed)

	l.apply(CloseSession{Session: session(1), Phase: "CANCELLED", Reason: "cancelled by u", Time: noon})
	assert.Equal(t, "CANCELLED", l.custody(2).Closed)
	assert.Empty(t, l.custody(3).Closed, "another user's session is no run of it")
}

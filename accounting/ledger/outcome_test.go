package ledger_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "starling/accounting"
	"starling/accounting/ledger"
)

// keepPart describes session 1 as an array, and any other as its run 7.
func keepPart(n int) KeepSession {
	c := keep(n, "a", 0)
	if c.Period, c.Array, c.Origin = "2026B", n == 1, nil; n != 1 {
		c.RunOf, c.Run = session(1), "7"
	}
	return c
}

func completeSession(n int) EndSession {
	return EndSession{Session: session(n), Node: "a", Phase: "COMPLETED", Time: noon}
}

func (l *books) outcomeOf(n int) *Outcome {
	o, err := ledger.FindOutcome(l.tx, raw(n))
	require.NoError(l.t, err)
	return o
}

func (l *books) runsOf(n int) map[string]ArrayRun {
	runs, err := ledger.Runs(l.tx, session(n))
	require.NoError(l.t, err)
	return runs
}

func TestNoOutcomeIsKeptWhileOlderProgramsApplyTheLog(t *testing.T) {
	l := newLedger(t)
	l.apply(FinaliseUpgrade{Node: "a", Time: noon})
	before := l.dump()
	for _, c := range []Command{keepPart(2), keepPart(1), keepPart(3), completeSession(2), completeSession(3), completeSession(1)} {
		data, err := Encode(c)
		require.NoError(t, err)
		data = Within(data, 5)
		require.Equal(t, 5, VersionOf(data))
		c, err = Decode(data)
		require.NoError(t, err)
		l.apply(c)
	}
	assert.Equal(t, before, l.dump())
}

func TestTheFirstRunOfANameCountsWheneverItsArrayIsRecorded(t *testing.T) {
	for _, order := range [][]Command{
		{keepPart(2), completeSession(2), keepPart(1), keepPart(3)},
		{keepPart(2), keepPart(3), keepPart(1), completeSession(2)},
		{keepPart(1), keepPart(2), completeSession(2), completeSession(1), keepPart(3)},
		{keepPart(1), completeSession(1), keepPart(2), completeSession(2), keepPart(3)},
	} {
		l := newLedger(t)
		for _, c := range order {
			l.apply(c)
		}
		assert.Equal(t, map[string]ArrayRun{"7": {Session: session(2), Phase: "COMPLETED"}}, l.runsOf(1))
		assert.Equal(t, "CANCELLED", l.outcomeOf(3).Phase)
	}
}

func TestAnEarlyRunOfAnotherUserDoesNotCount(t *testing.T) {
	l, run := newLedger(t), keepPart(2)
	run.Owners = ownersOf("mallory", "")
	l.apply(run)
	l.apply(keepPart(1))
	assert.Empty(t, l.runsOf(1))
}

func TestOnlyItsNodeChangesAnOutcomeAndNeverItsPhase(t *testing.T) {
	l := newLedger(t)
	for _, c := range []Command{
		keepPart(1), completeSession(1), keepPart(1),
		EndSession{Session: session(1), Node: "a", Phase: "FAILED", State: []byte(`{"by":"a"}`)},
		EndSession{Session: session(1), Node: "b", Phase: "FAILED", State: []byte(`{"by":"b"}`)},
		ExpireOutcomes{Node: "b", Sessions: []SessionID{session(1)}},
	} {
		l.apply(c)
	}
	assert.Nil(t, l.custody(1))
	assert.Equal(t, "COMPLETED", l.outcomeOf(1).Phase)
	assert.JSONEq(t, `{"by":"a"}`, string(l.outcomeOf(1).State))
}

func TestOutcomesAreDeletedWithAllTheirRows(t *testing.T) {
	for name, remove := range map[string]func(*books){
		"retention": func(l *books) { l.apply(ExpireOutcomes{Node: "a", Sessions: []SessionID{session(1), session(2)}}) },
		"closing":   func(l *books) { l.apply(begin("a")); l.apply(sign("a")); l.advanceToTheEnd() },
		"erasure":   func(l *books) { l.apply(erasure("a", "u")); l.apply(erasure("b", "u")) },
	} {
		t.Run(name, func(t *testing.T) {
			l, other := newLedger(t), keep(3, "a", 0)
			other.Owners, other.Period = ownersOf("bob", ""), "2027A"
			for _, c := range []Command{keepPart(1), keepPart(2), other, open(2, "u"), complete(t, 2, "1"), completeSession(2), completeSession(1), completeSession(3)} {
				l.apply(c)
			}
			remove(l)
			assert.Nil(t, l.outcomeOf(1))
			assert.Empty(t, l.runsOf(1))
			assert.Equal(t, [][16]byte{raw(3)}, ledger.EndedAt(l.tx, "a", ledger.Page{Limit: 9}))
		})
	}
}

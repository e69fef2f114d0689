package ledger_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "starling/accounting"
	"starling/accounting/ledger"
)

func TestARequestLeavesTheRecordWithItsFirstTakerOrItsOutcome(t *testing.T) {
	l := newLedger(t)
	for n := 1; n <= 3; n++ {
		l.apply(keep(n, "a", 0))
	}
	for n := 1; n <= 2; n++ {
		l.apply(EndSession{Session: session(n), Node: "a", Phase: "COMPLETED", Time: noon + 1})
	}
	require.Equal(t, [][16]byte{raw(1), raw(2)}, ledger.UntakenRequests(l.tx, ledger.Page{}))

	l.apply(TakeRequests{Node: "b", Sessions: []SessionID{session(1), session(3)}})
	l.apply(TakeRequests{Node: "c", Sessions: []SessionID{session(1)}})
	l.apply(ExpireOutcomes{Node: "a", Sessions: []SessionID{session(2)}})

	outcome, err := ledger.FindOutcome(l.tx, raw(1))
	require.NoError(t, err)
	assert.EqualValues(t, "b", outcome.RequestAt)
	assert.Empty(t, ledger.UntakenRequests(l.tx, ledger.Page{}))
	assert.Nil(t, ledger.FindOrigin(l.tx, raw(1)))
	assert.Nil(t, ledger.FindOrigin(l.tx, raw(2)))
	assert.NotNil(t, ledger.FindOrigin(l.tx, raw(3)), "a live session needs its request to move")
}

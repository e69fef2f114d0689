package ledger_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "starling/accounting"
	"starling/accounting/ledger"
)

var threeSites = []NodeName{"a", "b", "c"}

// send applies a command as it comes from a node of a federation.
func (l *books) send(sender NodeName, members []NodeName, c Command) error {
	return l.sendAt(Version, sender, members, c)
}

func (l *books) sendAt(version int, sender NodeName, members []NodeName, c Command) error {
	data, err := Encode(c)
	require.NoError(l.t, err)
	batch := ledger.NewBatch(l.tx)
	batch.From(ledger.Origin{Sender: sender, Version: version, Members: func() ([]NodeName, error) { return members, nil }})
	if _, err := batch.ApplyEncoded(data); err != nil {
		return err
	}
	return batch.Flush()
}

func approval(site NodeName, m Motion) Approve {
	return Approve{Motion: m, Node: site, By: "olga", Time: noon}
}

func (l *books) pass(m Motion) {
	for _, site := range threeSites[:2] {
		require.NoError(l.t, l.send(site, threeSites, approval(site, m)))
	}
}

func (l *books) inEffect(m Motion) bool {
	is, err := ledger.InEffect(l.tx, m)
	require.NoError(l.t, err)
	return is
}

var programme = Owner{Kind: KindProgramme, ID: "surveys"}

// siteA has a disputed attempt (1), a running one with its hold (2), and has granted to alice and to a programme.
func siteA(t *testing.T) *books {
	l := newLedger(t)
	for _, c := range []Command{
		allocate(t, 1, User("alice"), Hard, "100"), allocate(t, 2, programme, Hard, "100"), grant(t, 1, User("alice"), "1", "1"),
		EnrolOwner{Owner: Proposal("P-7"), Parent: programme, By: "olga", Time: noon},
		open(1, "alice"), complete(t, 1, "4"), OpenDispute{Ref: ref(1), Remark: Remark{Reason: "it hung", By: "alice", Time: noon}},
		place(t, 2, "alice", "5"), open(2, "alice"),
	} {
		require.NoError(t, l.send("a", threeSites, c))
	}
	return l
}

// Promise 17: whatever a faulty node sends about another's affairs, the state stays as it is.
func TestPromise17TheLedgerRefusesCommandsAboutAnotherSite(t *testing.T) {
	for _, tt := range []struct {
		command      Command
		afterRemoval bool // others may give it once a has left, in a log of version 5
	}{
		{open(3, "alice"), false},
		{updates(2, Update{Type: LogWritten, Text: "x"}), false},
		{complete(t, 2, "1000"), false},
		{StallAttempt{Ref: ref(2), Time: noon}, true},
		{AddNote{Ref: ref(2), Key: "k", Time: noon, Text: "x"}, true},
		{place(t, 3, "alice", "5"), false},
		{VoidHold{Hold: hold(2), Time: noon}, true},
		{grant(t, 2, User("alice"), "1", "1"), false},
		{ReturnAllowance{Node: "a", Owner: User("alice"), Period: "2026B", Number: 2, Credited: euros(t, "1")[0], Time: noon}, true},
		{allocate(t, 3, User("bob"), Hard, "1"), false},
		{correct(t, 3, 1, "1", "200"), true},
		{credit(t, 3, 1, EntryRefund, "4"), true},
		{AnswerDispute{Ref: ref(1), Remark: Remark{Reason: "no", By: "olga", Time: noon}}, true},
		{EnrolOwner{Owner: Proposal("P-7"), By: "olga", Time: noon}, true},
		{EnrolOwner{Owner: Proposal("P-8"), Parent: programme, By: "olga", Time: noon}, true},
		{RecordTariff{Node: "a", Hash: "t1", Source: []byte("{}")}, false},
		{approval("a", Motion{Grantors: &Grantors{Sites: []NodeName{"b"}}}), false},
		{RecordAudit{Records: []AuditRecord{{ID: AuditID(uuid(5, 1)), Time: noon, Node: "a", User: "u", Action: "x", Object: "y", Decision: Allowed, Rule: "r"}}}, false},
		{KeepSession{Custody: Custody{Session: session(2), Node: "a", Owners: ownersOf("alice", ""), State: []byte("{}")}, Time: noon}, false},
		{EndSession{Session: session(2), Node: "a", Phase: "FAILED"}, false},
		{ClearNotice{Session: session(2), Node: "a"}, false},
		{TakeRequests{Sessions: []SessionID{session(2)}, Node: "a"}, false},
	} {
		t.Run(TypeOf(tt.command), func(t *testing.T) {
			l := siteA(t)
			before := l.dump()
			for _, other := range threeSites[1:] {
				require.ErrorIs(t, l.send(other, threeSites, tt.command), ErrForbidden)
			}
			require.Equal(t, before, l.dump())
			require.NoError(t, l.send("a", threeSites, tt.command))
			l.audit()
			assert.Equal(t, tt.afterRemoval, siteA(t).sendAt(5, "b", threeSites[1:], tt.command) == nil, "once a has left")
		})
	}
}

func TestPromise17ACompletionReleasesNoHoldOfAnotherSite(t *testing.T) {
	l := siteA(t)
	own, end := open(3, "alice"), complete(t, 3, "1")
	own.Node, own.Session, end.Hold = "b", session(2), hold(2)
	require.NoError(t, l.send("b", threeSites, own))
	require.ErrorIs(t, l.send("b", threeSites, end), ErrForbidden)
}

func TestPromise17ASessionMovesNoProposalOutOfItsProgramme(t *testing.T) {
	l := siteA(t)
	own := open(3, "alice")
	own.Node, own.Owners = "b", ownersOf("alice", "P-7")
	require.NoError(t, l.send("b", threeSites, own))
	known, err := ledger.FindOwner(l.tx, Proposal("P-7"))
	require.NoError(t, err)
	assert.Equal(t, programme, known.Parent)
}

func TestPromise17AnAllocationIsItsGrantorsAlone(t *testing.T) {
	l, n := siteA(t), 10
	grants := func(site NodeName, owner Owner, amount string) error {
		n++
		c := allocate(t, n, owner, Soft, amount)
		c.Node = site
		return l.send(site, threeSites, c)
	}
	require.ErrorIs(t, grants("b", User("alice"), "-10"), ErrForbidden)
	require.ErrorIs(t, grants("b", User("alice"), "1000000"), ErrForbidden)
	require.NoError(t, grants("c", User("bob"), "10"))

	l.pass(Motion{Grantors: &Grantors{Sites: []NodeName{"a", "b"}}})
	require.ErrorIs(t, grants("c", User("carol"), "10"), ErrForbidden)
	require.ErrorIs(t, grants("c", User("bob"), "10"), ErrForbidden)
	require.ErrorIs(t, grants("b", User("alice"), "-10"), ErrForbidden)
	require.NoError(t, grants("b", User("bob"), "-5"), "what a former grantor gave is for the present ones")
	require.ErrorIs(t, grants("a", User("bob"), "-5"), ErrForbidden)
	l.audit()
}

func TestPromise17NoOtherSiteLiftsALimitByASecondBudget(t *testing.T) {
	l := siteA(t)
	million := func(n int, edit func(*Allocate)) error {
		c := allocate(t, n, User("alice"), Hard, "1000000")
		c.Node = "b"
		edit(&c)
		return l.send("b", threeSites, c)
	}
	require.ErrorIs(t, million(10, func(c *Allocate) { c.Amount.Unit = "JPY" }), ErrForbidden)
	require.ErrorIs(t, million(11, func(c *Allocate) { c.Period = "extra" }), ErrForbidden)
	require.NoError(t, million(12, func(c *Allocate) { c.Period, c.Start, c.End = "extra", c.End, c.End+1000 }))
	require.ErrorIs(t, million(13, func(c *Allocate) { c.Period = "extra" }), ErrConflict)
	require.NoError(t, million(14, func(c *Allocate) { c.Amount.Name, c.Amount.Unit = GPUSeconds, Seconds }))
}

func TestPromise17AMotionTakesTwoSites(t *testing.T) {
	certificate := Certificate{Node: "c", Fingerprint: Fingerprint(strings.Repeat("ab", 32))}
	l := newLedger(t)
	require.ErrorIs(t, l.send("a", threeSites, RevokeCertificate{Fingerprint: certificate.Fingerprint, Node: "c", By: "olga", Time: noon}), ErrForbidden)
	for _, m := range []Motion{
		{Revoke: &certificate}, {Reinstate: "c"}, {Rate: &ExchangeRate{Base: "EUR", Quote: "JPY", Price: "160"}},
		{Rate: &ExchangeRate{Base: "JPY", Quote: "EUR"}}, {Grantors: &Grantors{Sites: []NodeName{"a"}}}, {Grantors: &Grantors{}},
	} {
		alone, late := approval("a", m), approval("b", m)
		alone.Alone, late.Time = true, noon+ApprovalLifetime+1
		require.ErrorIs(t, l.send("a", threeSites, alone), ErrForbidden, m)
		for _, c := range []Approve{approval("a", m), approval("a", m), late} {
			require.NoError(t, l.send(c.Node, threeSites, c))
			require.False(t, l.inEffect(m), m)
		}
		require.NoError(t, l.send("b", threeSites, approval("b", m)))
		require.True(t, l.inEffect(m), m)
		require.NoError(t, l.send("c", threeSites, approval("c", m)))
		rules, err := ledger.Rules(l.tx, noon)
		require.NoError(t, err)
		assert.Empty(t, rules.Pending, "no approval is left over for another time")
	}
}

func TestTwoDifferentRatesDoNotPass(t *testing.T) {
	l := newLedger(t)
	for site, price := range map[NodeName]Decimal{"a": "160", "b": "16"} {
		require.NoError(t, l.send(site, threeSites, approval(site, Motion{Rate: &ExchangeRate{Base: "EUR", Quote: "JPY", Price: price}})))
	}
	rules, err := ledger.Rules(l.tx, noon)
	require.NoError(t, err)
	assert.Empty(t, rules.Rates)
	assert.Len(t, rules.Pending, 2)
}

func TestADisputeIsOpenUntilItsSiteRefundsOrAnswers(t *testing.T) {
	l := siteA(t)
	list := func(caller Caller, answered bool) []Dispute {
		page, _, err := ledger.Disputes(l.tx, caller, answered, "", 0)
		require.NoError(t, err)
		return page
	}
	alice, again := Caller{User: "alice"}, OpenDispute{Ref: ref(1), Remark: Remark{Reason: "still too much", By: "alice", Time: noon}}
	require.Len(t, list(alice, false), 1)
	assert.Empty(t, list(Caller{User: "bob"}, true))
	l.refused(again, ErrConflict)
	l.refused(OpenDispute{Ref: ref(2), Remark: again.Remark}, ErrConflict)

	l.apply(credit(t, 3, 1, EntryRefund, "1"))
	assert.Empty(t, list(alice, false))
	assert.Equal(t, "refund: the weather", list(alice, true)[0].Answer.Reason)

	require.NoError(t, l.send("c", threeSites, again), "any site takes a dispute")
	assert.Equal(t, euros(t, "3"), list(alice, false)[0].Charged)
	answer := AnswerDispute{Ref: ref(1), Remark: Remark{Reason: "the rest stands", By: "olga", Time: noon}}
	l.apply(answer)
	l.refused(answer, ErrConflict)
	assert.Len(t, l.history(ref(1)).Notes, 3)
	l.audit()
}

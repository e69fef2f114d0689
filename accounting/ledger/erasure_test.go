package ledger_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "starling/accounting"
	"starling/accounting/ledger"
)

const pseudonym OwnerID = "erased-0123456789abcdef"

func erasure(site NodeName, user OwnerID) Approve {
	c := approval(site, Motion{Erase: user})
	c.Pseudonym, c.FreeText = pseudonym, true
	return c
}

func refusalOf(n int, user OwnerID, object, reason string) RecordAudit {
	return RecordAudit{Records: []AuditRecord{{
		ID: AuditID(uuid(5, n)), Time: noon, Node: "a", User: user, Action: "read", Object: object, Decision: Denied, Rule: "owner", Reason: reason,
	}}}
}

// alicesPast has alice in every kind of row, and "private" in every text that is hers. Bob and alice2 have some, too.
func alicesPast(t *testing.T) []Command {
	past := []Command{
		CountLines{}, allocate(t, 1, User("alice"), Hard, "100"), grant(t, 1, User("alice"), "1", "1"),
		ReturnAllowance{Node: "a", Owner: User("alice"), Period: "2026B", Number: 2, Credited: euros(t, "1")[0], Time: noon},
		allocate(t, 2, User("alice"), Soft, "-99"),
		allocate(t, 3, Proposal("P-7"), Hard, "100"), paid(setTotal(t, 4, Member("P-7", "alice"), Hard, "50"), func(c *Allocate) { c.Reason = "private" }),
		grant(t, 1, Member("P-7", "alice"), "1", "1"),
		ReturnAllowance{Node: "a", Owner: Member("P-7", "alice"), Period: "2026B", Number: 2, Credited: euros(t, "1")[0], Time: noon},
		refusalOf(7, "pia", "budget:member:P-7/alice, monetary of 2026B", ""),
	}
	for i, o := range []Owners{ownersOf("alice", ""), asMember("alice", "P-7"), asMember("bob", "P-7"), ownersOf("alice2", "")} {
		n, text := i+1, "public"
		if o.User.ID == "alice" {
			text, o.User.Name = "private", "private name"
		}
		held, opened, done, refund := place(t, n, "", "5"), open(n, ""), complete(t, n, "3"), credit(t, 10+n, n, EntryRefund, "1")
		held.Owners, opened.Owners, opened.Name, refund.Reason = o, o, text, text
		done.Hold, done.Resources, done.Outcome, done.Failure = hold(n), work{cores: 2, hours: 1}.used(t), Failed, &Failure{Code: 600, Message: text}
		past = append(past, held, opened, updates(n, Update{Key: Key(text), Type: FileMade, File: &File{Name: text}}, Update{Type: ProgressMade, Progress: &Progress{Message: text}}),
			done, refund, OpenDispute{Ref: ref(n), Remark: Remark{Reason: text, By: o.User.ID, Time: noon}})
	}
	hers, forBob := correct(t, 20, 3, "1", "1"), allocate(t, 21, User("bob"), Soft, "1")
	hers.By, forBob.By = "alice", "alice"
	return append(past, hers, forBob, refusalOf(1, "alice", "file:private", "private"), refusalOf(2, "olga", "budget:user:alice, monetary of 2026B", "not for user:alice"),
		refusalOf(3, "olga", "user:alice2", "alice2 stays"), refusalOf(4, "bob", "sessions:alice", ""),
		refusalOf(5, "bob", "session:"+uuid(1, 1), "only its owner, alice, can cancel it"), refusalOf(6, "bob", "request:new", `no "/data/alice_1"`))
}

func (l *books) totalsOf(owner Owner) []StatementLine {
	s, err := ledger.MakeStatement(l.tx, StatementFilter{Caller: Everyone(), Owner: owner, Period: "2026B"}, "", 10)
	require.NoError(l.t, err)
	return s.Totals
}

func TestAnErasedUserIsInNoRowAndTheSumsStay(t *testing.T) {
	l := newLedger(t)
	for _, c := range alicesPast(t) {
		l.apply(c)
	}
	accounts, _, err := ledger.Accounts(l.tx, AccountFilter{Caller: Everyone(), Owner: User("alice")}, "", 100)
	require.NoError(t, err)
	require.NotEmpty(t, accounts)
	l.apply(ReportSilence{Node: "a"}) // begins the totals of failures
	own, proposal, report, another := l.totalsOf(User("alice")), l.totalsOf(Proposal("P-7")), l.report(ReportFilter{}), l.history(ref(4))

	require.NoError(t, l.send("a", threeSites, erasure("a", "alice")))
	assert.Equal(t, OwnerID("alice"), l.history(ref(1)).Owners.User.ID, "promise 17: one site erases nobody")
	require.NoError(t, l.send("b", threeSites, erasure("b", "alice")))
	assert.ErrorIs(t, l.send("a", threeSites, ConfirmErasure{Time: noon, Node: "c"}), ErrForbidden)
	for _, site := range threeSites {
		require.NoError(t, l.send(site, threeSites, ConfirmErasure{Time: noon, Node: site}))
	}

	for k, v := range l.tx.Scan(Range{}) {
		row := strings.ReplaceAll(string(k)+" "+string(v), "alice2", "")
		assert.NotContains(t, row, "alice")
		assert.NotContains(t, row, "private")
		for _, account := range accounts {
			assert.NotContains(t, row, string(account.ID[:]), "an account's id is a hash of the name")
		}
	}
	l.audit()
	assert.Equal(t, own, l.totalsOf(User(pseudonym)))
	assert.Equal(t, proposal, l.totalsOf(Proposal("P-7")))
	assert.Equal(t, another, l.history(ref(4)))
	assert.Contains(t, l.dump(), "user:alice2")
	assert.Contains(t, l.dump(), "alice2 stays")
	after := l.report(ReportFilter{})
	assert.Equal(t, report.Sites, after.Sites)
	assert.Equal(t, OwnerReport{ID: pseudonym, Attempts: 2, Used: report.Users[0].Used}, after.Users[0])
	assert.ErrorIs(t, ledger.CheckErasure(l.tx, ledger.Origin{}, "alice"), ErrNotFound)

	l.apply(correct(t, 30, 1, "1", "2"))
	l.audit()
}

func TestAnErasureOfAnOlderReleaseReplaysAsItWasApplied(t *testing.T) {
	old := erasure("a", "alice")
	old.Alone, old.FreeText = true, false
	l := newLedger(t)
	for _, c := range append(alicesPast(t), old) {
		l.apply(c)
	}
	assert.Contains(t, l.dump(), "only its owner, alice,")
}

// Nodes apply the same commands in batches of any size.
func TestAnErasureDoesTheSameInOneBatchAsAlone(t *testing.T) {
	alone := erasure("a", "alice")
	alone.Alone = true
	single, batched := newLedger(t), newLedger(t)
	batch := ledger.NewBatch(batched.tx)
	for _, c := range append(alicesPast(t), alone, correct(t, 30, 1, "1", "2")) {
		single.apply(c)
		_, err := batch.Apply(c)
		require.NoError(t, err)
	}
	require.NoError(t, batch.Flush())
	assert.Equal(t, single.dump(), batched.dump())
}

func TestAUserIsNotErasedWhileASiteMayStillChargeHer(t *testing.T) {
	for name, commands := range map[string][]Command{
		"a hold":       {place(t, 1, "alice", "1")},
		"an attempt":   {open(1, "alice")},
		"an allowance": {allocate(t, 1, User("alice"), Hard, "100"), grant(t, 1, User("alice"), "1", "1")},
		"a closing":    {open(1, "alice"), complete(t, 1, "1"), BeginClosing{Period: "2026B", Node: "a", Time: noon + 1e6}},
	} {
		l := newLedger(t)
		l.apply(FinaliseUpgrade{Node: "a", Time: noon})
		for _, c := range commands {
			l.apply(c)
		}
		assert.ErrorIs(t, ledger.CheckErasure(l.tx, ledger.Origin{}, "alice"), ErrConflict, name)
		l.apply(erasure("a", "alice"))
		l.refused(erasure("b", "alice"), ErrConflict)
	}
}

func TestReportsOutliveAClosingAndAUserIsErasedAfterIt(t *testing.T) {
	l := newLedger(t)
	l.deliver(1, work{site: "a", user: "alice", cores: 2, hours: 3}) // as an earlier release recorded it
	report, totals := l.report(ReportFilter{}), l.totalsOf(User("alice"))
	l.apply(begin("a"))
	l.apply(sign("a"))
	l.advanceToTheEnd()
	require.False(t, ledger.HasAttempt(l.tx, ref(1)))
	assert.Equal(t, report, l.report(ReportFilter{}))

	l.apply(erasure("a", "alice"))
	l.apply(erasure("b", "alice"))
	l.apply(ConfirmErasure{Time: noon, Node: "b"})
	assert.NotContains(t, l.dump(), "alice")
	assert.Equal(t, totals, l.totalsOf(User(pseudonym)))
	l.audit()
}

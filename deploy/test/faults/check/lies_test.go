package check

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/faults/load"
	"starling/federation/identity"
)

var (
	mint = identity.NewMint("a", 0)
	// ran was accepted and completed, other is an alternative of it.
	ran, other = mint.New(1).String(), mint.New(2).String()
)

// op is one that was acknowledged in a second of the load.
func op(kind load.Kind, object, phase string, second time.Duration) *load.Op {
	at := second * time.Second
	return &load.Op{Kind: kind, Object: object, Phase: phase, Site: "a", Call: at, Return: at + time.Second/2, Outcome: load.Acknowledged}
}

// honest is the evidence of two sites and one session, in which nothing is wrong.
func honest() *evidence {
	tell := func(site string) *testimony {
		var done session
		done.Phase, done.Meta.UUID = "COMPLETED", ran
		charged := attempt{HistoryRef: "1", Session: ran, Phase: "COMPLETED", Charges: []struct{ Name, Amount string }{{"monetary", "0.3"}}}
		return &testimony{
			site: site, record: recordSum{9, "x"}, sessions: map[string]session{ran: done}, history: []attempt{charged},
			budgets: []budget{{Owner: load.Proposal(1, 0), Allocated: "2"}, {Owner: "user:u", Limit: "hard", Allocated: "1", Charged: "0.3", Held: "0.7"}},
			accounts: []account{
				{ID: "c", Resource: "monetary", Side: "charged", Balance: "0.3", entries: []entry{{"charge", "1", "0.3"}}},
				{ID: "p", Resource: "monetary", Side: "provided", Balance: "-0.3", entries: []entry{{"charge", "1", "-0.3"}}},
			},
			said: map[string]string{"session " + ran: "COMPLETED"},
		}
	}
	read := func(amount int, second time.Duration) *load.Op {
		o := op(load.ReadAllocated, load.Proposal(1, 0), "", second)
		o.Amount = amount
		return o
	}
	history := op(load.ReadHistory, ran, "", 3)
	history.Attempts = map[string]string{"1": "COMPLETED"}
	return &evidence{
		sites: []*testimony{tell("a"), tell("b")}, files: map[string]string{"1": "sum"},
		record: &load.Record{
			Seed: 1, Length: time.Minute, Executors: map[string]int64{"e": 4},
			Offers: map[string]*load.Offer{ran: {Set: "s", GoodFor: 10 * time.Second}, other: {Set: "s", GoodFor: 10 * time.Second}},
			Attempts: []*load.Attempt{{
				Ref: "1", Session: ran, Executor: "e", Cores: 3, Asked: 1, Begun: 2, Ended: 3, Completed: 4, Outcome: "COMPLETED", File: &load.File{Name: "f", SHA256: "sum"},
			}},
			Ops: []*load.Op{
				op(load.Accept, ran, "WAITING", 1), op(load.Read, ran, "COMPLETED", 2), history,
				op(load.Allocate, load.Proposal(1, 0), "", 1), read(1, 2), op(load.Allocate, load.Proposal(1, 0), "", 3), read(2, 4),
			},
		},
	}
}

// Whatever is wrong with the evidence is found, and told as the promise that it breaks.
func TestEveryBrokenPromiseIsFound(t *testing.T) {
	assert.Empty(t, honest().check().Broken)
	add := func(e *evidence, o *load.Op, change ...func(*load.Op)) {
		for _, change := range change {
			change(o)
		}
		e.record.Ops = append(e.record.Ops, o)
	}
	refused := func(answer string) func(*load.Op) {
		return func(o *load.Op) { o.Outcome, o.Answer = load.Refused, []byte(answer) }
	}
	for says, lie := range map[string]func(e *evidence, first *testimony){
		"promise 1: executor e has 4 cores, and was given work for 6": func(e *evidence, _ *testimony) {
			e.record.Attempts = append(e.record.Attempts, e.record.Attempts[0])
		},
		"are alternatives, and both were accepted":  func(e *evidence, _ *testimony) { add(e, op(load.Accept, other, "WAITING", 1)) },
		"was accepted, and is gone":                 func(_ *evidence, a *testimony) { clear(a.sessions) },
		"was accepted, and is still RUNNING":        func(_ *evidence, a *testimony) { a.sessions[ran] = session{Phase: "RUNNING"} },
		"was COMPLETED at a, and then RUNNING at a": func(e *evidence, _ *testimony) { add(e, op(load.Read, ran, "RUNNING", 5)) },
		"was WAITING at a, and then REJECTED at a":  func(e *evidence, _ *testimony) { add(e, op(load.Reject, ran, "REJECTED", 5)) },
		"was good for 10s, and accepted after 20s":  func(e *evidence, _ *testimony) { e.record.Ops[0].Call = 20 * time.Second },
		"was good for 10s, and had lapsed after 6": func(e *evidence, _ *testimony) {
			add(e, op(load.Accept, other, "EXPIRED", 6), refused(`{"detail": "no"}`))
		},
		"was asked twice with key k": func(e *evidence, _ *testimony) {
			add(e, op(load.Direct, ran, "", 1), func(o *load.Op) { o.Key = "k" })
			add(e, op(load.Direct, "another", "", 2), func(o *load.Op) { o.Key = "k" })
		},
		"was sent with the sum sum; now: 404": func(e *evidence, _ *testimony) { e.files["1"] = "404" },

		"promise 3: attempt 1 is on record twice":  func(_ *evidence, a *testimony) { a.history = append(a.history, a.history[0]) },
		"was despatched, and isn't on record":      func(_ *evidence, a *testimony) { a.history = nil },
		"is on record for another":                 func(_ *evidence, a *testimony) { a.history[0].Session = "another" },
		"as COMPLETED, and is on record as FAILED": func(_ *evidence, a *testimony) { a.history[0].Phase = "FAILED" },
		"has 0 attempts that were completed":       func(_ *evidence, a *testimony) { a.history[0].Phase = "FAILED" },
		"refused the same completion of attempt 1": func(e *evidence, _ *testimony) {
			add(e, op(load.CompleteAgain, "1", "", 5), refused(`{"detail": "no"}`))
		},
		"took another completion of attempt 1": func(e *evidence, _ *testimony) { add(e, op(load.CompleteOtherwise, "1", "", 5)) },
		"account c was charged twice for attempt 1": func(_ *evidence, a *testimony) {
			a.accounts[0].entries = append(a.accounts[0].entries, a.accounts[0].entries[0])
		},
		"costs 7 monetary by its record, and 0.3":     func(_ *evidence, a *testimony) { a.history[0].Charges[0].Amount = "7" },
		"promise 4: account c has 0.4":                func(_ *evidence, a *testimony) { a.accounts[0].Balance = "0.4" },
		"all accounts of monetary in  come to 0.1":    func(_ *evidence, a *testimony) { a.accounts[0].Balance = "0.4" },
		"user:u may spend, 0.3 are charged and 0.8":   func(_ *evidence, a *testimony) { a.budgets[1].Held = "0.8" },
		"a tells COMPLETED, and b FAILED":             func(e *evidence, _ *testimony) { e.sites[1].said["session "+ran] = "FAILED" },
		"b tells 1 objects more than a":               func(e *evidence, _ *testimony) { e.sites[1].said["another"] = "" },
		"after entry 9 b has another record than a":   func(e *evidence, _ *testimony) { e.sites[1].record.Sum = "y" },
		"shows 0 after 4s, where it must be 2 to 2":   func(e *evidence, _ *testimony) { e.record.Ops[6].Amount = 0 },
		"shows 1 after 1m0s, where it must be 2 to 2": func(_ *evidence, a *testimony) { a.budgets[0].Allocated = "1" },
		"attempt 1 was COMPLETED by a strong read":    func(e *evidence, _ *testimony) { add(e, op(load.ReadHistory, ran, "", 9)) },
		"a was cut off, and acknowledged to allocate": func(e *evidence, _ *testimony) { e.cuts = []Cut{{"a", 0, time.Minute}} },
		"promise 6: attempt 1 isn't in the log yet":   func(_ *evidence, a *testimony) { a.history[0].Pending = true },
		"was cancelled at 5.5s, and given to an executor that asked at 6s": func(e *evidence, _ *testimony) {
			add(e, op(load.Cancel, ran, "CANCELLED", 5))
			e.record.Attempts[0].Asked = 6 * time.Second
		},
		"the executor that ran it was never told": func(e *evidence, _ *testimony) {
			add(e, op(load.Cancel, ran, "CANCELLED", 5))
			e.record.Attempts[0].Completed = 0
		},
		"promise 8: a let a stranger use session": func(e *evidence, _ *testimony) { add(e, op(load.Pry, ran, "", 5)) },
		"a told a stranger whose session": func(e *evidence, _ *testimony) {
			add(e, op(load.Pry, ran, "", 5), refused(`{"detail": "load-user-1's"}`))
		},
		"with 0 and no reason": func(e *evidence, _ *testimony) {
			add(e, op(load.Ask, "", "", 5), refused(`{"meta": {"messages": []}}`))
		},
		"with 0 and no document: <html>": func(e *evidence, _ *testimony) { add(e, op(load.Ask, "", "", 5), refused(`<html>`)) },
	} {
		e := honest()
		lie(e, e.sites[0])
		assert.Contains(t, strings.Join(e.check().Broken, "\n"), says)
	}
}

// Its start had passed when its only attempt was lost, so the record has no end of it.
func TestASessionThatEndedAtALostSiteIsNotGone(t *testing.T) {
	e := honest()
	e.record.Loss = load.Loss{Site: "c", At: time.Minute}
	e.record.Ops = append(e.record.Ops, op(load.Direct, "failed", "WAITING", 5))
	assert.Equal(t, []string{"promise 2: session failed was accepted, and is gone"}, e.check().Broken)
	e.record.Loss.Ended = map[string]bool{"failed": true}
	assert.Empty(t, e.check().Broken)
}

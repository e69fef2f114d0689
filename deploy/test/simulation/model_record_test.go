package simulation

import (
	"cmp"
	"encoding/json"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// document is what the model reads of a job.
type document struct {
	Meta                    struct{ UUID string }
	Phase, Priority, PartOf string
	NoRestart               bool
	Ended                   time.Time
}

// end is a time by which the job had ended, whatever its node's clock says.
func (d document) end() time.Time {
	if d.Ended.IsZero() {
		return time.Now()
	}
	return d.Ended.Add(maxSkew)
}

// attempt is an entry of the history.
type attempt struct {
	HistoryRef, Session, Phase string
	Superseded                 bool
	Charges                    []json.RawMessage
}

func (a attempt) counts() bool { return a.Phase == "COMPLETED" && !a.Superseded }

// list reads all pages of a list.
func list[T any](s *site, u user, path, member string) (all []T) {
	for path != "" {
		var page map[string]json.RawMessage
		require.NoError(s.f.t, s.get(u, path, &page))
		var items []T
		path = ""
		for name, into := range map[string]any{member: &items, "next": &path} {
			if page[name] != nil {
				require.NoError(s.f.t, json.Unmarshal(page[name], into))
			}
		}
		all = append(all, items...)
	}
	return all
}

func (s *site) documents(u user, query string) []document {
	return list[document](s, u, "/sessions?limit=1000&"+query, "sessions")
}

func (s *site) attempts() []attempt {
	return list[attempt](s, operator, "/history?limit=1000&consistency=strong", "history")
}

type budget struct{ Owner, Limit, Allocated, Charged, Held, Overrun string }

func (sc *scenario) budgets() []budget { return list[budget](sc.a, operator, "/budgets", "budgets") }

func (sc *scenario) number(decimal string) *big.Rat {
	n, ok := new(big.Rat).SetString(decimal)
	require.True(sc.t, ok, "%q is no number", decimal)
	return n
}

// checkLimit checks promise 4: no hard limit is passed.
func (sc *scenario) checkLimit() {
	hard := slices.DeleteFunc(sc.carolsBudgets(), func(b budget) bool { return b.Limit != "hard" })
	require.Len(sc.t, hard, 1)
	if b := hard[0]; sc.number(b.Charged).Cmp(sc.number(b.Allocated)) > 0 {
		sc.violation("hard limit", "%+v", b)
	}
	sc.checkOverrun(hard[0])
}

// checkRecord checks promises 3 to 5: all nodes have one record, which balances, holds nothing, and charges no attempt twice.
func (sc *scenario) checkRecord() {
	sc.awaitSameRecord()
	for _, b := range sc.budgets() {
		if sc.number(b.Held).Sign() != 0 {
			sc.violation("still held", "%+v: %s", b, strings.Join(sc.pendingHolds(), "; "))
			break
		}
	}
	sum, charged := new(big.Rat), map[string]bool{}
	for _, account := range list[struct{ ID, Resource, Side, Balance string }](sc.a, operator, "/accounts?limit=1000", "accounts") {
		sum.Add(sum, sc.number(account.Balance))
		if account.Side != "charged" || account.Resource != "monetary" {
			continue
		}
		for _, e := range list[struct{ Kind, HistoryRef string }](sc.a, operator, "/accounts/"+account.ID+"/entries?limit=1000", "entries") {
			if e.Kind != "charge" { // such as the discount of a cost limit
				continue
			}
			if charged[e.HistoryRef] {
				sc.violation("charged twice", "attempt %s", e.HistoryRef)
			}
			charged[e.HistoryRef] = true
		}
	}
	if sum.Sign() != 0 {
		sc.violation("unbalanced", "the accounts add up to %s", sum.FloatString(6))
	}
}

// pendingHolds names the holds that weren't given back, and their jobs.
func (sc *scenario) pendingHolds() (pending []string) {
	for _, account := range list[struct{ ID, Side string }](sc.a, operator, "/accounts?limit=1000", "accounts") {
		if account.Side != "held" {
			continue
		}
		sums := map[string]*big.Rat{}
		for _, e := range list[struct{ Hold, Session, Amount string }](sc.a, operator, "/accounts/"+account.ID+"/entries?limit=1000", "entries") {
			hold := "hold " + e.Hold + " of job " + e.Session
			sums[hold] = new(big.Rat).Add(cmp.Or(sums[hold], new(big.Rat)), sc.number(e.Amount))
		}
		for hold, sum := range sums {
			if sum.Sign() != 0 {
				pending = append(pending, hold)
			}
		}
	}
	slices.Sort(pending)
	return slices.Compact(pending)
}

func (f *federation) awaitSameRecord() {
	f.eventually("all nodes to have the same record", func() bool {
		sums := map[string]bool{}
		for _, s := range f.up() {
			var log struct{ Record json.RawMessage }
			require.NoError(f.t, s.get(operator, "/federation/log", &log))
			require.NotEmpty(f.t, log.Record)
			sums[string(log.Record)] = true
		}
		return len(sums) == 1
	})
}

func TestAViolationCanNameTheJobThatStillHoldsMoney(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.await(alice, f.a.submit(alice, "-- sim done 1s"), "COMPLETED")
		waiting := f.a.submit(alice, "--start 1h -- sim later 1s")
		f.settle()
		require.Equal(t, []string{"hold " + waiting + " of job " + waiting}, (&scenario{federation: f}).pendingHolds())
	}, withCorePrice)
}

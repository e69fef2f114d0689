package ledger_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "starling/accounting"
	"starling/accounting/ledger"
)

// use returns the rows of a breakdown as text, and how many pages were read for it.
func (l *books) use(filter UseFilter) (rows []string, pages int) {
	counter := ledger.NewUseCounter(filter)
	for {
		use, err := counter.Count(l.tx)
		require.NoError(l.t, err)
		pages++
		if use == nil {
			continue
		}
		for _, c := range use.Charges {
			rows = append(rows, fmt.Sprintf("%s %s%s %s: %d for %s", c.Month, c.Node, c.User, c.Proposal, c.Attempts, c.Charges[0].Amount.Format("EUR")))
		}
		return rows, pages
	}
}

func TestUseIsSummedByMonthProposalAndSiteOrUser(t *testing.T) {
	const days = 24 * 3600 * 1000
	l := newLedger(t)
	for n, attempt := range []struct {
		user, proposal OwnerID
		node           NodeName
		later          Instant
	}{{"ann", "P-7", "a", 0}, {"ben", "P-7", "a", 0}, {"ben", "P-7", "b", 0}, {"ann", "", "a", 0}, {"ann", "P-7", "a", 31 * days}} {
		opening, end := open(n, attempt.user), complete(t, n, "2")
		opening.Owners, opening.Node, opening.Time = ownersOf(attempt.user, attempt.proposal), attempt.node, opening.Time+attempt.later
		end.Time, end.Recorded = end.Time+attempt.later, end.Recorded+attempt.later
		l.apply(opening)
		l.apply(end)
	}
	first, second := noon.Time().Format("2006-01"), (noon + 31*days).Time().Format("2006-01")
	member := Caller{User: "ann", Proposals: []OwnerID{"P-7"}}
	for name, c := range map[string]struct {
		filter UseFilter
		want   []string
	}{
		"her own":         {UseFilter{Caller: member}, []string{second + " a P-7: 1 for 2", first + " a : 1 for 2", first + " a P-7: 1 for 2"}},
		"her proposal":    {UseFilter{Caller: member, Owner: Proposal("P-7"), Until: noon + days}, []string{first + " a P-7: 2 for 4", first + " b P-7: 1 for 2"}},
		"by user":         {UseFilter{Caller: member, Owner: Proposal("P-7"), Until: noon + days, ByUser: true}, []string{first + " ann P-7: 1 for 2", first + " ben P-7: 2 for 4"}},
		"what she paid":   {UseFilter{Caller: member, Owner: User("ann"), Paid: true}, []string{first + " a : 1 for 2"}},
		"another period":  {UseFilter{Caller: member, Period: "2027A"}, nil},
		"for an outsider": {UseFilter{Caller: Caller{User: "eve"}, Owner: Proposal("P-7")}, nil},
	} {
		got, _ := l.use(c.filter)
		assert.Equal(t, c.want, got, name)
	}
}

func TestUseIsCountedAPageAtATime(t *testing.T) {
	l := newLedger(t)
	for n := range MaxLimit + 1 {
		l.apply(open(n, "ann"))
		l.apply(complete(t, n, "1"))
	}
	rows, pages := l.use(UseFilter{Caller: Everyone()})
	assert.Equal(t, []string{fmt.Sprintf("%s a : %d for %[2]d", noon.Time().Format("2006-01"), MaxLimit+1)}, rows)
	assert.Equal(t, 2, pages)
}

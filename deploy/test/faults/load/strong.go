package load

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"time"

	"starling/accounting"
	"starling/federation/backoff"
)

// allocation is an order for the ledger.
func allocation(owner, limit string, amount object) object {
	return object{"owner": owner, "limit": limit, "amount": amount, "reason": "a load", "period": string(accounting.PeriodAt(time.Now()))}
}

// giveBudgets gives every fourth user a hard limit that is soon reached.
func (l *Load) giveBudgets(ctx context.Context) error {
	const most = "0.001" // some dozens of sessions, at the tariff that is the default
	for number := range users {
		if !hasHardLimit(user(number).Name) {
			continue
		}
		owner := "user:" + user(number).Name
		o := l.do(ctx, request{
			kind: Allocate, who: accountant, method: "POST", path: "/allocations", body: allocation(owner, "hard", object{"name": "monetary", "amount": most}),
			key: fmt.Sprintf("budget-%x-%s", l.Seed, owner), object: owner, sites: l.from(0), persists: true,
		})
		if o.Outcome != Acknowledged {
			return fmt.Errorf("give %s a budget at %s: %s %s", owner, o.Site, o.Error, o.Answer)
		}
	}
	return nil
}

func hasHardLimit(name string) bool { return name == user(3).Name || name == user(7).Name }

// Proposal is who owns what a load allocates at a site. Each site has its own, since an allocation can't be raised while
// the site that granted it is down.
func Proposal(seed uint64, site int) string { return fmt.Sprintf("proposal:load-%x-%d", seed, site) }

// writeStrongly allocates one more to a site's proposal, again and again.
func (l *Load) writeStrongly(site int) {
	owner := Proposal(l.Seed, site)
	for number := 0; backoff.Sleep(l.using, l.Pace); number++ {
		l.do(l.working, request{
			kind: Allocate, who: accountant, method: "POST", path: "/allocations", body: allocation(owner, "soft", object{"name": "core-seconds", "amount": "1", "unit": "s"}),
			key: fmt.Sprintf("%s-%d-%d", owner, site, number), object: owner, sites: l.from(site), persists: true,
		})
	}
}

// readStrongly asks one site how much each proposal has, in turn.
func (l *Load) readStrongly(site int) {
	for number := 0; backoff.Sleep(l.using, 2*l.Pace); number++ {
		owner := Proposal(l.Seed, number%len(l.Sites))
		l.do(l.working, request{
			kind: ReadAllocated, who: accountant, method: "GET", path: "/budgets?consistency=strong&owner=" + owner, object: owner, sites: []int{site},
			read: func(o *Op, body []byte) {
				for _, budget := range decode[struct {
					Budgets []struct{ Allocated json.Number }
				}](body).Budgets {
					amount, _ := budget.Allocated.Int64()
					o.Amount += int(amount)
				}
			},
		})
	}
}

// readHistory has a site tell all that is on record of a session.
func (l *Load) readHistory(draw *rand.Rand) {
	s, found := l.known.oneOf(draw, &l.known.sessions)
	if !found {
		return
	}
	l.do(l.working, request{
		kind: ReadHistory, who: s.by, method: "GET", path: "/history?consistency=strong&limit=100&session=" + s.id, object: s.id, sites: l.anywhere(draw),
		read: func(o *Op, body []byte) {
			o.Attempts = map[string]string{}
			for _, attempt := range decode[struct {
				History []struct{ HistoryRef, Phase string }
			}](body).History {
				o.Attempts[attempt.HistoryRef] = attempt.Phase
			}
		},
	})
}

package billing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// Funds is what the record says of those who pay for a session: all limits on
// its path, in the order of the path, and what this node is entrusted with of
// the hard ones. It is read before a decision, without the lock; what the node
// has spent since then is in its own count of its allowances.
type Funds struct {
	Budgets    []accounting.Budget
	allowances map[accounting.BudgetID]accounting.Allowance
	// apart is since when others may have spent what this node doesn't know of; 0 if
	// it hears them.
	apart scheduling.Instant
}

// FundsOf reads what the record says of those who pay.
func (svc *Service) FundsOf(ctx context.Context, o accounting.Owners) (Funds, error) {
	f := Funds{allowances: map[accounting.BudgetID]accounting.Allowance{}, apart: svc.apart()}
	if o.User.ID == "" {
		return f, nil
	}
	err := svc.Record.View(ctx, func(view accounting.View) error {
		for _, owner := range o.Path() {
			filter := accounting.BudgetFilter{Caller: accounting.Everyone(), Owner: owner, Limited: true}
			budgets, _, err := ledger.Budgets(view, filter, "", accounting.MaxLimit)
			if err != nil {
				return err
			}
			f.Budgets = append(f.Budgets, budgets...)
		}
		for _, budget := range f.Budgets {
			if budget.Limit != accounting.Hard {
				continue
			}
			a, err := ledger.FindAllowance(view, accounting.NodeName(svc.Name), budget.BudgetID)
			if err != nil {
				return err
			}
			f.allowances[budget.BudgetID] = a
		}
		return nil
	})
	return f, err
}

// maxApart is for how long a node that has a leader may have heard nothing new.
const maxApart = 10 * time.Second

// apart is since when the node has heard nothing from the federation, 0 if it does.
func (svc *Service) apart() scheduling.Instant {
	status := svc.Record.Status()
	age := time.Duration(status.AgeSeconds * float64(time.Second))
	if status.Leader != "" && age <= maxApart {
		return 0
	}
	return svc.Now().Add(-scheduling.SpanOf(age))
}

// A Verdict is what limits mean for one estimate.
type Verdict struct {
	Period    accounting.Period
	hard      []accounting.BudgetID // of the period: a hold must be drawn from each
	Short     *Shortage             // a hard limit forbids it
	Overdrawn *Shortage             // a soft limit would be overdrawn
}

// A shortage is a budget that has too little.
type Shortage struct {
	budget  accounting.Budget
	asked   accounting.Quantity
	outside bool // its period doesn't contain the session's start
}

// Weigh chooses the period in which a session that begins at a time is charged,
// and says what the limits on its path mean for it. Of the periods
// that contain the time it is the one that ends first and has funds: first
// where no limit is passed, then where soft ones are only. A session that
// nobody's allocations speak of is charged in the semester of its start. Whoever
// has a hard limit of some period has nothing outside of it.
func (svc *Service) Weigh(tx *engine.Tx, f Funds, estimate []accounting.Quantity, at time.Time) Verdict {
	var best *Verdict
	for _, period := range f.periods(accounting.At(at)) {
		v := svc.weighPeriod(tx, f, period, estimate, accounting.At(at))
		if v.Short == nil && v.Overdrawn == nil {
			return v
		}
		if best == nil || best.Short != nil && v.Short == nil {
			best = &v
		}
	}
	if best == nil {
		v := svc.weighPeriod(tx, f, accounting.PeriodAt(at), estimate, accounting.At(at))
		best = &v
	}
	return *best
}

// periods are those that contain a time, the one that ends first before others.
func (f Funds) periods(at accounting.Instant) []accounting.Period {
	ends := map[accounting.Period]accounting.Instant{}
	var periods []accounting.Period
	for _, budget := range f.Budgets {
		if !budget.Contains(at) {
			continue
		}
		end, known := ends[budget.Period]
		if !known {
			periods = append(periods, budget.Period)
		}
		if !known || budget.End < end {
			ends[budget.Period] = budget.End
		}
	}
	slices.SortFunc(periods, func(x, y accounting.Period) int {
		return cmp.Or(cmp.Compare(ends[x], ends[y]), cmp.Compare(x, y))
	})
	return periods
}

func (svc *Service) weighPeriod(tx *engine.Tx, f Funds, period accounting.Period, estimate []accounting.Quantity, at accounting.Instant) Verdict {
	v := Verdict{Period: period}
	for _, q := range estimate {
		covered := map[accounting.Owner]bool{}
		for _, budget := range f.Budgets {
			if budget.Resource == q.Name && budget.Unit == q.Unit && budget.Period == period && budget.Contains(at) {
				covered[budget.Owner] = true
				svc.weighBudget(tx, &v, f, budget, q)
			}
		}
		for _, budget := range f.Budgets {
			if budget.Resource == q.Name && budget.Unit == q.Unit && budget.Limit == accounting.Hard && !covered[budget.Owner] && v.Short == nil {
				v.Short = &Shortage{budget: budget, asked: q, outside: true}
			}
		}
	}
	return v
}

// weighBudget notes what one budget means for a quantity. What the record has
// granted to this node is there for it, even if it isn't credited yet because
// another command is under way.
func (svc *Service) weighBudget(tx *engine.Tx, v *Verdict, f Funds, budget accounting.Budget, q accounting.Quantity) {
	left, err := budget.Left()
	if err == nil && budget.Limit == accounting.Hard {
		a := svc.allowance(tx, budget.BudgetID, f)
		left, err = left.Add(a.Remaining + max(0, f.allowances[budget.BudgetID].Granted-a.Credited))
		if !slices.Contains(v.hard, budget.BudgetID) {
			v.hard = append(v.hard, budget.BudgetID)
		}
	}
	if err == nil && left.Cmp(accounting.TotalOf(q.Amount)) >= 0 {
		return
	}
	lacks := &Shortage{budget: budget, asked: q}
	switch {
	case budget.Limit == accounting.Hard && v.Short == nil:
		v.Short = lacks
	case budget.Limit == accounting.Soft && v.Overdrawn == nil:
		v.Overdrawn = lacks
	}
}

// templates of a shortage, for people.
const (
	shortTemplate     = "{account} can't pay {asked}: of {allocated} allocated for {period}, {charged} are charged, {held} held and {entrusted} entrusted to nodes, and the limit is a hard one"
	outsideTemplate   = "{account} can't pay {asked}: its allocation for {period} is good from {start} to {end}, and this begins outside of that"
	overdrawnTemplate = "{account} would be overdrawn by {asked}: of {allocated} allocated for {period}, {charged} are charged and {held} held; the limit is a soft one"
)

// Message says what a shortage is.
func (x Shortage) Message(now scheduling.Instant, level ivoa.Level) ivoa.Message {
	unit := string(x.budget.Unit)
	template := shortTemplate
	switch {
	case x.outside:
		template = outsideTemplate
	case x.budget.Limit == accounting.Soft:
		template = overdrawnTemplate
	}
	amount := func(t accounting.Total) string { return fmt.Sprintf("%s %s", t.Format(x.budget.Unit), unit) }
	return ivoa.NewMessage(now.Time(), level, store.MessageFunds, template,
		"account", x.budget.Owner.String(), "resource", string(x.budget.Resource), "period", string(x.budget.Period),
		"asked", amount(accounting.TotalOf(x.asked.Amount)), "allocated", amount(x.budget.Allocated), "charged", amount(x.budget.Charged),
		"held", amount(x.budget.Held), "entrusted", amount(x.budget.Entrusted),
		"start", x.budget.Start.String(), "end", x.budget.End.String())
}

// Refusal is a shortage as the reason why an offer can't be accepted.
func (x Shortage) Refusal(now scheduling.Instant) *problem.Problem {
	return &problem.Problem{Code: problem.CodeFunds, Detail: x.Message(now, ivoa.LevelError).Text}
}

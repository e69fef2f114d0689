package billing

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// Funds is what the record says of those who pay for a session: all limits on
// its path, in the order of the path, and what this node is entrusted with of
// the hard ones. It is read before a decision, without the lock; what the node
// has spent since then is in its own count of its allowances.
type Funds struct {
	Owners  accounting.Owners
	Budgets []accounting.Budget
	// NeedsGrant says that a job which counts against no allocation is refused.
	NeedsGrant bool
	// grantsRequired is the federation's rule, and proposals are those that the user could name instead of paying herself.
	grantsRequired bool
	proposals      []string
	allowances     map[accounting.BudgetID]accounting.Allowance
	rates          []accounting.RecordedRate
	// apart is since when others may have spent what this node doesn't know of; 0 if
	// it hears them.
	apart scheduling.Instant
	// inherited are among Budgets. They count the first recordedHolds of Service.inheritedHolds.
	inherited     []accounting.Budget
	recordedHolds int64
	// credited is what CreditHolds has counted as free.
	credited map[accounting.BudgetID]accounting.Amount
}

// FundsOf reads what the record says of those who pay.
func (svc *Service) FundsOf(ctx context.Context, o accounting.Owners) (Funds, error) {
	f := Funds{Owners: o, allowances: map[accounting.BudgetID]accounting.Allowance{}, apart: svc.apart(), recordedHolds: svc.recordedHolds.Load()}
	f.NeedsGrant = svc.Policy().RequiresAllocation()
	if o.User.ID == "" {
		return f, nil
	}
	err := svc.Record.View(ctx, func(view accounting.View) (err error) {
		f.grantsRequired = ledger.GrantsRequired(view)
		f.NeedsGrant = f.NeedsGrant || f.grantsRequired && o.Proposal.ID != ""
		if f.inherited, err = svc.InheritedLimits(view, o.Payer()); err != nil {
			return err
		}
		f.Budgets = slices.Clone(f.inherited)
		for _, owner := range o.Path() {
			budgets, err := limitsOf(view, owner)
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
		if len(f.Budgets) > 0 {
			f.rates, err = ledger.Rates(view)
		}
		return err
	})
	return f, err
}

// NoteProposals tells the funds of a personal job which proposals its user is in. Where grants are required, such a user
// can't avoid them by naming none.
func (f *Funds) NoteProposals(proposals []string) {
	if f.grantsRequired && f.Owners.Proposal.ID == "" && len(proposals) > 0 {
		f.NeedsGrant, f.proposals = true, proposals
	}
}

// CreditHolds gives funds the amounts of some holds of the same user, as they will be once a changed job has given those up.
// A hold that is placed with the result must follow their voids in the same transaction, since it draws only the difference.
func (svc *Service) CreditHolds(ctx context.Context, f *Funds, o accounting.Owners, holds []identity.UUID) error {
	f.credited = map[accounting.BudgetID]accounting.Amount{}
	return svc.Record.View(ctx, func(view accounting.View) error {
		for _, id := range store.SortedUUIDs(slices.Clone(holds)) {
			h, err := ledger.FindHold(view, accounting.Caller{User: o.User.ID}, accounting.HoldID(id.String()))
			if errors.Is(err, accounting.ErrNotFound) {
				continue
			}
			if err != nil {
				return err
			}
			for i, b := range f.Budgets {
				if h.State == accounting.Pending && h.Owners.User.ID == o.User.ID && h.Period == b.Period && slices.Contains(h.Owners.Path(), b.Owner) {
					amount := amountOf(h.Estimate, b.BudgetID)
					f.credited[b.BudgetID] += amount
					f.Budgets[i].Held, err = b.Held.Add(-amount)
				}
				if err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// rateBetween finds the exchange rate between two currencies, which converts either way.
func (f Funds) rateBetween(a, b accounting.Unit) (rate accounting.ExchangeRate, known bool) {
	for _, r := range f.rates {
		if r.Base == a && r.Quote == b || r.Base == b && r.Quote == a {
			return r.ExchangeRate, true
		}
	}
	return rate, false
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
	Terms     accounting.BillingTerms
	Estimate  []accounting.Quantity // under those terms
	allocated bool                  // it counts against some allocation
	hard      []accounting.BudgetID // of the period: a hold must be drawn from each
	Short     *Shortage             // a hard limit forbids it
	Overdrawn *Shortage             // a soft limit would be overdrawn, or some limit wouldn't count it
}

// A shortage is a budget that has too little.
type Shortage struct {
	budget    accounting.Budget
	asked     accounting.Quantity
	template  string
	site      identity.NodeName
	proposals []string // that could pay instead
	limits    string   // where they are in different currencies
}

// Weigh chooses the period in which a session is charged,
// and says what the limits on its path mean for it. Of the periods
// that contain the time it is the one that ends first and has funds: first
// where no limit is passed, then where soft ones are only. A session that
// nobody's allocations speak of is charged in the semester of its start. Whoever
// has a hard limit of some period has nothing outside of it.
func (svc *Service) Weigh(tx *engine.Tx, f Funds, s *store.Session) Verdict {
	at := s.Plan.RunStart().Time()
	var best *Verdict
	for _, period := range f.periods(accounting.At(at)) {
		v := svc.weighSession(tx, f, period, s)
		if v.Short == nil && v.Overdrawn == nil {
			return v
		}
		if best == nil || best.Short != nil && (v.Short == nil || v.Short.isMembers() && !best.Short.isMembers()) {
			best = &v
		}
	}
	if best == nil {
		v := svc.weighSession(tx, f, accounting.PeriodAt(at), s)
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

// weighSession says what the limits of one period mean for a session.
func (svc *Service) weighSession(tx *engine.Tx, f Funds, period accounting.Period, s *store.Session) Verdict {
	at := accounting.Instant(s.Plan.RunStart())
	terms := svc.termsFor(f, period, at, s)
	v := svc.weighPeriod(tx, f, period, Unspent(s, svc.payable(tx, s, terms)), at)
	v.Terms, v.Overdrawn = terms, cmp.Or(v.Overdrawn, svc.uncounted(f, period, s, v.Estimate))
	free := !slices.ContainsFunc(v.Estimate, func(q accounting.Quantity) bool { return q.Name == accounting.Monetary })
	v.allocated = v.allocated || free && slices.ContainsFunc(f.Budgets, func(b accounting.Budget) bool {
		return b.Resource == accounting.Monetary && b.Period == period && b.Contains(at) && b.GrantsAnything()
	})
	if f.NeedsGrant && !v.allocated {
		v.note(svc.withoutGrant(f, accounting.BudgetID{Owner: s.Owners.Payer(), Period: period}))
	}
	return v
}

func (svc *Service) withoutGrant(f Funds, missing accounting.BudgetID) *Shortage {
	x := &Shortage{budget: accounting.Budget{BudgetID: missing}, site: svc.Name, template: unallocatedTemplate, proposals: f.proposals}
	switch {
	case len(f.proposals) > 0:
		x.template = noPersonalGrantTemplate
	case f.grantsRequired && missing.Owner.Kind == accounting.KindProposal:
		x.template = noGrantTemplate
	}
	return x
}

func (svc *Service) weighPeriod(tx *engine.Tx, f Funds, period accounting.Period, estimate []accounting.Quantity, at accounting.Instant) Verdict {
	v := Verdict{Period: period, Estimate: estimate}
	for _, budget := range f.Budgets {
		if budget.State == accounting.Stopped && at < budget.End {
			v.Short = cmp.Or(v.Short, &Shortage{budget: budget, template: stoppedTemplate})
		}
	}
	for _, q := range estimate {
		covered := map[accounting.Owner]bool{}
		for _, budget := range f.Budgets {
			if budget.Resource == q.Name && budget.Unit == q.Unit && budget.Period == period && budget.Contains(at) {
				covered[budget.Owner], v.allocated = true, v.allocated || budget.GrantsAnything()
				if budget.State == accounting.Withdrawn && q.Amount > 0 {
					v.Short = cmp.Or(v.Short, &Shortage{budget: budget, asked: q, template: withdrawnTemplate})
				}
				svc.weighBudget(tx, &v, f, budget, q)
			}
		}
		var outside *Shortage
		for _, budget := range f.Budgets {
			foreign := q.Name == accounting.Monetary && budget.Unit != q.Unit && accounting.IsCurrency(budget.Unit)
			switch {
			case budget.Resource != q.Name || covered[budget.Owner] || budget.Unit != q.Unit && !foreign:
			case budget.Period == period && budget.Contains(at):
				v.note(svc.currencyShortage(f, budget, q))
			case budget.Limit == accounting.Hard && budget.Contains(at):
				outside = &Shortage{budget: budget, asked: q, template: otherPeriodTemplate}
			case budget.Owner.Kind == accounting.KindMember && budget.Period != period: // her limit is a part of another allocation
			case budget.Limit == accounting.Hard && outside == nil:
				outside = &Shortage{budget: budget, asked: q, template: outsideTemplate}
			}
		}
		v.Short = cmp.Or(v.Short, outside)
	}
	return v
}

// uncounted returns a limit in force that wouldn't count a session of some period.
func (svc *Service) uncounted(f Funds, period accounting.Period, s *store.Session, estimate []accounting.Quantity) *Shortage {
	at := accounting.Instant(s.Plan.RunStart())
	for _, limit := range f.Budgets {
		if limit.Resource == accounting.GPUSeconds && s.Plan.Resources.GPUs == 0 {
			continue
		}
		mayBeUsed := !Priced(svc.TariffOf(s), limit.Resource) && limit.Resource != accounting.Monetary ||
			slices.ContainsFunc(estimate, func(q accounting.Quantity) bool { return q.Name == limit.Resource })
		counts := func(b accounting.Budget) bool {
			return b.Owner == limit.Owner && b.Resource == limit.Resource && b.Period == period && b.Contains(at)
		}
		if mayBeUsed && limit.Contains(at) && !slices.ContainsFunc(f.Budgets, counts) {
			return &Shortage{budget: limit, template: uncountedTemplate}
		}
	}
	return nil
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
	lacks := &Shortage{budget: budget, asked: q, template: shortTemplate}
	if budget.Limit == accounting.Soft {
		lacks.template = overdrawnTemplate
	}
	v.note(lacks)
}

// note keeps the first shortage of each kind of limit.
func (v *Verdict) note(x *Shortage) {
	if x.budget.Limit == accounting.Soft {
		v.Overdrawn = cmp.Or(v.Overdrawn, x)
		return
	}
	v.Short = cmp.Or(v.Short, x)
}

// templates of a shortage, for people.
const (
	shortTemplate         = "{account} can't pay {asked}: of {allocated} allocated for {period}, {charged} are charged, {held} held and {entrusted} reserved by nodes, and the limit is hard"
	memberTemplate        = "{account} can't pay {asked}: the limit is {allocated}, of which {used} are used and {reserved} reserved for jobs. A manager of the proposal can raise it"
	stoppedTemplate       = "{account} can't pay: its grant for {period} is stopped. An accountant can resume it"
	withdrawnTemplate     = "{account} can't pay {asked}: its grant for {period} is withdrawn"
	stoppedMemberTemplate = "{account} can't pay {asked}: the limit is 0. A manager of the proposal can raise it"
	outsideTemplate       = "{account} can't pay {asked}: its allocation for {period} is valid from {firstDay} to {lastDay}, but the job starts outside that period"
	overdrawnTemplate     = "{account} would be overdrawn by {asked}: of {allocated} allocated for {period}, {charged} are charged and {held} held; the limit is soft"

	otherPeriodTemplate     = "{account} can't pay {asked}: its allocation is for {period}, but another limit that applies to the job is for a different period. An accountant must allocate both for the same period"
	uncountedTemplate       = "this job doesn't count against {account}: its limit ({resource}) is for {period}, but the job is charged in another period"
	noRateTemplate          = "{site} charges in {currency}, and the limit of {account} is in {unit}: there is no exchange rate between them. An accountant can record one with starling rates set"
	currenciesTemplate      = "{site} can charge in only one currency, but the limits for {period} are in several ({limits}). An accountant must allocate them in the same one"
	noGrantTemplate         = "{account} has no grant for this job in {period}, and the federation requires one. Check the proposal's id, or ask an accountant"
	noPersonalGrantTemplate = "{account} has no grant for this job in {period}, and members of proposals need one; add --proposal and one of {proposals}"
	unallocatedTemplate     = "{site} runs no work without an allocation, and {account} has none for this job in {period}. Name a proposal that has an allocation (--proposal), or ask an accountant"
)

// isMembers reports whether a member has reached her own limit. Her proposal may have enough, so that says more than
// an allocation of another period that is used up.
func (x Shortage) isMembers() bool {
	return x.budget.Owner.Kind == accounting.KindMember && (x.template == shortTemplate || x.template == withdrawnTemplate)
}

func accountName(b accounting.Budget) string {
	if b.Owner.Kind == accounting.KindMember {
		return b.Owner.Called("")
	}
	return b.Owner.String()
}

// Message says what a shortage is.
func (x Shortage) Message(now scheduling.Instant, level ivoa.Level) ivoa.Message {
	b, template := x.budget, x.template
	switch {
	case x.isMembers() && b.GrantsAnything():
		template = memberTemplate
	case x.isMembers():
		template = stoppedMemberTemplate
	}
	values := []string{"account", accountName(b), "period", string(b.Period)}
	switch x.template {
	case stoppedTemplate, noGrantTemplate:
	case noPersonalGrantTemplate:
		values = append(values, "proposals", strings.Join(x.proposals, ", "))
	case unallocatedTemplate:
		values = append(values, "site", string(x.site))
	case uncountedTemplate:
		values = append(values, "resource", string(b.Resource))
	case noRateTemplate, currenciesTemplate:
		values = append(values, "site", string(x.site), "currency", string(x.asked.Unit), "unit", string(b.Unit), "limits", x.limits)
	default:
		values = append(values, "resource", string(b.Resource),
			"asked", accounting.BudgetOf(b.Owner, b.Period, x.asked).Describe(accounting.TotalOf(x.asked.Amount)),
			"allocated", b.Describe(b.Allocated), "charged", b.Describe(b.Charged), "held", b.Describe(b.Held), "entrusted", b.Describe(b.Entrusted),
			"start", b.Start.String(), "end", b.End.String())
	}
	switch template {
	case memberTemplate:
		values = append(values, "used", b.Round(b.Charged.Format(b.Unit)), "reserved", b.Round(b.Held.Format(b.Unit).Plus(b.Entrusted.Format(b.Unit))))
	case outsideTemplate:
		values = append(values, "firstDay", dayOrInstant(b.Start, b.Start.Time()), "lastDay", dayOrInstant(b.End, accounting.LastDay(b.End)))
	}
	return ivoa.NewMessage(now.Time(), level, store.MessageFunds, template, values...)
}

// dayOrInstant writes a grant's bound as its day, unless it has a time of day.
func dayOrInstant(bound accounting.Instant, day time.Time) string {
	at := bound.Time()
	if !at.Equal(at.Truncate(24 * time.Hour)) {
		return bound.String()
	}
	return day.UTC().Format("2 January 2006")
}

// Verdict is a shortage as an obstacle.
func (x Shortage) Verdict(now scheduling.Instant) verdict.Verdict {
	v, b := verdict.Because(verdict.Funds, x.Message(now, ivoa.LevelError).Text), x.budget
	b.Held, b.Entrusted = accounting.Total{}, accounting.Total{}
	uncharged, err := b.Left()
	v.Occupied = x.template == shortTemplate && err == nil && uncharged.Cmp(accounting.TotalOf(x.asked.Amount)) >= 0
	return v
}

// Refusal is a shortage as the reason why an offer can't be accepted.
func (x Shortage) Refusal(now scheduling.Instant) *problem.Problem {
	return problem.Obstructed(problem.CodeFunds, x.Verdict(now))
}

package record

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
)

const (
	// warnAtPercent of an allocation its members and managers are warned, and again at 100.
	warnAtPercent = 80
	// warnBeforeEnd leaves time to use the rest, or to ask for an extension.
	warnBeforeEnd = 14 * 24 * time.Hour
)

// An alert is a warning about an allocation. Its key stays the same while only its figures change.
type alert struct{ key, text string }

// alertsOf returns the warnings about the budgets of a proposal and its member.
func alertsOf(budgets []accounting.Budget, now accounting.Instant) (alerts []alert) {
	for _, b := range budgets {
		part, hasPart := b.PartUsed()
		if !b.Contains(now) || !hasPart {
			continue
		}
		// Hard limits refuse the job that would reach them, so the last half per cent counts as used.
		if percent := math.Round(100 * part); percent >= warnAtPercent {
			alerts = append(alerts, alert{fmt.Sprint(b.Owner.Kind, b.Period, b.Resource, b.Unit, percent >= 100), howMuchIsUsed(b, now)})
		}
		isRenewed := slices.ContainsFunc(budgets, func(next accounting.Budget) bool {
			return next.Owner == b.Owner && next.Resource == b.Resource && next.Contains(b.End)
		})
		if b.Owner.Kind != accounting.KindMember && !isRenewed && b.End.Time().Sub(now.Time()) <= warnBeforeEnd {
			alerts = append(alerts, alert{
				fmt.Sprint(b.Period, b.Resource, b.Unit, b.End),
				fmt.Sprintf("the allocation of %s in %s ends on %s", b.Owner.ID, b.UnitName(), accounting.Day(accounting.LastDay(b.End), now.Time())),
			})
		}
	}
	return alerts
}

func (svc *Service) alertsFor(ctx context.Context, proposal, user string) (alerts []alert, err error) {
	err = svc.Record.View(ctx, func(view accounting.View) error {
		var limits []accounting.Budget
		for _, owner := range []accounting.Owner{accounting.Proposal(accounting.OwnerID(proposal)), accounting.Member(accounting.OwnerID(proposal), accounting.OwnerID(user))} {
			own, _, err := ledger.Budgets(view, accounting.BudgetFilter{Caller: memberOf(proposal, user), Owner: owner, Limited: true}, "", accounting.MaxLimit)
			if err != nil {
				return err
			}
			limits = append(limits, own...)
		}
		alerts = alertsOf(limits, accounting.Instant(svc.Now()))
		return nil
	})
	return alerts, err
}

// BudgetWarnings says which allocations that concern a caller are nearly used up, or end soon.
func (svc *Service) BudgetWarnings(ctx context.Context, caller identity.Caller) (warnings []string) {
	for _, proposal := range concernsOf(caller) {
		alerts, _ := svc.alertsFor(ctx, proposal, caller.User) // the request itself meets a record that can't be read
		for _, a := range alerts {
			warnings = append(warnings, a.text)
		}
	}
	return warnings
}

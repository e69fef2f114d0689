package record

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/problem"
	"starling/node/store"
)

// UsageReport says what sites pledged and delivered in a period, and which of the proposals and users that the
// caller may see used it.
func (svc *Service) UsageReport(ctx context.Context, caller identity.Caller, how *Look, filter accounting.ReportFilter) (report accounting.Report, err error) {
	if filter.By == accounting.ByMonth { // a part of a site's summaries would pass for all
		if err := svc.audit.Permit(ctx, caller, audit.ActionReadAll, "report:"+string(filter.Period)); err != nil {
			return report, err
		}
	}
	filter.Caller, filter.Speeds, filter.Now = audit.Asker(caller), svc.speeds(), accounting.Instant(svc.Now())
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		if err := knownSite(view, filter); err != nil {
			return err
		}
		report, err = ledger.MakeReport(view, filter)
		if err == nil && (filter.By == "" || filter.By == accounting.ByProposal) {
			report.Warnings, err = grantsBeyond(view, filter, report)
		}
		return err
	})
	if filter.Proposal != "" {
		report.Proposals = slices.DeleteFunc(report.Proposals, func(r accounting.OwnerReport) bool { return r.ID != filter.Proposal })
	}
	for _, site := range report.Sites {
		svc.markUnknown(site)
	}
	return report, err
}

// maxNamedGrants is how many grants a report warns of by name.
const maxNamedGrants = 10

// grantsBeyond describes the grants of a report's period that reach beyond its dates. A report goes by the calendar, and a
// grant's use by the period's name.
func grantsBeyond(view accounting.View, filter accounting.ReportFilter, report accounting.Report) (warnings []string, err error) {
	wanted, found := accounting.BudgetFilter{Caller: filter.Caller, Period: filter.Period, Limited: true}, 0
	if filter.Proposal != "" {
		wanted.Owner = accounting.Proposal(filter.Proposal)
	}
	for cursor, more := accounting.Cursor(""), true; more; more = cursor != "" {
		var page []accounting.Budget
		page, cursor, err = ledger.Budgets(view, wanted, cursor, accounting.MaxLimit)
		if err != nil {
			return nil, err
		}
		for _, b := range page {
			if b.Owner.Kind != accounting.KindProposal || report.Start <= b.Start && b.End <= report.End || b.Charged == (accounting.Total{}) {
				continue
			}
			found++
			if found <= maxNamedGrants {
				warnings = append(warnings, describeGrant(b))
			}
		}
	}
	if found > maxNamedGrants {
		warnings = append(warnings, fmt.Sprintf("%d more grants reach beyond these dates", found-maxNamedGrants))
	}
	if found > 0 {
		warnings = slices.Insert(warnings, 0, fmt.Sprintf("a report goes by the calendar, and some grants have other dates; see `starling budgets --period %s`", filter.Period))
	}
	return warnings, nil
}

func describeGrant(b accounting.Budget) string {
	granted := b.Round(b.Allocated.Format(b.Unit))
	if b.State == accounting.Withdrawn {
		granted = "0"
	}
	return fmt.Sprintf("the grant of %s is from %s to %s, and has used %s of %s %s", b.Owner.ID, b.Start.Time().UTC().Format(time.DateOnly),
		accounting.LastDay(b.End).Format(time.DateOnly), b.Round(b.Charged.Format(b.Unit)), granted, b.UnitName())
}

// markUnknown names the figures of a site that are 0 although it has run jobs, unless its tariff is known to state them.
func (svc *Service) markUnknown(site accounting.SiteReport) {
	service := site.Service
	if service == nil || service.Attempts == 0 {
		return
	}
	rates := svc.ratesOf(site.Site)
	states := func(name accounting.Resource) bool {
		return slices.ContainsFunc(rates, func(r digest.Rate) bool { return r.Type == store.CostType(name) })
	}
	if service.EnergyKWh == 0 && !states(accounting.Energy) {
		service.Unknown = append(service.Unknown, accounting.FigureEnergy)
	}
	if service.CarbonKg == 0 && !states(accounting.Carbon) {
		service.Unknown = append(service.Unknown, accounting.FigureCarbon)
	}
}

func (svc *Service) ratesOf(site accounting.NodeName) []digest.Rate {
	if site == accounting.NodeName(svc.Name) {
		return svc.billing.RatesAt(svc.Now().Time())
	}
	if svc.Network != nil {
		for _, k := range svc.Network.Known() {
			if accounting.NodeName(k.Node) == site && k.Slow != nil {
				return k.Slow.Rates
			}
		}
	}
	return nil
}

// knownSite refuses a site that is neither a member nor in the period's report: it is probably misspelt.
func knownSite(view accounting.View, filter accounting.ReportFilter) error {
	if _, member := filter.Speeds[filter.Site]; member || filter.Site == "" {
		return nil
	}
	site := filter.Site
	filter.Site, filter.By = "", accounting.BySite
	all, err := ledger.MakeReport(view, filter)
	var names []string
	for _, s := range all.Sites {
		names = append(names, string(s.Site))
	}
	if err != nil || slices.Contains(names, string(site)) {
		return err
	}
	return &problem.Problem{Code: problem.CodeInvalid, Field: "site", Detail: fmt.Sprintf(
		"there is no site %.64q in %s, only %s", string(site), filter.Period, strings.Join(names, ", "))}
}

// speeds returns the GFLOP/s that each site states of its cores, 0 where it states none.
func (svc *Service) speeds() map[accounting.NodeName]float64 {
	speeds := map[accounting.NodeName]float64{}
	if svc.Network != nil {
		for _, k := range svc.Network.Known() {
			if speeds[accounting.NodeName(k.Node)] = 0; k.Slow != nil {
				speeds[accounting.NodeName(k.Node)] = k.Slow.ComputePerformance
			}
		}
	}
	speeds[accounting.NodeName(svc.Name)] = svc.Site.ComputePerformance
	return speeds
}

// Pledge changes what this site promises for a period, and returns its whole pledge.
func (svc *Service) Pledge(ctx context.Context, caller identity.Caller, order accounting.Pledge) (accounting.Pledge, error) {
	here := accounting.NodeName(svc.Name)
	did, err := svc.mayOrder(caller, audit.ActionPledge, "pledge:"+string(order.Period))
	if err != nil {
		return order, err
	}
	if order.Node != "" && order.Node != here {
		return order, problem.New(problem.CodeForbidden, "a site pledges only for itself, and this is %s: ask the node of %.64s", here, order.Node)
	}
	if err := svc.Require(feature.Pledges, "pledging"); err != nil {
		return order, err
	}
	order.Node, order.Speed, order.Time = here, svc.Site.ComputePerformance, accounting.Instant(svc.Now())
	var amounts []string
	for i, q := range order.Amounts {
		if unit := accounting.PledgeUnit(q.Name); unit != "" {
			if q, err = pledgedIn(q, unit); err != nil {
				return order, &problem.Problem{Code: problem.CodeInvalid, Field: fmt.Sprintf("/amounts/%d", i), Detail: err.Error()}
			}
		}
		order.Amounts[i], amounts = q, append(amounts, fmt.Sprintf("%s %s %s", q.Name, q.Amount.Format(q.Unit), q.Unit))
	}
	did.Reason = strings.Join(amounts, ", ") // the ledger keeps only the latest
	try := func(view accounting.View) error {
		_, err := ledger.Try(view, order)
		return err
	}
	if err := svc.onRecord(ctx, try); err != nil {
		return order, err
	}
	if err := svc.record(ctx, did, order, "starling report shows whether it is done"); err != nil {
		return order, err
	}
	whole := accounting.Pledge{Node: here, Period: order.Period, Amounts: []accounting.Quantity{}, Time: order.Time}
	err = svc.onRecord(ctx, func(view accounting.View) error {
		pledges, err := ledger.Pledges(view)
		if i := slices.IndexFunc(pledges, func(p accounting.Pledge) bool { return p.Node == here && p.Period == order.Period }); i >= 0 {
			whole = pledges[i]
		}
		if err != nil {
			return err
		}
		return try(view) // an overlapping pledge may have come first
	})
	return whole, err
}

// pledgedIn converts an amount. It must have a unit: the resources are named for seconds, and pledged in hours.
func pledgedIn(q accounting.Quantity, unit accounting.Unit) (accounting.Quantity, error) {
	if q.Unit == "" {
		return q, fmt.Errorf("%s needs a unit, such as %s", q.Name, unit)
	}
	return accounting.ConvertUnit(q, unit)
}

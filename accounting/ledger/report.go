package ledger

import (
	"cmp"
	"maps"
	"math"
	"math/big"
	"slices"
	"time"

	"starling/accounting"
)

// reporter makes one report.
type reporter struct {
	accounting.ReportFilter
	state      *state
	start, end time.Time
	pledges    []accounting.Pledge // that overlap the period
	speeds     map[usageKey]float64
}

// MakeReport reads the pledges and the usage totals of a period. While an upgrade is not finalised there
// are no totals yet, and it reads every attempt.
func MakeReport(view accounting.View, filter accounting.ReportFilter) (report accounting.Report, err error) {
	r := reporter{ReportFilter: filter, state: &state{under: view, staged: map[string][]byte{}}, speeds: map[usageKey]float64{}}
	r.Reference = cmp.Or(r.Reference, accounting.ReferenceSpeed)
	if r.start, r.end, err = filter.Period.ReportDates(); err != nil {
		return report, err
	}
	if err := r.state.beginTotals(); err != nil {
		return report, err
	}
	if r.pledges, err = Pledges(view); err != nil {
		return report, err
	}
	r.pledges = slices.DeleteFunc(r.pledges, func(p accounting.Pledge) bool { return r.overlap(p) <= 0 || !r.covers(p.Node) })
	report = accounting.Report{Period: r.Period, Start: accounting.At(r.start), End: accounting.At(r.end), Reference: r.Reference}
	wanted := func(by accounting.Breakdown) bool {
		return err == nil && (r.By == by || r.By == "" && by != accounting.ByMonth)
	}
	if wanted(accounting.BySite) {
		report.Sites, err = r.sites()
	}
	if wanted(accounting.ByProposal) {
		report.Proposals, err = r.owners(accounting.KindProposal)
	}
	if wanted(accounting.ByUser) {
		report.Users, err = r.owners(accounting.KindUser)
	}
	if wanted(accounting.ByMonth) {
		report.Months, err = r.months()
	}
	return report, err
}

func (r *reporter) covers(site accounting.NodeName) bool { return r.Site == "" || r.Site == site }

// overlap is how many seconds of a pledge's period lie in the report's.
func (r *reporter) overlap(p accounting.Pledge) float64 {
	start, end, _ := p.Period.Dates()
	return float64(min(end.Unix(), r.end.Unix()) - max(start.Unix(), r.start.Unix()))
}

// speed is a site's in a month; 0 if it states none.
func (r *reporter) speed(site accounting.NodeName, month accounting.Period) float64 {
	key := usageKey{site: site, month: month}
	if speed, known := r.speeds[key]; known {
		return speed
	}
	r.speeds[key] = r.Speeds[site]
	at, _, _ := month.Dates()
	for _, p := range r.pledges {
		if start, end, _ := p.Period.Dates(); p.Node == site && p.Speed > 0 && !at.Before(start) && at.Before(end) {
			r.speeds[key] = p.Speed
		}
	}
	return r.speeds[key]
}

func (r *reporter) normalised(coreHours, speed float64) float64 {
	return coreHours * cmp.Or(speed, r.Reference) / r.Reference
}

// totals visits the period's totals of one kind that the caller may see. Everybody sees those of sites.
func (r *reporter) totals(kind accounting.OwnerKind, visit func(usageKey, usageRow)) error {
	for month := r.start; month.Before(r.end); month = month.AddDate(0, 1, 0) {
		name := month.Format(accounting.MonthLayout)
		var prefixes [][]byte
		for _, o := range r.Caller.Owners() {
			if o.Kind == kind {
				prefixes = append(prefixes, nameKey(tagUsage, string(kind), name, string(o.ID)))
			}
		}
		if r.Caller.All || kind == accounting.KindNode {
			prefixes = [][]byte{nameKey(tagUsage, string(kind), name)}
		}
		for _, prefix := range prefixes {
			if err := r.scan(prefix, visit); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *reporter) scan(prefix []byte, visit func(usageKey, usageRow)) error {
	rows := r.state.under.Scan(accounting.Prefix(prefix))
	if len(r.state.staged) > 0 { // the totals were made for this report
		rows = func(yield func(k, v []byte) bool) {
			for _, k := range r.state.keys(prefix) {
				if !yield(k, r.state.get(k)) {
					return
				}
			}
		}
	}
	for k, value := range rows {
		key, err := readUsageKey(k)
		if err != nil {
			return err
		}
		row, err := readUsageRow(value)
		if err != nil {
			return err
		}
		if r.covers(key.site) {
			visit(key, row)
		}
	}
	return nil
}

// seconds is a total in its standard unit.
func seconds(t accounting.Total) float64 {
	const millionths = 1e6
	if t.Cmp(accounting.TotalOf(math.MaxInt64)) <= 0 {
		return float64(t.Amount()) / millionths
	}
	large, _ := new(big.Float).SetInt(t.Int()).Float64()
	return large / millionths
}

func (r *reporter) add(sum *accounting.Capacity, key usageKey, row usageRow) {
	coreHours := seconds(row.used[usedCores]) / 3600
	sum.CoreHours += coreHours
	sum.NormalisedCoreHours += r.normalised(coreHours, r.speed(key.site, key.month))
	sum.GPUHours += seconds(row.used[usedGPUs]) / 3600
	sum.StorageBytes += seconds(row.used[usedStorage]) * (1 << 30) / r.end.Sub(r.start).Seconds()
}

// addPledge counts the part of a pledge that falls into the period.
func (r *reporter) addPledge(sum *accounting.Capacity, p accounting.Pledge) {
	start, end, _ := p.Period.Dates()
	part := r.overlap(p) / end.Sub(start).Seconds()
	for _, q := range p.Amounts {
		switch q.Name {
		case accounting.CoreSeconds:
			sum.CoreHours += q.Value() * part
			sum.NormalisedCoreHours += r.normalised(q.Value()*part, cmp.Or(p.Speed, r.Speeds[p.Node]))
		case accounting.GPUSeconds:
			sum.GPUHours += q.Value() * part
		case accounting.Storage:
			sum.StorageBytes += q.Value() * r.overlap(p) / r.end.Sub(r.start).Seconds()
		}
	}
}

func (r *reporter) sites() (list []accounting.SiteReport, err error) {
	lastMonth := accounting.Period(r.end.AddDate(0, -1, 0).Format(accounting.MonthLayout))
	sites := map[accounting.NodeName]*accounting.SiteReport{}
	of := func(site accounting.NodeName) *accounting.SiteReport {
		if sites[site] == nil {
			sites[site] = &accounting.SiteReport{Site: site, Speed: r.speed(site, lastMonth)}
		}
		return sites[site]
	}
	for site := range r.Speeds {
		if r.covers(site) {
			of(site)
		}
	}
	for _, p := range r.pledges {
		r.addPledge(&of(p.Node).Pledged, p)
	}
	service, err := r.serviceTotals()
	if err != nil {
		return nil, err
	}
	for site := range service {
		of(site)
	}
	err = r.totals(accounting.KindNode, func(key usageKey, row usageRow) {
		s := of(key.site)
		s.Attempts += row.attempts
		r.add(&s.Delivered, key, row)
	})
	for _, site := range slices.Sorted(maps.Keys(sites)) {
		s := sites[site]
		s.Utilisation = accounting.Utilisation{
			Cores: fraction(s.Delivered.CoreHours, s.Pledged.CoreHours), GPUs: fraction(s.Delivered.GPUHours, s.Pledged.GPUHours),
			Storage: fraction(s.Delivered.StorageBytes, s.Pledged.StorageBytes),
		}
		s.Pledged, s.Delivered = rounded(s.Pledged), rounded(s.Delivered)
		if err == nil && r.state.has([]byte{tagServiceKept}) {
			s.Service = service[site].report()
			s.Service.Availability, err = r.availability(site)
		}
		list = append(list, *s)
	}
	return list, err
}

func (r *reporter) owners(kind accounting.OwnerKind) (list []accounting.OwnerReport, err error) {
	index := map[accounting.OwnerID]int{}
	if err := r.totals(kind, func(key usageKey, row usageRow) {
		i, known := index[key.owner]
		if !known {
			i, list = len(list), append(list, accounting.OwnerReport{ID: key.owner})
			index[key.owner] = i
		}
		list[i].Attempts += row.attempts
		r.add(&list[i].Used, key, row)
	}); err != nil {
		return nil, err
	}
	for i, o := range list {
		known, err := r.state.owner(accounting.Owner{Kind: kind, ID: o.ID})
		if err != nil {
			return nil, err
		}
		list[i].Name, list[i].Used = known.Name, rounded(o.Used)
	}
	slices.SortFunc(list, func(a, b accounting.OwnerReport) int {
		return cmp.Or(cmp.Compare(b.Used.NormalisedCoreHours, a.Used.NormalisedCoreHours), cmp.Compare(a.ID, b.ID))
	})
	return list, nil
}

func (r *reporter) months() (list []accounting.MonthReport, err error) {
	err = r.totals(accounting.KindProposal, func(key usageKey, row usageRow) {
		list = append(list, accounting.MonthReport{
			Month: key.month, Site: key.site, Proposal: key.owner, Cores: key.cores, Attempts: row.attempts,
			CoreSeconds: seconds(row.used[usedCores]), CPUSeconds: seconds(row.used[usedCPU]), FirstEnd: row.firstEnd, LastEnd: row.lastEnd,
		})
	})
	return list, err
}

// rounded drops the digits that only floating point has made.
func rounded(c accounting.Capacity) accounting.Capacity {
	hours := func(h float64) float64 { return math.Round(h*1e6) / 1e6 }
	return accounting.Capacity{
		CoreHours: hours(c.CoreHours), NormalisedCoreHours: hours(c.NormalisedCoreHours), GPUHours: hours(c.GPUHours), StorageBytes: math.Round(c.StorageBytes),
	}
}

func fraction(delivered, pledged float64) *float64 {
	if pledged == 0 {
		return nil
	}
	f := math.Round(delivered/pledged*1e9) / 1e9
	return &f
}

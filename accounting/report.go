package accounting

import (
	"strings"
	"time"
)

// A Breakdown is one table of a report.
type Breakdown string

// The breakdowns. ByMonth is by month, site, proposal and cores, as APEL wants it.
const (
	BySite     Breakdown = "site"
	ByProposal Breakdown = "proposal"
	ByUser     Breakdown = "user"
	ByMonth    Breakdown = "month"
)

// ReferenceSpeed is the GFLOP/s of the core whose hours a report counts as normalised, unless it is told another.
const ReferenceSpeed = 10.0

// A ReportFilter says what a report is about.
type ReportFilter struct {
	Caller    Caller
	Period    Period // see ReportDates
	Now       Instant
	Site      NodeName  // "": all
	By        Breakdown // "": site, proposal and user
	Proposal  OwnerID   // "": all; only with ByProposal
	Reference float64   // GFLOP/s
	// Speeds are what the federation's sites state now, 0 for those that state none. The speed in a pledge wins.
	Speeds map[NodeName]float64
}

// maxReportYears bounds a report, which reads each month.
const maxReportYears = 100

// ReportDates is Dates, and also reads a quarter (2026Q4) and a range that includes both ends (2026-04..2027-03).
// Pledges can't have these: older programs would refuse them.
func (p Period) ReportDates() (start, end time.Time, err error) {
	first, last, isRange := strings.Cut(string(p), "..")
	if !isRange {
		last = first
	}
	start, _, badFirst := quarterOrDates(first)
	_, end, badLast := quarterOrDates(last)
	switch {
	case badFirst != nil || badLast != nil:
		err = Invalid("period", "%.40q is not a semester (2026B), year (2026), quarter (2026Q4), month (2026-12) or range (2026-04..2027-03)", string(p))
	case !start.Before(end):
		err = Invalid("period", "%s ends before it begins", p)
	case end.After(start.AddDate(maxReportYears, 0, 0)):
		err = Invalid("period", "%s is longer than %d years", p, maxReportYears)
	}
	return start, end, err
}

func quarterOrDates(name string) (start, end time.Time, err error) {
	year, quarter, _ := strings.Cut(name, "Q")
	if year = strings.TrimSuffix(year, "-"); len(year) != len("2026") || len(quarter) != 1 || quarter < "1" || quarter > "4" {
		return Period(name).Dates()
	}
	start, _, err = Period(year).Dates()
	start = start.AddDate(0, 3*int(quarter[0]-'1'), 0)
	return start, start.AddDate(0, 3, 0), err
}

// A Report says what sites pledged and delivered, and who used it. Attempts count in the month in which they ended.
type Report struct {
	Period    Period       `json:"period"`
	Start     Instant      `json:"start"`
	End       Instant      `json:"end"`
	Reference float64      `json:"reference"` // GFLOP/s of a normalised core
	Sites     []SiteReport `json:"sites,omitempty"`
	// Proposals and Users are those that the caller may see, the largest first.
	Proposals []OwnerReport `json:"proposals,omitempty"`
	Users     []OwnerReport `json:"users,omitempty"`
	Months    []MonthReport `json:"months,omitempty"`
	// Warnings name the grants of the period's name that reach beyond its dates, and so beyond these figures.
	Warnings []string `json:"warnings,omitempty"`
}

// Capacity is an amount of what sites pledge.
type Capacity struct {
	CoreHours float64 `json:"coreHours"`
	// NormalisedCoreHours are those of a core of the reference speed. A site that states no speed counts 1:1.
	NormalisedCoreHours float64 `json:"normalisedCoreHours"`
	GPUHours            float64 `json:"gpuHours"`
	// StorageBytes is the mean over the whole period.
	StorageBytes float64 `json:"storageBytes"`
}

// Plus is the sum of two capacities.
func (c Capacity) Plus(o Capacity) Capacity {
	return Capacity{c.CoreHours + o.CoreHours, c.NormalisedCoreHours + o.NormalisedCoreHours, c.GPUHours + o.GPUHours, c.StorageBytes + o.StorageBytes}
}

// A SiteReport is one site's line.
type SiteReport struct {
	Site      NodeName `json:"site"`
	Speed     float64  `json:"speed,omitzero"` // GFLOP/s of a core, at the end of the period
	Attempts  int64    `json:"attempts"`
	Pledged   Capacity `json:"pledged"`
	Delivered Capacity `json:"delivered"`
	// Utilisation is delivered over pledged, of what was pledged.
	Utilisation Utilisation `json:"utilisation"`
	// Service is nil until the ledger keeps its totals.
	Service *ServiceReport `json:"service,omitempty"`
}

// Utilisation holds fractions; nil where nothing was pledged.
type Utilisation struct {
	Cores   *float64 `json:"cores,omitempty"`
	GPUs    *float64 `json:"gpus,omitempty"`
	Storage *float64 `json:"storage,omitempty"`
}

// An OwnerReport is what a proposal or a user has used.
type OwnerReport struct {
	ID       OwnerID  `json:"id"` // "" among proposals: work without one
	Name     string   `json:"name,omitempty"`
	Attempts int64    `json:"attempts"`
	Used     Capacity `json:"used"`
}

// A MonthReport sums the attempts of one month, site and proposal that had the same number of cores.
type MonthReport struct {
	Month       Period   `json:"month"`
	Site        NodeName `json:"site"`
	Proposal    OwnerID  `json:"proposal,omitempty"`
	Cores       int64    `json:"cores"`
	Attempts    int64    `json:"attempts"`
	CoreSeconds float64  `json:"coreSeconds"`
	CPUSeconds  float64  `json:"cpuSeconds"` // as far as executors have measured them
	FirstEnd    Instant  `json:"firstEnd"`
	LastEnd     Instant  `json:"lastEnd"`
}

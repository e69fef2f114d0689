package accounting

import (
	"math"
	"strings"
)

// serviceSince is the version of the commands from which the ledger keeps the totals of a ServiceReport.
const serviceSince = 6

// KeepsServiceTotals reports whether every program that can apply a command also keeps those totals.
func KeepsServiceTotals(c Command) bool { return ours.versionOf(c) >= serviceSince }

// A ServiceReport says how well a site has served in a period.
type ServiceReport struct {
	// Attempts are those that the figures cover. Unlike a SiteReport's, they include the lost and the superseded.
	Attempts int64           `json:"attempts"`
	Waits    *Waits          `json:"waits,omitempty"`
	Failures map[Cause]int64 `json:"failures,omitempty"`
	// Availability is the fraction of the observed time in which other sites could reach it; nil if none was observed.
	Availability *float64 `json:"availability,omitempty"`
	EnergyKWh    float64  `json:"energyKWh"`
	CarbonKg     float64  `json:"carbonKg"`
	// Unknown are the figures that are 0 only because the site's tariff doesn't state them.
	Unknown []Figure `json:"unknown,omitempty"`
}

// A Figure is a member of a ServiceReport.
type Figure string

// The figures that can be unknown.
const (
	FigureEnergy Figure = "energyKWh"
	FigureCarbon Figure = "carbonKg"
)

// Waits says how long jobs took to start. The percentiles are upper bounds, from a histogram.
type Waits struct {
	Jobs          int64   `json:"jobs"`
	MeanSeconds   float64 `json:"meanSeconds"`
	MedianSeconds float64 `json:"medianSeconds"`
	P95Seconds    float64 `json:"p95Seconds"`
}

// causesSince is the version of the commands in which a completion can state its Cause.
const causesSince = 9

// A Cause is why attempts fail. The ledger stores causes, so CauseOf must not change: the node states any other in the completion.
type Cause string

// The causes.
const (
	CauseProgram  Cause = "program"
	CauseMemory   Cause = "memory"
	CauseTime     Cause = "time"
	CauseInputs   Cause = "inputs"
	CauseResults  Cause = "results"
	CauseDisk     Cause = "disk"
	CauseExecutor Cause = "executor"
	CauseLost     Cause = "lost"
	CauseOther    Cause = "other"
)

// Causes lists them all, the job's own first.
func Causes() []Cause {
	return []Cause{CauseProgram, CauseMemory, CauseTime, CauseInputs, CauseResults, CauseDisk, CauseExecutor, CauseLost, CauseOther}
}

// CauseOf returns the cause that was stated for an attempt, or else infers it from what executors of all releases say. It
// is "" for one that hasn't failed, as when it was cancelled or preempted.
func CauseOf(h *HistoryEntry) Cause {
	switch {
	case h.Cause != "":
		return h.Cause
	case h.Superseded, h.Phase == Stalled:
		return CauseLost
	case h.Failure == nil && h.Phase == Failed:
		return CauseOther
	case h.Failure == nil, h.Phase == Completed:
		return ""
	}
	switch code := h.Failure.Code; {
	case code == 602:
		return CauseTime
	case code == 603:
		return CauseInputs
	case code == 604:
		return CauseDisk
	case code == 605:
		return CauseLost
	case code == 606, code == 607:
		return CauseExecutor
	case code == 608:
		return CauseResults
	case code == 601, h.Phase != Failed:
		return ""
	case code == 128+9 && strings.Contains(h.Failure.Message, "GiB of memory; book more"):
		return CauseMemory
	case 0 < code && code <= math.MaxUint8:
		return CauseProgram
	}
	return CauseOther
}

package export

import (
	"encoding/csv"
	"io"
	"strconv"
	"strings"

	"starling/accounting"
)

// WriteReportCSV writes a report as CSV (RFC 4180). A row is a site, a proposal or a user, as the first
// column says; what doesn't apply is empty.
func WriteReportCSV(to io.Writer, r accounting.Report) error {
	columns := []string{
		"row", "period", "id", "name", "attempts", "core_hours", "normalised_core_hours", "gpu_hours", "storage_bytes",
		"pledged_core_hours", "pledged_normalised_core_hours", "pledged_gpu_hours", "pledged_storage_bytes",
		"core_utilisation", "gpu_utilisation", "storage_utilisation", "gflops_per_core",
		"availability", "mean_wait_seconds", "median_wait_seconds", "p95_wait_seconds", "energy_kwh", "carbon_kg",
	}
	for _, cause := range accounting.Causes() {
		columns = append(columns, "failed_"+string(cause))
	}
	columns = append(columns, "unknown")
	rows := [][]string{columns}
	begin := func(by accounting.Breakdown, id, name string, attempts int64, used accounting.Capacity) []string {
		return append([]string{string(by), string(r.Period), csvText(id), csvText(name), strconv.FormatInt(attempts, 10)}, capacityCells(used)...)
	}
	for _, s := range r.Sites {
		row := append(begin(accounting.BySite, string(s.Site), "", s.Attempts, s.Delivered), capacityCells(s.Pledged)...)
		speed := &s.Speed
		if s.Speed == 0 {
			speed = nil
		}
		for _, value := range []*float64{s.Utilisation.Cores, s.Utilisation.GPUs, s.Utilisation.Storage, speed} {
			cell := ""
			if value != nil {
				cell = decimal(*value)
			}
			row = append(row, cell)
		}
		row = append(row, serviceCells(s.Service)...)
		rows = append(rows, append(row, make([]string, len(columns)-len(row))...))
	}
	addOwners := func(by accounting.Breakdown, owners []accounting.OwnerReport) {
		for _, o := range owners {
			row := make([]string, len(columns))
			copy(row, begin(by, string(o.ID), o.Name, o.Attempts, o.Used))
			rows = append(rows, row)
		}
	}
	addOwners(accounting.ByProposal, r.Proposals)
	addOwners(accounting.ByUser, r.Users)
	w := csv.NewWriter(to)
	w.UseCRLF = true
	return w.WriteAll(rows)
}

func serviceCells(s *accounting.ServiceReport) []string {
	if s == nil {
		return nil
	}
	var availability, mean, median, p95 string
	if s.Availability != nil {
		availability = decimal(*s.Availability)
	}
	if w := s.Waits; w != nil {
		mean, median, p95 = decimal(w.MeanSeconds), decimal(w.MedianSeconds), decimal(w.P95Seconds)
	}
	cells := []string{availability, mean, median, p95, decimal(s.EnergyKWh), decimal(s.CarbonKg)}
	for _, cause := range accounting.Causes() {
		cells = append(cells, strconv.FormatInt(s.Failures[cause], 10))
	}
	var unknown []string
	for _, figure := range s.Unknown {
		unknown = append(unknown, map[accounting.Figure]string{accounting.FigureEnergy: "energy_kwh", accounting.FigureCarbon: "carbon_kg"}[figure])
	}
	return append(cells, strings.Join(unknown, " "))
}

func capacityCells(c accounting.Capacity) []string {
	return []string{decimal(c.CoreHours), decimal(c.NormalisedCoreHours), decimal(c.GPUHours), decimal(c.StorageBytes)}
}

func decimal(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }

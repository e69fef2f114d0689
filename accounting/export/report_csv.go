package export

import (
	"encoding/csv"
	"io"
	"strconv"

	"starling/accounting"
)

// WriteReportCSV writes a report as CSV (RFC 4180). A row is a site, a proposal or a user, as the first
// column says; what doesn't apply is empty.
func WriteReportCSV(to io.Writer, r accounting.Report) error {
	columns := []string{
		"row", "period", "id", "name", "attempts", "core_hours", "normalised_core_hours", "gpu_hours", "storage_bytes",
		"pledged_core_hours", "pledged_normalised_core_hours", "pledged_gpu_hours", "pledged_storage_bytes",
		"core_utilisation", "gpu_utilisation", "storage_utilisation", "gflops_per_core",
	}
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
		rows = append(rows, row)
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

func capacityCells(c accounting.Capacity) []string {
	return []string{decimal(c.CoreHours), decimal(c.NormalisedCoreHours), decimal(c.GPUHours), decimal(c.StorageBytes)}
}

func decimal(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }

package export

import (
	"cmp"
	"io"
	"maps"
	"slices"

	"starling/accounting"
)

// WriteUseCSV writes the final report: each budget's charges, with a column for each site that has charged any.
// The cells of a budget without a breakdown are empty.
func WriteUseCSV(to io.Writer, budgets []BudgetRow) error {
	charging := map[accounting.NodeName]accounting.Decimal{}
	for _, b := range budgets {
		if b.Use != nil {
			maps.Copy(charging, b.Use.Sites)
		}
	}
	sites := slices.Sorted(maps.Keys(charging))
	columns := []string{"owner", "name", "investigator", "period", "resource", "unit", "granted", "used"}
	for _, site := range sites {
		columns = append(columns, Text(string(site)))
	}
	rows := [][]string{append(columns, "archived", "firstDay", "lastDay", "state")}
	for _, b := range budgets {
		b = b.shown()
		row := slices.Concat([]string{Text(b.Owner.String()), Text(b.OwnerName), Text(b.Investigator), Text(string(b.Period))},
			ResourceCells(b.BudgetID), []string{AmountCell(b.BudgetID, b.Granted), AmountCell(b.BudgetID, b.Used)})
		parts := make([]string, len(sites)+1)
		if b.Use != nil {
			for i, site := range sites {
				parts[i] = AmountCell(b.BudgetID, cmp.Or(b.Use.Sites[site], "0"))
			}
			parts[len(sites)] = AmountCell(b.BudgetID, cmp.Or(b.Use.Archived, "0"))
		}
		rows = append(rows, slices.Concat(row, parts, []string{b.firstDay(), b.lastDay(), b.stateCell()}))
	}
	return writeCSV(to, rows)
}

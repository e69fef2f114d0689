package export

import (
	"encoding/csv"
	"io"
	"strconv"
	"strings"

	"starling/accounting"
)

// HistoryColumns are those of the history as CSV, a row an attempt. They are only
// ever added to, at the end. Amounts of several resources stand in one column, as
// "core-seconds=30 s; total-time=612.5 s"; the usual ones have columns of their own, too,
// with numbers alone: what was charged, and used in seconds, kWh and kg.
func HistoryColumns() []string {
	return []string{
		"historyRef", "session", "attempt", "phase", "pending", "node", "executor", "executorName",
		"tag", "programme", "proposal", "user", "group", "period",
		"opened", "started", "stalled", "ended", "updated",
		"used", "estimated", "charged", "tariff", "failureCode", "failure", "trace",
		"name", "exitCode", "cost", "currency", "estimatedCost", "totalTime", "coreSeconds", "memoryGiBSeconds", "gpuSeconds", "energy", "carbon",
	}
}

// EntryColumns are those of an account's entries as CSV. They are only ever added
// to, at the end.
func EntryColumns() []string {
	return []string{
		"account", "number", "time", "amount", "unit", "kind", "session", "historyRef", "hold", "adjustment", "tariff", "counter", "pending",
	}
}

// WriteHistoryCSV writes attempts as CSV (RFC 4180), one after the other and
// without the names of the columns. What was used is by the newest word, and so is
// what was charged.
func WriteHistoryCSV(to io.Writer, page []accounting.HistoryEntry) error {
	rows := make([][]string, len(page))
	for i := range page {
		rows[i] = historyCells(&page[i])
	}
	return writeCSV(to, rows)
}

// WriteEntriesCSV writes entries as CSV, without the names of the columns.
func WriteEntriesCSV(to io.Writer, page []accounting.Entry) error {
	rows := make([][]string, len(page))
	for i, e := range page {
		rows[i] = []string{
			e.Account.String(), strconv.FormatUint(e.Number, 10), csvTime(e.Time), string(e.Amount), csvText(string(e.Unit)), string(e.Kind),
			string(e.Session), string(e.HistoryRef), string(e.Hold), string(e.Adjustment), csvText(string(e.Tariff)), e.Counter.String(),
			csvFlag(e.Pending),
		}
	}
	return writeCSV(to, rows)
}

// WriteColumns writes the row that names the columns.
func WriteColumns(to io.Writer, columns []string) error { return writeCSV(to, [][]string{columns}) }

// WriteRows writes rows as CSV. Cells that anybody may have chosen must have been through Text.
func WriteRows(to io.Writer, rows [][]string) error { return writeCSV(to, rows) }

// Text makes a cell safe to open in a spreadsheet, and to print.
func Text(value string) string { return csvText(value) }

func writeCSV(to io.Writer, rows [][]string) error {
	w := csv.NewWriter(to)
	w.UseCRLF = true
	return w.WriteAll(rows)
}

func historyCells(e *accounting.HistoryEntry) []string {
	used, code, failure := e.Resources, "", ""
	if e.Corrected != nil {
		used = e.Corrected.Resources
	}
	if e.Failure != nil {
		code, failure = strconv.Itoa(e.Failure.Code), e.Failure.Message
	}
	exitCode := ""
	if e.ExitCode != nil {
		exitCode = strconv.Itoa(*e.ExitCode)
	}
	o, billed := e.Owners, e.Billed()
	cost, currency := amountOf(billed, accounting.Monetary)
	estimated, _ := amountOf(e.Estimate, accounting.Monetary)
	numbers := []string{csvText(e.Name), exitCode, cost, csvText(currency), estimated}
	for _, name := range []accounting.Resource{accounting.TotalTime, accounting.CoreSeconds, accounting.MemoryGiBSeconds, accounting.GPUSeconds} {
		number, _ := amountOf(used, name)
		numbers = append(numbers, number)
	}
	for _, name := range []accounting.Resource{accounting.Energy, accounting.Carbon} {
		number, _ := amountOf(billed, name)
		numbers = append(numbers, number)
	}
	return append([]string{
		string(e.HistoryRef), string(e.Session), strconv.Itoa(e.Attempt), string(e.Phase), csvFlag(e.Pending),
		csvText(string(e.Node)), string(e.Executor), csvText(e.ExecutorName),
		csvText(string(o.TAG.ID)), csvText(string(o.Programme.ID)), csvText(string(o.Proposal.ID)), csvText(string(o.User.ID)),
		csvText(string(o.Group.ID)), csvText(string(e.Period)),
		csvTime(e.Opened), csvTime(e.Started), csvTime(e.Stalled), csvTime(e.Ended), csvTime(e.Updated),
		csvAmounts(used), csvAmounts(e.Estimate), csvAmounts(billed), csvText(string(e.Tariff)), code, csvText(failure), string(e.Trace),
	}, numbers...)
}

// amountOf is the amount of one resource as a number, and its unit; "" where there is none.
func amountOf(list []accounting.Quantity, name accounting.Resource) (number, unit string) {
	for _, q := range list {
		if q.Name == name {
			return string(q.Amount.Format(q.Unit)), string(q.Unit)
		}
	}
	return "", ""
}

func csvTime(at accounting.Instant) string {
	if at == 0 {
		return ""
	}
	return at.String()
}

func csvFlag(is bool) string {
	if is {
		return "true"
	}
	return ""
}

func csvAmounts(list []accounting.Quantity) string {
	parts := make([]string, len(list))
	for i, q := range list {
		parts[i] = strings.TrimSpace(string(q.Name) + "=" + string(q.Amount.Format(q.Unit)) + " " + string(q.Unit))
	}
	return csvText(strings.Join(parts, "; "))
}

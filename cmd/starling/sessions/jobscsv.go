package sessions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/accounting"
	"starling/accounting/export"
	"starling/api/client"
	"starling/api/cost"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// writeJobCSV writes a row for each run of an array, or for one job.
func writeJobCSV(ctx context.Context, a *cli.App, c *client.Client, job *ivoa.Session) error {
	if job.Array == nil {
		return writeJobsCSV(ctx, a, c, &ivoa.SessionList{Sessions: []*ivoa.Session{job}})
	}
	list, err := c.Parts(ctx, job.UUID(), time.Time{})
	if err == nil {
		err = writeJobsCSV(ctx, a, c, list)
	}
	if err == nil && len(list.Sessions) < int(job.Array.Runs) {
		return fmt.Errorf("only %d of %d runs have a row: the others were not submitted, or have expired", len(list.Sessions), job.Array.Runs)
	}
	return err
}

// writeJobsCSV writes exact values, and leaves empty what isn't known. Columns are only ever added, at the end.
func writeJobsCSV(ctx context.Context, a *cli.App, c *client.Client, list *ivoa.SessionList) error {
	attempts, err := attemptsByJob(ctx, c, list.Sessions)
	if err != nil {
		return err
	}
	stated, err := othersCosts(ctx, c, a.Proposal, slices.DeleteFunc(slices.Clone(list.Sessions), func(s *ivoa.Session) bool { return attempts[s.UUID()] != nil }))
	if err != nil {
		return err
	}
	rows := [][]string{strings.Fields("id name partOf index user site phase exitStatus created started ended seconds cores memoryGiB cpuSeconds peakMemoryBytes attempts cost currency")}
	for _, s := range list.Sessions {
		row := s.Row()
		costs := costCells(s, attempts[row.UUID])
		if parts := stated[row.UUID]; parts != nil && attempts[row.UUID] == nil {
			costs = statedCells(s, parts)
		}
		rows = append(rows, slices.Concat(
			[]string{row.UUID, export.Text(row.Name), export.Text(s.PartOf), export.Text(s.Part), export.Text(row.User), export.Text(row.Site), export.Text(string(s.Phase)), numberCell(s.ExitCode)},
			timeCells(s), usageCells(s), costs))
	}
	if err := export.WriteRows(a.Out, rows); err != nil {
		return err
	}
	adviseOnArrays(a, list.Sessions)
	if silent := warnings(list.Messages); len(silent) > 0 {
		printMessages(a, silent)
		return errors.New("the table may lack jobs of those sites")
	}
	return nil
}

// adviseOnArrays says where the costs are that the row of an array lacks.
func adviseOnArrays(a *cli.App, jobs []*ivoa.Session) {
	switch first := slices.IndexFunc(jobs, func(s *ivoa.Session) bool { return s.Array != nil }); {
	case first < 0:
	case a.Proposal != "":
		cli.Say(a.Err, "an array's row has no cost; add --part-of ARRAY for its runs, or see `starling statement --proposal %s -o csv`", display.ShellWord(a.Proposal))
	default:
		cli.Say(a.Err, "an array's row has no cost; name the array for its runs and their costs, as in `starling jobs %s -o csv`", jobs[first].UUID())
	}
}

// attemptsByJob reads the history from the time of the oldest job on.
func attemptsByJob(ctx context.Context, c *client.Client, jobs []*ivoa.Session) (map[string][]accounting.HistoryEntry, error) {
	if len(jobs) == 0 {
		return nil, nil
	}
	history, err := c.History(ctx, client.HistoryFilter{Since: firstCreated(jobs).Add(-time.Minute), Limit: 1000}, true) // sites' clocks differ
	if err != nil {
		return nil, err
	}
	byJob := map[string][]accounting.HistoryEntry{}
	for _, attempt := range history.History {
		byJob[string(attempt.Session)] = append(byJob[string(attempt.Session)], attempt)
	}
	return byJob, nil
}

// othersCosts finds jobs in their proposal's statements, since the history has only the reader's own. A job can be in
// those of several periods.
func othersCosts(ctx context.Context, c *client.Client, proposal string, jobs []*ivoa.Session) (map[string][]accounting.SessionStatement, error) {
	if proposal == "" || len(jobs) == 0 {
		return nil, nil
	}
	list, err := c.ProposalBudgets(ctx, proposal)
	if err != nil {
		return nil, err
	}
	byJob := map[string][]accounting.SessionStatement{}
	return byJob, eachCharged(ctx, c, list.Budgets, jobs, func(job accounting.SessionStatement) {
		byJob[string(job.Session)] = append(byJob[string(job.Session)], job)
	})
}

func numberCell[N int64 | float64](n *N) string {
	if n == nil {
		return ""
	}
	return strconv.FormatFloat(float64(*n), 'f', -1, 64)
}

func timeCells(s *ivoa.Session) (cells []string) {
	for _, at := range []ivoa.Time{s.NeedMeta().Created, s.Started, s.Ended} {
		cell := ""
		if !at.IsZero() {
			cell = at.UTC().Format(time.RFC3339)
		}
		cells = append(cells, cell)
	}
	if s.Started.IsZero() || s.Ended.IsZero() {
		return append(cells, "")
	}
	return append(cells, numberCell(new(s.Ended.Sub(s.Started.Time).Seconds())))
}

func usageCells(s *ivoa.Session) []string {
	cells := make([]string, 4)
	if compute, is := s.Compute.(*ivoa.SimpleComputeResource); is {
		cells[0], cells[1] = rangeText(compute.Cores, ""), rangeText(compute.Memory, "")
	}
	if s.Usage != nil {
		cells[2], cells[3] = numberCell(s.Usage.CPUSeconds), numberCell(s.Usage.PeakMemoryBytes)
	}
	return cells
}

// costCells are empty for an array, whose runs have the costs, and until all attempts are on record.
func costCells(s *ivoa.Session, attempts []accounting.HistoryEntry) []string {
	spent := cost.Of(cost.Facts{Job: s, Attempts: attempts})
	if s.Array != nil || !spent.Final {
		return make([]string, 3)
	}
	return moneyCells(len(attempts), spent.Charged)
}

// statedCells are costCells from statements.
func statedCells(s *ivoa.Session, parts []accounting.SessionStatement) []string {
	attempts, charged, isFinal := cost.Stated(s, parts)
	if s.Array != nil || !isFinal {
		return make([]string, 3)
	}
	return moneyCells(attempts, charged)
}

func moneyCells(attempts int, charged []cost.Money) []string {
	if len(charged) == 0 {
		return []string{strconv.Itoa(attempts), "0", ""}
	}
	var amounts, currencies []string
	for _, m := range charged {
		amounts, currencies = append(amounts, m.Amount), append(currencies, m.Unit)
	}
	return []string{strconv.Itoa(attempts), strings.Join(amounts, " + "), export.Text(strings.Join(currencies, " + "))}
}

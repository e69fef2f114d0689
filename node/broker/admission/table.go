package admission

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/node/problem"
)

// An array over a table has a value for each row: see ivoa.ArrayTiming.Columns.

// checkPlaceholders refuses a word in braces that is no column, since all runs would get it as it is. An array that
// follows a table has its columns too, but may have been written without them in mind.
func checkPlaceholders(request *ivoa.ExecutionRequest) error {
	timing := Wanted(request)
	if err := ivoa.CheckColumns(timing.Columns); err != nil {
		return wrong("columns", err)
	}
	if len(timing.AfterEach) > 0 {
		return nil
	}
	texts := []string{timing.UnlessExists.Unredacted()}
	for _, p := range programsOf(request.Executable) {
		texts = slices.AppendSeq(append(texts, *p.command...), maps.Values(*p.environment))
	}
	for _, f := range request.Files() {
		texts = append(texts, addressOf(f.Data))
	}
	for _, word := range ivoa.Placeholders(strings.Join(texts, " ")) {
		if !slices.Contains(timing.Columns, word) && word != "value" && word != "index" && !strings.HasPrefix(word, "index:") {
			return problem.New(problem.CodeInvalid, "the table has no column for {%s}, only %s; {{%[1]s}} gives a program those braces", word, strings.Join(timing.Columns, ", "))
		}
	}
	return nil
}

// checkTable is checkValues for the cells.
func checkTable(request *ivoa.ExecutionRequest) error {
	timing := Wanted(request)
	if len(timing.Columns) == 0 {
		return nil
	}
	inShell := ivoa.Placeholders(strings.Join(shellScriptsOf(request.Executable), " "))
	for n, value := range timing.Values {
		cells := strings.Split(value, ivoa.CellSeparator)
		if len(cells) != len(timing.Columns) {
			return wrong("values", fmt.Errorf("value %d has %d cells, and there are %d columns", n+1, len(cells), len(timing.Columns)))
		}
		for i, cell := range cells {
			if slices.Contains(inShell, timing.Columns[i]) && (cell == "" || shellSyntax.MatchString(cell)) {
				return problem.New(problem.CodeInvalid, `the shell would misread the cell %q: write "$1" in the script after -c, and add the arguments sh {%s}`, cell, timing.Columns[i])
			}
		}
	}
	return nil
}

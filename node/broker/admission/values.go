package admission

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
)

// readValues numbers the values of a new array from 1, unless it has indices for them.
func readValues(timing *ivoa.ArrayTiming) error {
	timing.ByValue = len(timing.Values) > 0
	switch {
	case !timing.ByValue && len(timing.Columns) > 0:
		return wrong("columns", errors.New("give the table's rows as values"))
	case !timing.ByValue:
		return nil
	case (timing.Each != nil || len(timing.Sources) > 0) && len(timing.AfterEach) == 0:
		return wrong("values", errors.New("an array has a run for each value or for each file, not both"))
	case len(timing.Values) > ivoa.MaxItems:
		return wrong("values", fmt.Errorf("an array takes at most %d values", ivoa.MaxItems))
	}
	if timing.Indices == "" || strings.HasPrefix(timing.Indices, "%") {
		timing.Indices = "1-" + strconv.Itoa(len(timing.Values)) + timing.Indices
	}
	return nil
}

// inheritValues gives each run the value of the run that it follows, unless its array has values of its own.
func inheritValues(timing, before *ivoa.ArrayTiming) {
	if !before.ByValue || timing.ByValue {
		return
	}
	indices, _ := ivoa.ParseIndices(timing.Indices) // checkPairs has checked them
	theirs, _ := ivoa.ParseIndices(before.Indices)
	timing.ByValue, timing.Columns = true, before.Columns
	for n := range min(indices.Count, ivoa.MaxItems) {
		timing.Values = append(timing.Values, before.ValueAt(theirs.Position(indices.At(n))))
	}
}

func valueOfRun(timing *ivoa.ArrayTiming, index int) string {
	indices, _ := ivoa.ParseOwnIndices(timing.Indices)
	return timing.ValueAt(indices.Position(index))
}

// checkValues is checkInputs for the values.
func checkValues(request *ivoa.ExecutionRequest, indices ivoa.Indices) error {
	timing := Wanted(request)
	if !timing.ByValue {
		return nil
	}
	if len(timing.Values) != indices.Count {
		return wrong("indices", fmt.Errorf("there are %d indices but %d values: give one value for each index", indices.Count, len(timing.Values)))
	}
	for _, value := range timing.Values {
		if err := ivoa.CheckValue(value); err != nil {
			return wrong("values", err)
		}
	}
	at := slices.IndexFunc(timing.Values, shellSyntax.MatchString)
	if at >= 0 && slices.ContainsFunc(shellScriptsOf(request.Executable), ivoa.NamesValue) {
		return errMisread("value", timing.Values[at], ivoa.ValueVariable)
	}
	return checkTable(request)
}

package ivoa

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// ValueVariable tells a run of an array with values which is its own.
const ValueVariable = "STARLING_VALUE"

// maxValue bounds a value, in bytes.
const maxValue = 4096

// CheckValue says why a text can't be the value of a run.
func CheckValue(value string) error {
	switch {
	case value == "":
		return errors.New("a value is empty")
	case len(value) > maxValue:
		return fmt.Errorf("the value %.40q… has more than %d bytes", value, maxValue)
	case !utf8.ValidString(value), strings.ContainsFunc(value, func(r rune) bool { return unicode.IsControl(r) && r != '\t' }):
		return fmt.Errorf("the value %.80q is not one line of UTF-8 text", value)
	}
	return nil
}

// NamesValue reports whether a text has the placeholder {value}.
func NamesValue(text string) bool {
	return RunValues{Value: "a"}.Fill(text, nil) != RunValues{Value: "b"}.Fill(text, nil)
}

// Varies reports whether a text has a placeholder that the runs of this array fill in.
func (t *ArrayTiming) Varies(text string) bool {
	return Varies(text, t.Each != nil) || t.ByValue && NamesValue(text) || t.NamesColumn(text)
}

// RunAt returns what the nth run, from 0, fills in for its index, its value and its row.
func (t *ArrayTiming) RunAt(n, index int) RunValues {
	return RunValues{Index: index, Value: t.ValueAt(n), Row: rowOf(t.Columns, t.ValueAt(n))}
}

// ValueAt returns the value of the nth run, from 0; "" if it has none.
func (t *ArrayTiming) ValueAt(n int) string {
	if n < 0 || n >= len(t.Values) {
		return ""
	}
	return t.Values[n]
}

package ivoa

import (
	"fmt"
	"slices"
	"strings"

	"starling/federation/text"
)

// CellSeparator stands between the cells of a value that is a row.
const CellSeparator = "\t"

const (
	maxColumns    = 200
	maxColumnName = 100
	columnWord    = `[\pL_][\pL\pN_]*`
)

var (
	isColumnName = text.Pattern(`^` + columnWord + `$`)
	// rowPlaceholder is placeholder for the runs of a table, in which any word may be one.
	rowPlaceholder = text.Pattern(`\{\{(?:` + indexWord + `|` + columnWord + `)\}\}|\$?\{(?:` + indexWord + `|` + columnWord + `)\}`)
)

// CheckColumns says why some texts can't be the names of a table's columns.
func CheckColumns(columns []string) error {
	if len(columns) > maxColumns {
		return fmt.Errorf("a table has at most %d columns", maxColumns)
	}
	for i, name := range columns {
		if !isColumnName().MatchString(name) || len(name) > maxColumnName {
			return fmt.Errorf("the column %.60q needs a name of at most %d letters, digits and underscores", name, maxColumnName)
		}
		if slices.Contains(columns[:i], name) {
			return fmt.Errorf("two columns are called %s", name)
		}
	}
	return nil
}

// rowOf returns the cells of a value by their columns; nil without columns.
func rowOf(columns []string, value string) map[string]string {
	if len(columns) == 0 {
		return nil
	}
	row := make(map[string]string, len(columns))
	for _, name := range columns {
		row[name], value, _ = strings.Cut(value, CellSeparator)
	}
	return row
}

// Placeholders returns the words in braces that the runs of a table would fill in, if it had such columns.
func Placeholders(template string) (words []string) {
	for _, found := range rowPlaceholder().FindAllString(template, -1) {
		if found[0] != '$' && found[1] != '{' {
			words = append(words, strings.Trim(found, "{}"))
		}
	}
	return words
}

// NamesColumn reports whether a text has the placeholder of one of the table's columns.
func (t *ArrayTiming) NamesColumn(template string) bool {
	return len(t.Columns) > 0 && slices.ContainsFunc(Placeholders(template), func(word string) bool { return slices.Contains(t.Columns, word) })
}

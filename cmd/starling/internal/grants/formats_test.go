//go:build !client

package grants

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheUnitThatAFormatShowsMustBeTheColumns(t *testing.T) {
	read := func(column, format string) error {
		w := newWorkbook(t, []any{"Proposal", column}, []any{"A", 2000})
		w.format("B2", format)
		_, err := w.read("")
		return err
	}
	for column, formats := range map[string][]string{
		"EUR":        {`"$"#,##0`, `"¥"#,##0`, `"₹"#,##0`, `#,##0 "kr"`, `"€"0"k"`},
		"Core-hours": {`0 "GPU-hours"`, `0"k"`},
	} {
		for _, format := range formats {
			assert.ErrorContains(t, read(column, format), "the table gives it both", format)
		}
	}
	for column, formats := range map[string][]string{
		"EUR":        {`#,##0.00 "€"`, `[$€-407] #,##0`, `_("€"* #,##0_)`, `0.00E+00`},
		"USD":        {`"$"#,##0`},
		"JPY":        {`"¥"#,##0`},
		"SEK":        {`#,##0 "kr"`, `"kr." 0`},
		"Core-hours": {`0 "h"`, `0 "CPU hours"`, `# ##0`},
	} {
		for _, format := range formats {
			assert.NoError(t, read(column, format), format)
		}
	}
}

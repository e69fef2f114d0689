package record

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
)

func TestAStatementIsSideBySide(t *testing.T) {
	var b strings.Builder
	require.NoError(t, statementTable([]accounting.StatementLine{
		{Resource: "core-seconds", Unit: "s", Estimated: "1200", Used: "131.25"},
		{Resource: "monetary", Unit: "EUR", Estimated: "0.04", Charged: "0.0312"},
	}).Write(&b, 80))
	assert.Equal(t, `
RESOURCE          ESTIMATED  QUANTITY  CHARGED
core-seconds (s)       1200    131.25
monetary (EUR)         0.04             0.0312
`[1:], b.String(), "to the last digit: totals add up")
}

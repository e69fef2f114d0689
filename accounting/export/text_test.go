package export

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
)

func TestControlCharactersAreSpelledOut(t *testing.T) {
	var out strings.Builder
	require.NoError(t, WriteHistoryCSV(&out, []accounting.HistoryEntry{{Name: "=Ω\x1b[2J\r\u009b\u202e\a"}}))
	assert.Contains(t, out.String(), `,'=Ω\x1b[2J\r\u009b\u202e\a,`)
}

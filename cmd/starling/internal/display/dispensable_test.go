package display

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestADispensableColumnMakesRoomForNames(t *testing.T) {
	for width, want := range map[int]string{0: "wide-field-image  12:00:00\n", 26: "wide-field-image  12:00:00\n", 18: "wide-field-image\n"} {
		table := NewTable(Column{Name: "name", Flexible: true}, Column{Name: "created", Dispensable: true})
		table.Add("wide-field-image", "12:00:00")
		var out strings.Builder
		require.NoError(t, table.Write(&out, width))
		assert.Contains(t, out.String(), want)
	}
}

func TestADispensableColumnIsLeftOutOfATableThatIsTooWide(t *testing.T) {
	table := NewTable(Column{Name: "phase"}, Column{Name: "created", Dispensable: true})
	table.Add("FAILED", "12:00:00")
	var out strings.Builder
	require.NoError(t, table.Write(&out, 15))
	assert.Equal(t, "PHASE\nFAILED\n", out.String())
}

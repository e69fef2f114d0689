package display

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestColumnsAreAsWideAsTheirContents(t *testing.T) {
	tab := NewTable(Column{Name: "name"}, Column{Name: "gpus", Right: true, Optional: true}, Column{Name: "bytes", Right: true}, Column{Name: "about", Flexible: true})
	tab.Add("é.fits", "", "12", "short")
	tab.Add("long-name.fits", "", "123456", strings.Repeat("word ", 10))
	tab.Below("below the row, and as long as it likes to be")

	var b strings.Builder
	require.NoError(t, tab.Write(&b, 40))
	assert.Equal(t, `
NAME             BYTES  ABOUT
é.fits              12  short
long-name.fits  123456  word word word…
   below the row, and as long as it
   likes to be
`[1:], b.String())
}

func TestTheWidestColumnsAreCut(t *testing.T) {
	tab := NewTable(Column{Name: "name", Flexible: true}, Column{Name: "command", Flexible: true}, Column{Name: "phase", Paint: strings.ToLower})
	tab.Add("counts", "sort -o /output/sorted /input/table.vot", "RUNNING")
	tab.Coloured = true
	var b strings.Builder
	require.NoError(t, tab.Write(&b, 40))
	assert.Equal(t, "NAME    COMMAND                  PHASE\ncounts  sort -o /output/sorted…  running\n", b.String())
}

func TestAFallbackColumnGivesWayOnANarrowScreen(t *testing.T) {
	written := func(width int) string {
		tab := NewTable(Column{Name: "name", Flexible: true, Optional: true}, Column{Name: "command", Flexible: true, Fallback: true}, Column{Name: "phase"})
		tab.Add("extraction", "sh extract.sh", "FAILED")
		tab.Add("", "echo hello", "RUNNING")
		var b strings.Builder
		require.NoError(t, tab.Write(&b, width))
		return b.String()
	}
	assert.Equal(t, "NAME        COMMAND        PHASE\nextraction  sh extract.sh  FAILED\n            echo hello     RUNNING\n", written(34))
	assert.Equal(t, "NAME        PHASE\nextraction  FAILED\necho hello  RUNNING\n", written(24))
}

func TestATableWithoutAScreenIsNotCut(t *testing.T) {
	tab := NewTable(Column{Name: "about", Flexible: true})
	tab.Add(strings.Repeat("x", 200))
	var b strings.Builder
	require.NoError(t, tab.Write(&b, 0))
	assert.Contains(t, b.String(), strings.Repeat("x", 200))
	assert.Equal(t, 1, tab.Len())
}

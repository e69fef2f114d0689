package tutorial

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheTourBeginsWithTheReadmesTableAndFitsAFewScreens(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	buildDemo(t, home)
	tour, err := exec.CommandContext(t.Context(), filepath.Join(home, "demo"), filepath.Join(home, "starling"), root+"/deploy/examples").CombinedOutput()
	require.NoError(t, err, "%s", tour)

	table := regexp.MustCompile(`(?s)\$ starling offers .*?\n\n`).FindString(read(t, root, "README.md"))
	require.Contains(t, table, "CARBON")
	_, first, _ := strings.Cut(string(tour), "$")
	assert.True(t, strings.HasPrefix("$"+first, strings.ReplaceAll(strings.TrimSpace(table), "\n    ", "\n")), "%s", tour)
	const screen = 24
	assert.LessOrEqual(t, strings.Count(string(tour), "\n"), 5*screen, "%s", tour)
}

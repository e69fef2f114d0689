package tutorial

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// pause runs a step's real program. If the command matches the pattern, the job then waits to be cancelled: the real
// programs end too soon on such small sets. A script that went on after the cancel would print the word.
const pause = `"$@" || exit
case "$*" in %s) echo paused; sleep 900; echo continued ;; esac
`

func TestPromise24ImagingThatIsCancelledInEachStepEndsWithTheSameCatalogue(t *testing.T) {
	t.Parallel()
	dir, run := newReader(t, "uksrc", "spsrc")
	must := func(line string) string {
		printed, status := run(line)
		require.Zero(t, status, line)
		return printed
	}
	var commands []string
	for _, e := range example.FindAllStringSubmatch(read(t, root, "docs/use/imaging.md"), -1) {
		must(e[1])
		if strings.HasPrefix(e[1], "starling run") {
			commands = append(commands, e[1])
		}
	}
	uninterrupted := read(t, dir, "work/catalogue.csv")
	require.Equal(t, 1+8, strings.Count(uninterrupted, "\n"))
	must("rm -r work")

	// It is always the same field, since the others go on meanwhile and needn't run again.
	steps := []struct{ name, pattern string }{
		{"flag", "aoflagger*field1*"}, {"image", "wsclean*field1*"}, {"find", "*extract.sh*field1*"}, {"merge", "*merge.py*"},
	}
	require.Len(t, commands, len(steps))
	pauseIn := func(pattern string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "pause.sh"), fmt.Appendf(nil, pause, pattern), 0o644))
	}
	pauseIn(steps[0].pattern)
	for _, command := range commands {
		must(strings.NewReplacer("--download .", "--detach", " -- ", " -- sh pause.sh ").Replace(command))
	}
	for i, step := range steps {
		require.Eventually(t, func() bool {
			printed, _ := run("starling logs " + step.name)
			return strings.Contains(printed, "paused")
		}, timeout, 500*time.Millisecond, step.name)
		must("starling cancel " + step.name)
		for _, later := range steps[i:] {
			_, status := run("starling wait " + later.name)
			require.Equal(t, 1, status, "%s after the cancel of %s", later.name, step.name)
		}
		printed, _ := run("starling logs " + step.name)
		assert.NotContains(t, printed, "continued")

		pauseIn("nothing")
		if i+1 < len(steps) {
			pauseIn(steps[i+1].pattern)
		}
		for _, array := range steps[i : len(steps)-1] {
			must("starling rerun --failed --detach " + array.name)
		}
		must("starling rerun --detach merge")
	}
	must("starling wait merge && starling files merge --all -d .")
	assert.Equal(t, uninterrupted, read(t, dir, "work/catalogue.csv"))
	must("starling cp -r home@uksrc:raw kept && diff -r north kept")
}

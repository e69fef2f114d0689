//go:build linux

package gang

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPromise14StandardInputReachesAnotherMachine(t *testing.T) {
	for name, c := range map[string]struct{ script, want string }{
		"a pipe":              {`starling-rsh $far cat <numbers | starling-rsh $far cmp - numbers && seq 3 | starling-rsh $far wc -l`, "3"},
		"the rest of a file":  {`{ read first; starling-rsh $far head -n 1; } <numbers`, "2"},
		"nothing":             {`starling-rsh $far wc -l; : | starling-rsh $far wc -l`, "0 0"},
		"an endless pipe":     {`yes | starling-rsh $far head -n 1`, "y"},
		"with -n":             {`seq 3 | starling-rsh -n $far wc -l`, "0"},
		"a loop keeps a pipe": {`seq 3 | while read n; do starling-rsh $far echo $n; done`, "1 2 3"},
		"a loop keeps a file": {`seq 3 >few; while read n; do starling-rsh $far echo $n; done <few`, "1 2 3"},
		"a task of srun":      {`seq 3 | srun -n1 -w $far wc -l`, "3"},
		"only the first task": {`seq 3 | srun --mpi=none -l -n2 wc -l`, "0: 3 1: 0"},
	} {
		t.Run(name, func(t *testing.T) {
			out, said, status := runAll(t, "script", "cd "+quote(t.TempDir())+"; seq 100000 >numbers; far=${STARLING_HOSTS##*,}; "+c.script)
			require.Zero(t, status, said)
			assert.Equal(t, c.want, strings.Join(out, " "))
		})
	}
}

//go:build linux

package process

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
)

// Programs name their scratch files by process id. Each job has an executor of its own here.
func TestPromise22JobsThatShareADirectoryHaveDifferentProcessIDs(t *testing.T) {
	const jobs, children = 4, 10
	shared := t.TempDir()
	for job := range jobs {
		d := shellLine(
			fmt.Sprintf(`echo $$ >>/shared/pids; for i in $(seq %d); do sh -c 'echo $$' >>/shared/pids; done`, children),
			despatch.Volume{Path: "/shared", Mode: despatch.ReadWrite, Live: &despatch.Live{Root: shared}})
		d.Serial = uint32(1 + job)
		done := run(t, newBackend(t, t.TempDir(), sandboxed(t)), d)
		require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
	}
	text, err := os.ReadFile(filepath.Join(shared, "pids"))
	require.NoError(t, err)
	pids := map[string]bool{}
	for pid := range strings.FieldsSeq(string(text)) {
		pids[pid] = true
	}
	assert.Len(t, pids, jobs*(1+children))
}

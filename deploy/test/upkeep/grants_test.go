package upkeep

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// as returns the flag with which a member of a group types at the first node.
func (f *mixed) as(user, group string) string {
	file := filepath.Join(f.dir, user+".token")
	token := f.await("", f.Nodes[0], "token", "--user", user, "--groups", group, "--data", f.Nodes[0].Data)
	require.NoError(f.t, os.WriteFile(file, []byte(token), 0o600))
	return "--token-file=" + file
}

func TestPromise13GrantsAreStoppedRequiredAndLabelledOnlyWithoutTheLastRelease(t *testing.T) {
	t.Parallel()
	f := beginMixed(t, lastRelease, "auth:\n  proposals: [{group: 'proposals/{proposal}'}]\n  payer: only\n")
	a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
	refused := func(at *launch.Member, why string, arguments ...string) {
		t.Helper()
		said, err := f.try(at, arguments...)
		assert.Error(t, err, said)
		assert.Regexp(t, why, strings.Join(strings.Fields(said), " "))
	}
	ben := f.as("ben", "proposals/P-1")
	f.await("", b, "allocate", "proposal:P-1", "10", "core-hours", "--reason", "TAC", "--key", "first")
	orders := [][]string{
		{"allocate", "proposal:P-1", "--stop", "--reason", "test"}, {"enrol", "proposal:P-1", "--investigator", "Lee"}, {"grantors", "require", "on"},
	}
	f.install(a, f.program)
	f.await("P-1", a, "budgets")
	for _, order := range orders {
		refused(a, "too old|finalise", order...)
		refused(b, "too old", order...)
	}
	f.await("", a, ben, "run", "--site", "b", "--", "true")

	f.install(b, f.program)
	f.install(c, f.program)
	f.await("", a, "nodes", "finalise")
	for _, order := range orders {
		f.await("", a, order...)
	}
	f.await("stopped,Lee", c, "budgets", "-o", "csv")
	refused(a, "is stopped", ben, "run", "--detach", "--", "true")
}

package program

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// buildWithBugs builds a program that panics for the second run of two arrays: of "outside" while it asks for that run,
// and of "inside" in the transaction that counts it.
func buildWithBugs(t *testing.T) (program string) {
	dir, overlay := t.TempDir(), map[string]string{}
	for file, bug := range map[string]struct{ function, array string }{"reconcile.go": {"askFor", "outside"}, "count.go": {"add", "inside"}} {
		path, err := filepath.Abs(filepath.Join("../../../node/controller/arrays", file))
		require.NoError(t, err)
		source, err := os.ReadFile(path)
		require.NoError(t, err)
		signature := regexp.MustCompile(`(?m)^func \(svc \*Service\) ` + bug.function + `\(.*\{$`)
		require.Regexp(t, signature, string(source))
		overlay[path] = filepath.Join(dir, file)
		planted := signature.ReplaceAll(source, []byte(`$0 if s.Name == "`+bug.array+`" && position == 1 { panic("planted") }`))
		require.NoError(t, os.WriteFile(overlay[path], planted, 0o600))
	}
	replacements, err := json.Marshal(map[string]any{"Replace": overlay})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "overlay.json"), replacements, 0o600))
	program = filepath.Join(dir, "starling")
	require.NoError(t, launch.Build(t.Context(), program, "-overlay", filepath.Join(dir, "overlay.json")))
	return program
}

// isQuarantined is false if the node doesn't answer.
func (n *Node) isQuarantined(id string) bool {
	var job struct{ Blocked string }
	return n.Get(n.t.Context(), "/sessions/"+id, &job) == nil && strings.Contains(job.Blocked, "quarantined")
}

// The array ends its own site, which stays down, and then the site that takes it over.
func TestPromise31AnArrayThatPanicsCostsTheFederationNoMajority(t *testing.T) {
	t.Parallel()
	faulty := buildWithBugs(t)
	f, a, b, c := threeSites(t)
	for _, n := range f.nodes {
		require.Zero(t, n.Stop())
		n.Program, n.hasPlantedBugs = faulty, true
		n.Start()
	}

	outside := a.submit("--name outside --array 1-3%1", "true")
	eventually(t, "the quarantine", func() bool { return b.isQuarantined(outside) })
	assert.Contains(t, a.starling("health").err, "starling release "+outside)
	assert.Contains(t, a.Said(), "arrays.(*Service).askFor", "the log has the stack")

	first := newGate(t)
	inside := b.submit("--name inside --array 1-3%1 --site c", first.program()...)
	first.began(1)
	eventually(t, "the record to have the array", func() bool {
		var log struct{ Outbox struct{ Depth int } }
		b.do("GET", "/federation/log", nil).into(t, &log)
		return log.Outbox.Depth == 0
	})
	first.Open()
	eventually(t, "its site to exit", func() bool { return !b.Alive() })
	assert.Equal(t, 2, b.Status())

	exits := 0
	eventually(t, "the quarantine at the site that has taken it over", func() bool {
		for _, n := range []*Node{a, c} {
			if !n.Alive() {
				exits++
				require.LessOrEqual(t, exits, 2)
				n.launch()
			}
		}
		return a.isQuarantined(inside) && c.isQuarantined(inside)
	})
	assert.Equal(t, 2, exits)
	other := c.submit("", "true")
	a.must("wait", other)
	a.completedOnce(other)

	b.Start()
	for _, n := range f.nodes { // a mended release
		require.Zero(t, n.Stop())
		n.Program = binary
		n.Start()
	}
	a.must("release", outside, inside)
	a.must("wait", outside, inside)
}

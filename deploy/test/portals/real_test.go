//go:build real

package portals

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/deploy/test/upstream"
)

// Each program asks for offers, accepts one, fetches the job's result, and reads both shapes of a 400.
func TestRealGeneratedClients(t *testing.T) {
	programs, home := upstream.Directory(t, "generators")+"/bin", t.TempDir()
	node, err := launch.NewNode(home+"/starling", "jodrell", home+"/node")
	require.NoError(t, errors.Join(err, launch.Build(t.Context(), home+"/starling")))
	require.NoError(t, errors.Join(node.Start(), node.Ready(t.Context())))
	t.Cleanup(func() { assert.NoError(t, node.Stop(time.Minute)) })
	page, err := os.ReadFile("../../../docs/use/http.md")
	require.NoError(t, err)
	generate := regexp.MustCompile(`(?m)^    (openapi-.*)`).FindAllSubmatch(page, -1)
	require.Len(t, generate, 3)
	portals, err := filepath.Abs("testdata")
	require.NoError(t, err)

	for i, c := range []struct{ name, run string }{
		{"openapi-python-client", `PYTHONPATH=starling-client python $PORTALS/attrs_portal.py`},
		{"Python", `PYTHONPATH=. python $PORTALS/pydantic_portal.py`},
		{"TypeScript", `cp $PORTALS/portal.ts . && tsc --strict --target es2022 --module commonjs --outDir out portal.ts && node out/portal.js $STARLING_NODE`},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			do := func(line string) string {
				shell := exec.CommandContext(t.Context(), "sh", "-c", line)
				shell.Dir, shell.Env = dir, []string{"PATH=" + programs + ":/usr/bin:/bin", "HOME=" + dir, "STARLING_NODE=" + node.URL, "PORTALS=" + portals}
				said, err := shell.CombinedOutput()
				require.NoError(t, err, "%s: %s", line, said[max(0, len(said)-4000):])
				return string(said)
			}
			for _, warning := range regexp.MustCompile(`WARNING parsing .*\s+.*`).FindAllString(do(string(generate[i][1])), -1) {
				assert.Regexp(t, `Unsupported content.type \W*application/(yaml|xml|x-tar)`, warning, "a part of the document is left out")
			}
			assert.Equal(t, "YES Process\nCOMPLETED\noutput/a b.bin ff00\nFAILED\n400\n", do(c.run))
		})
	}
}

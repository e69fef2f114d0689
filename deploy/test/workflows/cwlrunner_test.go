package workflows

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func save(t *testing.T, dir, name, content string) {
	t.Helper()
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
}

// One run has all that is awkward, since cwltool takes seconds to start: a file without .cwl, a
// program among the inputs, an archive of another owner, large parameters, and a scatter.
func TestTheStandardCommandLineRunsAWorkflowAsItRunsOnALaptop(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool", "bwrap")
	at := started(t)[1]
	dir := workplace(t, at, "awkward")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "unpack.sh"), []byte("#!/bin/sh\nexec tar xf \"$1\"\n"), 0o700))
	require.NoError(t, os.Symlink(program, filepath.Join(dir, "cwl-runner")))
	well(t, types(t, dir, `sh -c 'mkdir -p tree/empty && echo 1 >tree/a && tar cf m31+m33.tar --owner 1234 tree && rm -r tree'`))
	save(t, dir, "in.yaml", `{slots: [1, 2, 3, 4, 5, 6], archive: {class: File, location: m31%2Bm33.tar}, script: {class: File, path: unpack.sh}, note: `+strings.Repeat("x", 200<<10)+"}")

	well(t, types(t, dir, "./cwl-runner --outdir 'my results' --quiet --cores 3 awkward in.yaml >told", "STARLING_NODE="+at.URL))
	var outputs struct {
		Running []string
		Tree    struct{ Location, Path string }
	}
	require.NoError(t, json.Unmarshal([]byte(read(t, dir, "told")), &outputs))
	assert.Len(t, outputs.Running, 6)
	assert.Subset(t, []string{"1\n", "2\n", "3\n"}, outputs.Running, "no more steps run than there are cores")
	assert.Equal(t, dir+"/my results/tree", outputs.Tree.Path)
	assert.Equal(t, "file://"+dir+"/my%20results/tree", outputs.Tree.Location)
	assert.Equal(t, "1\n", read(t, outputs.Tree.Path, "a"))
	assert.DirExists(t, filepath.Join(outputs.Tree.Path, "empty"))
}

// acceptedID is the session that a command has started.
func acceptedID(t *testing.T, said string) string {
	t.Helper()
	found := regexp.MustCompile(`accepted ([0-9a-f-]{36})`).FindStringSubmatch(said)
	require.NotNil(t, found, said)
	return found[1]
}

// The finished steps draw random numbers, so that it shows if they are repeated.
func TestAFailedRunNamesItsStepAndIsResumed(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool")
	at := started(t)[0]
	dir, node := workplace(t, at, "trials"), "STARLING_NODE="+at.URL
	save(t, dir, "in.yaml", "{run: [1, 1], calibrator: {class: File, path: 3c48}}")
	save(t, dir, "3c48", "")

	failed := types(t, dir, "starling run -f trials.cwl --params in.yaml --download first", node)
	require.Equal(t, 1, ends(t, failed), failed.Said())
	assert.Contains(t, failed.Said(), "FAILED: step collect failed: exited with status: 3: no calibrator")
	assert.NoFileExists(t, filepath.Join(dir, "first/workflow/3c48"))
	drawn := read(t, dir, "first/workflow/outputs/all.txt")
	numbers := strings.Fields(drawn)
	require.Len(t, numbers, 2)
	assert.NotEqual(t, numbers[0], numbers[1], "equal steps are not one step")

	again := types(t, dir, "starling run --resume "+acceptedID(t, failed.Said()), node)
	require.Equal(t, 1, ends(t, again), again.Said())
	assert.Contains(t, again.Said(), "step collect failed")

	save(t, dir, "3c48", "16 Jy")
	well(t, types(t, dir, "starling run --resume "+acceptedID(t, again.Said())+" -f trials.cwl --params in.yaml --download last", node))
	assert.Equal(t, drawn, read(t, dir, "last/workflow/outputs/all.txt"))
	assert.NoFileExists(t, filepath.Join(dir, "last/workflow/3c48"))
	assert.NoDirExists(t, filepath.Join(dir, "last/workflow/.steps"))
}

func TestAResumedRunTellsAUsersUUIDsFromCwltoolsRandomNames(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool")
	const script = `
import uuid
from checkpoints import Checkpoints

def reused(inputs):
    ids = str(uuid.uuid4()), str(uuid.uuid4())
    return len({Checkpoints("/", {}).directory([{"id": "_:" + u}, [], [], inputs(u)]) for u in ids}) == 1

assert reused(lambda u: {"f": [{"class": "File", "location": "_:" + u, "basename": u, "nameroot": u, "contents": "1"}]})
assert not reused(lambda u: {"id": u})
assert not reused(lambda u: {"f": {"class": "File", "location": "starling://a/sessions/" + u + "/cube.fits"}})
assert not reused(lambda u: {"f": {"class": "File", "location": "_:literal", "basename": u, "contents": "1"}})
`
	c := exec.Command("sh", "-c", `exec $(sed -n '1s/^#!//p' "$(command -v cwltool)") -B -c "$0"`, script)
	c.Dir = "../../../node/workflow/driver"
	said, err := c.CombinedOutput()
	assert.NoError(t, err, "%s", said)
}

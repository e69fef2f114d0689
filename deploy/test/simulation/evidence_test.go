package simulation

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/consensus/statedb"
	"starling/deploy/test/simulation/evidence"
)

// rehearsalVariable tells a test that it runs in the process that it has started, and must end there as it planned.
const rehearsalVariable = "SIMULATION_REHEARSAL"

// rehearse runs the calling test in another process, where two sites run a job and then call end. It returns the output,
// as that of `go test -v`, and the directories that were kept. In that other process it returns false.
func rehearse(t *testing.T, end func(f *federation, id string)) (output string, kept []string, observes bool) {
	if os.Getenv(rehearsalVariable) != "" {
		simulate(t, 2, func(_ *testing.T, f *federation) {
			id := f.a.submit(alice, "--site b --env PASSWORD=hunter2 -- sim fit 5s")
			f.a.await(alice, id, "COMPLETED")
			f.settle()
			end(f, id)
		})
		return "", nil, false
	}
	t.Parallel()
	program, err := os.Executable()
	require.NoError(t, err)
	dir := t.TempDir()
	command := exec.CommandContext(t.Context(), program, "-test.v", "-test.run", "^"+strings.ReplaceAll(t.Name(), "/", "$/^")+"$")
	command.Env = append(os.Environ(), rehearsalVariable+"=1", workVariable+"=", keepVariable+"=", evidenceVariable+"="+dir)
	printed, err := command.CombinedOutput()
	kept, _ = filepath.Glob(filepath.Join(dir, "*"))
	assert.Equal(t, len(kept) > 0, err != nil, "it fails if and only if it keeps evidence: %v\n%s", err, printed)
	return string(printed), kept, true
}

func TestAFailedTestKeepsItsEvidenceAndTellsTheStoryOfItsJob(t *testing.T) {
	for name, end := range map[string]func(f *federation, id string){
		"assertion": func(f *federation, id string) { f.t.Fatalf("job %s is planned to fail", id) },
		"violation": func(f *federation, id string) {
			f.t.Log("it is planned to fail")
			(&scenario{federation: f}).violation("planned", "%s", id)
		},
		"panic": func(_ *federation, id string) {
			time.AfterFunc(0, func() { panic("job " + id + " is planned to fail") })
			time.Sleep(time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			output, kept, observes := rehearse(t, end)
			if !observes {
				return
			}
			require.Len(t, kept, 1, output)
			for _, file := range []string{"a.log", "b.log", "a-worker.log", "data/b/data/" + statedb.FileName} {
				assert.FileExists(t, filepath.Join(kept[0], file))
			}
			files := readTree(kept[0])
			assert.Contains(t, files[outputFile], "is planned to fail")
			for _, log := range []string{files["a.log"], files["b.log"]} {
				assert.Contains(t, log, `msg="raft: entering follower state"`)
				assert.Contains(t, log, "memberlist: ")
				assert.NotContains(t, log, "hunter2")
				assert.NotContains(t, log, "the node is stopping")
			}

			report := reportOfCI(t, output)
			assert.Contains(t, report, "EVIDENCE of "+t.Name()+": "+kept[0]+"\n")
			assert.NotContains(t, report, "names no job")
			id := regexp.MustCompile(`The story of (\S+)`).FindStringSubmatch(report)
			require.NotNil(t, id, report)
			e, err := evidence.Read(kept[0])
			require.NoError(t, err)
			whole, err := e.Story(id[1], 0)
			require.NoError(t, err)
			for _, story := range []string{report, whole} {
				assert.Regexp(t, `(?s) b job changed [^\n]*stage=new->offered.* fit#1 at b/\w+ starts.* b job changed [^\n]*->COMPLETED by="node/`, story)
				assert.Regexp(t, ` log command index=\d+ sender=b .*type=complete-attempt result=applied .*\[[ab] \+`, story)
				assert.Contains(t, story, "alice@a$ starling run ")
			}
			assert.Regexp(t, ` a peer call ended to=b method=POST route=/peer/api/requests status=\d+ ms=`, whole)
		})
	}
}

func TestAPassingTestLeavesNothingBehind(t *testing.T) {
	output, kept, observes := rehearse(t, func(f *federation, _ string) { f.t.Log("it works in", filepath.Dir(f.root)) })
	if !observes {
		return
	}
	assert.Empty(t, kept, output)
	work := regexp.MustCompile(`it works in (\S+)`).FindStringSubmatch(output)
	require.NotNil(t, work, output)
	assert.NoDirExists(t, work[1])
}

// reportOfCI returns what .ci/run prints of a failed stage's output.
func reportOfCI(t *testing.T, output string) string {
	log := filepath.Join(t.TempDir(), "log")
	require.NoError(t, os.WriteFile(log, []byte(output+"FAIL\tstarling/deploy/test/simulation\t1s\n"), 0o600))
	command := exec.CommandContext(t.Context(), "../stages/report-failure.sh", log)
	report, err := command.CombinedOutput()
	require.NoError(t, err, "%s", report)
	return string(report)
}

package executortest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
)

// ByName are the claims about the shared directory for a runtime that takes paths. Perform runs a script of sh in a
// container, with the volumes and inputs that change adds, at an executor that has dir as its shared directory.
func ByName(t *testing.T, perform func(t *testing.T, dir, script string, change func(*despatch.Despatch)) (done despatch.Completion, stdout string)) {
	live := func(dir, path string) func(*despatch.Despatch) {
		return func(d *despatch.Despatch) {
			d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/work", Mode: despatch.ReadWrite, Live: &despatch.Live{Root: dir + "/home/ada", Path: path}}}
		}
	}
	reading := func(dir string, parts ...despatch.InputPart) func(*despatch.Despatch) {
		return func(d *despatch.Despatch) {
			d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/input", Mode: despatch.ReadOnly}}
			d.Sequence = append([]despatch.Action{{ID: "stage-1", Kind: despatch.ActionStageData, Stage: &despatch.Stage{ // it can't be fetched instead
				Location: "/archive.tar", Here: true, Unpack: true, Path: "/input", InPlace: &despatch.InPlace{Root: dir, Parts: parts},
			}}}, d.Sequence...)
		}
	}
	for name, test := range map[string]func(t *testing.T, dir string){
		"Promise22AWholeHomeIsMountedLive": func(t *testing.T, dir string) {
			done, stdout := perform(t, dir, "cat /work/set/vis; echo flagged >/work/set/flags; cat /work/link/secret || echo hidden", live(dir, ""))
			require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
			assert.Equal(t, "home/ada/set/vis\nhidden\n", stdout)
			assert.FileExists(t, dir+"/home/ada/set/flags")
		},
		"Promise22ResultsAndAFileOfAHomeAreReadInPlace": func(t *testing.T, dir string) {
			done, stdout := perform(t, dir, "cat /input/output/image /input/vis; echo /input/*; for f in output/image vis; do (echo >/input/$f) || echo read-only; done",
				reading(dir, despatch.InputPart{At: "output", Path: "jobs/other/first.1/work/output"}, despatch.InputPart{At: "vis", Path: "home/ada/set/vis"}))
			require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
			assert.Equal(t, "jobs/other/first.1/work/output/image\nhome/ada/set/vis\n/input/output /input/vis\nread-only\nread-only\n", stdout)
		},
		"Promise8ADirectoryInAHomeIsRefused": func(t *testing.T, dir string) {
			for _, change := range []func(*despatch.Despatch){live(dir, "set/"), reading(dir, despatch.InputPart{At: "set", Path: "home/ada/set"})} {
				done, stdout := perform(t, dir, "echo begun", change)
				require.Equal(t, despatch.Failed, done.Outcome)
				assert.Contains(t, done.Failure.Message, "only a whole home or store")
				assert.Empty(t, stdout)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for _, file := range []string{"home/ada/set/vis", "home/bob/secret", "jobs/other/first.1/work/output/image"} {
				require.NoError(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(file)), 0o700))
				require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(file+"\n"), 0o600))
			}
			require.NoError(t, os.Symlink("../bob", dir+"/home/ada/link"))
			test(t, dir)
		})
	}
}

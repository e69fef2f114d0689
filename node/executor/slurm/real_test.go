//go:build linux && real

package slurm

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/deploy/test/upstream"
	"starling/node/executor/container/rootless"
	"starling/node/executor/executortest"
	"starling/node/executor/slurm/slurmtest"
)

func TestRealApptainer(t *testing.T) {
	installed, home := upstream.Directory(t, "apptainer"), t.TempDir()
	// It has no privileges, as at a site.
	standIn(t, "apptainer", fmt.Sprintf(`export PATH=%s/bin:$PATH HOME=%s APPTAINER_CACHEDIR=%[2]s/cache APPTAINER_NOHTTPS=1
exec unshare --map-user=65534 --map-group=65534 apptainer "$@"`, installed, home))
	site := containerSite{executortest.ServeImages(t), buildPrograms(t), slurmtest.Start(t)}
	t.Run("all", func(t *testing.T) {
		site.testTable(t, rootless.Apptainer)
		site.testRuntime(t, rootless.Apptainer)
		t.Run("with two directories", site.testTwoDirectories)
		testInPlace(t, site.cluster, rootless.Apptainer, site.Repository)
	})
	cached, _ := filepath.Glob(home + "/cache/cache/*/*")
	assert.Empty(t, cached, "nobody would remove these")

	images := buildImages(t, installed, site.Repository+":app")
	for name, start := range map[string]string{"own.sif": "/app", "unpacked": "/starling-home"} {
		t.Run("the runscript and environment of "+name, func(t *testing.T) {
			s := run(t, site.cluster, "", func(o *Options, d *despatch.Despatch) {
				contained(rootless.Apptainer, `"image": {"locations": ["file://`+images+"/"+name+`"]}, "command": ["a"],
					"environment": {"HOME": "/mine"}`)(o, d)
				o.Program, o.Process.ImageDirectories = site.programs+"/shim", []string{images}
				if name == "own.sif" { // the agent starts it
					d.Sequence[0].Run.Volumes[0].Live = &despatch.Live{Root: t.TempDir()}
				}
			})
			done := <-s.done
			assert.Equal(t, "a images own /mine "+start+"\n", s.file("stdout"), s.file("stderr"))
			if name == "unpacked" {
				assert.Contains(t, fmt.Sprint(done.Warnings), "lost: ~/r;")
			}
		})
	}
	t.Run("a full overlay", func(t *testing.T) {
		s := run(t, site.cluster, "", contained(rootless.Apptainer, `"image": {"locations": ["`+site.Repository+`:bare"]},
			"command": ["sh", "-c", "dd if=/dev/zero of=/large bs=1M count=70 conv=fsync status=none"]`))
		done := <-s.done
		require.NotNil(t, done.Failure, s.file("stderr"))
		assert.Contains(t, done.Failure.Message, "No space left on device")
		assert.False(t, done.Failure.Retry)
	})
}

// buildImages makes a directory with two forms of an image that has a definition file.
func buildImages(t *testing.T, installed, base string) string {
	dir := t.TempDir()
	definition := "Bootstrap: docker\nFrom: " + base +
		"\n%environment\n  export USER=own\n  export HOME=/app\n%runscript\n  echo $1 $LANG $USER $HOME $(pwd)\n  touch r\n"
	require.NoError(t, os.WriteFile(dir+"/own.def", []byte(definition), 0o600))
	for name, form := range map[string]string{"own.sif": "--sandbox=false", "unpacked": "--sandbox"} {
		build := exec.Command(installed+"/bin/apptainer", "build", "--no-https", "--disable-cache", form, name, "own.def")
		build.Dir, build.Env = dir, []string{"HOME=" + dir, "PATH=" + installed + "/bin:/usr/bin:/bin"}
		out, err := build.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	return dir
}

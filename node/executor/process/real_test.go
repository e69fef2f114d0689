//go:build linux && real

package process

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/deploy/test/upstream"
	"starling/node/executor/executortest"
)

func TestRealApptainerInAJob(t *testing.T) {
	installed, images := upstream.Directory(t, "apptainer"), t.TempDir()
	path := "PATH=" + installed + "/bin:" + systemPath
	pull := exec.Command(installed+"/bin/apptainer", "pull", "--no-https", "--disable-cache",
		images+"/image.sif", "docker://"+executortest.ServeImages(t).Repository+":bare")
	pull.Env = []string{path, "HOME=" + t.TempDir()}
	out, err := pull.CombinedOutput()
	require.NoError(t, err, "%s", out)
	testOwnApptainer(t, path+"; ln -s "+images+"/image.sif .", installed, images)
}

func TestRealCASA(t *testing.T) {
	installed := upstream.Directory(t, "casa")
	testdata, err := filepath.Abs("testdata")
	require.NoError(t, err)
	casa := installed + "/bin/python " + testdata + "/casa.py "
	site := func(t *testing.T) *Backend {
		return newBackend(t, t.TempDir(), sandboxed(t), func(o *Options) {
			o.Visible, o.UnshareNetwork = []string{installed, testdata}, true
			o.Environment = map[string]string{"CASASITECONFIG": installed + "/casasiteconfig.py"}
		})
	}
	t.Run("is told its memory", func(t *testing.T) { testCASAMemory(t, site(t), casa+"memory") })
	t.Run("images a cube within its booking", func(t *testing.T) {
		d := shellLine(casa + "cube")
		d.Resources.Storage = 4
		done := run(t, site(t), d)
		require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
		assert.Contains(t, content(t, done, "stdout"), "2560 2560 1 4\n")
	})
	t.Run("shares a directory", func(t *testing.T) {
		shared := despatch.Volume{Path: "/shared", Mode: despatch.ReadWrite, Live: &despatch.Live{Root: t.TempDir()}}
		var jobs sync.WaitGroup
		var done [2]despatch.Completion
		for i := range done {
			b, d := site(t), shellLine(fmt.Sprint("cd /shared; ", casa, "scratch ", i+1), shared)
			d.Serial = uint32(i + 1)
			jobs.Go(func() { done[i] = run(t, b, d) })
		}
		jobs.Wait()
		for i := range done {
			assert.Equal(t, fmt.Sprint(i+1, ".0\n"), content(t, done[i], "stdout"), "%+v", done[i].Failure)
		}
	})
}

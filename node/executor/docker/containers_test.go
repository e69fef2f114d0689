package docker

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/node/executor"
	"starling/node/executor/executortest"
)

func TestPromise12ContainersDoTheSameUnderEveryRuntime(t *testing.T) {
	t.Parallel()
	l, images := engineOf(t), executortest.ServeImages(t)
	t.Cleanup(func() { l.forget(t, images.Repository) })
	agent := filepath.Join(t.TempDir(), "agent")
	build := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-buildvcs=false", "-o", agent, "../kubernetes/testdata/agent")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	executortest.Containers{Images: images, Open: func(t *testing.T) executor.Backend {
		return newBackend(t, t.TempDir(), func(o *Options) {
			o.NoPull, o.Agent = false, func() (string, error) { return agent, nil }
		})
	}}.Run(t)
}

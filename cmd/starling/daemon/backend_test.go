package daemon

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/config"
)

// Nobody should be told of GPUs that a container can't have. The engine here says only
// what it must.
func TestContainersHaveTheGPUsThatTheEngineCanGiveThem(t *testing.T) {
	runtimes := ""
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch path.Base(r.URL.Path) {
		case "info":
			_, _ = w.Write([]byte(`{"OSType": "linux", "MemoryLimit": true, "CpuCfsQuota": true, "PidsLimit": true, "Runtimes": {` + runtimes + `}}`))
		case "json", "networks": // of containers and networks there are none
			_, _ = w.Write([]byte(`[]`))
		default:
			_, _ = w.Write([]byte(`{}`))
		}
	}))
	t.Cleanup(engine.Close)
	bin := t.TempDir()
	t.Setenv("PATH", bin)
	registered := func() despatch.Registration {
		c := config.Default(true)
		c.Data, c.Capacity = t.TempDir(), config.Capacity{Cores: 8, Memory: 16, Storage: 100, GPUs: 2}
		c.Executor.Docker.Host, c.Executor.Docker.Network = "tcp://"+strings.TrimPrefix(engine.URL, "http://"), "none"
		b, err := NewBackend("docker", c, nil, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		t.Cleanup(func() { assert.NoError(t, b.Close()) })
		return b.Registration
	}
	assert.Zero(t, registered().Capacity.GPUs, "the machine has none")

	smi := "#!/bin/sh\n[ $1 = -q ] && echo '<nvidia_smi_log/>' && exit\necho 'GPU-1, NVIDIA A100, 00000000:01:00.0'\necho 'GPU-2, NVIDIA A100, 00000000:02:00.0'\necho 'GPU-3, NVIDIA H100, 00000000:03:00.0'\n"
	require.NoError(t, os.WriteFile(filepath.Join(bin, "nvidia-smi"), []byte(smi), 0o700))
	assert.Zero(t, registered().Capacity.GPUs, "the engine has no way to give them")

	runtimes = `"nvidia": {"path": "nvidia-container-runtime"}`
	r := registered()
	assert.Equal(t, despatch.Capacity{Cores: 8, Memory: 16, Storage: 100, GPUs: 2}, r.Capacity, "as many as are offered")
	assert.Equal(t, map[string][]string{"gpu-model": {"NVIDIA A100"}}, r.Attributes)
}

//go:build linux

package rootless

import (
	"encoding/json/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/executor/gpu"
)

func TestContainersGetTheGPUsOfTheMachinesMaker(t *testing.T) {
	bin := t.TempDir()
	t.Setenv("PATH", bin)
	require.NoError(t, os.WriteFile(filepath.Join(bin, "podman"), []byte("#!/bin/sh\necho sha256:0; echo {}"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(bin, "apptainer"), []byte("#!/bin/sh\n"), 0o700))
	for runtime, options := range map[Runtime]map[gpu.Maker]string{
		Apptainer: {gpu.NVIDIA: " --nv ", gpu.AMD: " --rocm "},
		Podman:    {gpu.NVIDIA: " --device=nvidia.com/gpu=all ", gpu.AMD: " --device=/dev/kfd --device=/dev/dri "},
	} {
		for _, has := range []gpu.Maker{"", gpu.NVIDIA, gpu.AMD} {
			c := &Container{Runtime: runtime, GPUs: has, Command: []string{"true"}, dir: t.TempDir()}
			argv, _, err := runtimes[runtime].command(c, "image")
			require.NoError(t, err)
			for maker, option := range options {
				assert.Equal(t, maker == has, strings.Contains(strings.Join(argv, " "), option), "%s with %q: %s", runtime, has, option)
			}
		}
	}
}

// A job may wait in Slurm's queue while the program is upgraded.
func TestPromise13AContainerThatAnEarlierReleaseHasSubmittedCanBeRead(t *testing.T) {
	for _, stored := range []string{`{"gpus": false}`, `{"gpus": true}`} {
		assert.NoError(t, json.Unmarshal([]byte(stored), new(Container)))
	}
}

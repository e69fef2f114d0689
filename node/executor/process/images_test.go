//go:build linux

package process

import (
	"encoding/json/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// container is a despatch of a container.
func inImage(image string, members map[string]any) *despatch.Despatch {
	all := map[string]any{"kind": KindContainer, "image": map[string]any{"locations": []string{image}}}
	for name, value := range members {
		all[name] = value
	}
	text, _ := json.Marshal(all)
	return executortest.Despatch("a", text)
}

func standsFor(t testing.TB) func(*Options) {
	return func(o *Options) { sandboxed(t)(o); o.Images = []string{"snakemake/*", "python:3.*"} }
}

func TestAContainerRunsOnAMachineThatStandsForItsImage(t *testing.T) {
	b := newBackend(t, t.TempDir(), standsFor(t))
	d := inImage("snakemake/snakemake:v7", map[string]any{
		"entrypoint": "/bin/sh", "command": []string{"-c", `pwd; mkdir /tmp/conda && echo made >/data/out; echo $GREETING`},
		"environment": map[string]string{"GREETING": "hello"}, "workdir": "/somewhere/new",
	})
	d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/data", Mode: despatch.ReadWrite}}
	done := run(t, b, d)
	require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
	assert.Equal(t, "/somewhere/new\nhello\n", content(t, done, "stdout"))
	assert.Equal(t, "made\n", content(t, done, "data/out"))
}

func TestAContainerOfAnotherImageIsRefused(t *testing.T) {
	b := newBackend(t, t.TempDir(), standsFor(t))
	done := run(t, b, inImage("python:2.7", map[string]any{"command": []string{"true"}}))
	require.NotNil(t, done.Failure)
	assert.Equal(t, executor.CodeUnsupported, done.Failure.Code)
	assert.Contains(t, done.Failure.Message, "this machine has no installed software for the image python:2.7, only for snakemake/*, python:3.*")
}

func TestWithoutASandboxAMachineStandsForNoImages(t *testing.T) {
	b := newBackend(t, t.TempDir(), standsFor(t), sandboxOff)
	assert.Empty(t, b.Images)
	assert.Equal(t, executor.CodeUnsupported, run(t, b, inImage("python:3.1", map[string]any{"command": []string{"true"}})).Failure.Code)
}

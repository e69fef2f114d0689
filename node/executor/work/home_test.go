package work

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor/executortest"
)

func TestPromise14FilesThatAreDroppedWithHomeAreNamed(t *testing.T) {
	warnings := func(files ...string) []string {
		d := executortest.Despatch("a", []byte(`{"workdir": "/data/work"}`))
		d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/data/work", Mode: despatch.ReadWrite}}
		return perform(t, newArea(t, func(o *Options) { o.Home = true }), d, func(a *Attempt) {
			require.NoError(t, os.Mkdir(filepath.Join(a.Dir.Work(), "empty"), 0o755))
			for _, name := range files {
				name = filepath.Join(a.Dir.Work(), name)
				require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
				require.NoError(t, os.WriteFile(name, nil, 0o644))
			}
		}).Warnings
	}
	assert.Empty(t, warnings("data/work/kept", ".casa/log", ".bash_history"))
	said := warnings("data/work/kept", "catalogues/sources.txt", "data/beside")
	require.Len(t, said, 1)
	assert.Contains(t, said[0], "~/catalogues/sources.txt, ~/data/beside")
}

func TestPromise14AVolumeThatTheCheckpointHidesIsNamed(t *testing.T) {
	d := executortest.Despatch("a", nil)
	d.Checkpoint = &despatch.Checkpoint{}
	d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: CheckpointPath + "/out", Mode: despatch.ReadWrite}}
	done := perform(t, newArea(t), d, func(*Attempt) {})
	require.Len(t, done.Warnings, 1)
	assert.Contains(t, done.Warnings[0], CheckpointPath+"/out")
}

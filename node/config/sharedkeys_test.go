package config

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func loadWith(settings ...string) (Config, error) {
	from := Sources{Host: "lab"}
	for i := 0; i < len(settings); i += 2 {
		from.Flags = append(from.Flags, Flag{Name: "--set", Key: settings[i], Value: settings[i+1]})
	}
	return Load(from)
}

func TestOnlyANewNodeWithDevGetsASharedDirectory(t *testing.T) {
	data := t.TempDir()
	directory := func(more ...string) string {
		c, err := loadWith(append([]string{"dev", "true", "data", data}, more...)...)
		require.NoError(t, err)
		return c.Shared.Directory
	}
	assert.Equal(t, filepath.Join(data, "shared"), directory())
	assert.Empty(t, directory("shared.directory", ""))
	assert.Empty(t, directory("executors", "slurm", "executor.slurm.directory", "/lustre/x"), "its machines don't have the data directory")
	inStore, err := load(t, fmt.Sprintf("dev: true\ndata: %s\nstores: [{name: here, directory: %s}]\n", data, filepath.Dir(data)), nil)
	require.NoError(t, err)
	assert.Empty(t, inStore.Shared.Directory, "all users could read it there")
	require.NoError(t, os.WriteFile(filepath.Join(data, "sessions.db"), nil, 0o600))
	assert.Empty(t, directory())
	require.NoError(t, os.Mkdir(filepath.Join(data, "shared"), 0o700))
	assert.NotEmpty(t, directory())
}

func TestPromise8TheSharedDirectoryIsNotWhereUsersSeeIt(t *testing.T) {
	for told, settings := range map[string][]string{
		"keys must stay outside":                {"data", "/lustre/starling/node"},
		"lies in /lustre":                       {"executor.process.visible", "/lustre"},
		"deletes what is old":                   {"executor.slurm.directory", "/lustre/starling"},
		"outside executor.kubernetes.directory": {"executor.kubernetes.directory", "/lustre"},
		"absolute path":                         {"shared.directory", "starling"},
	} {
		_, err := loadWith(append([]string{"shared.directory", "/lustre/starling"}, settings...)...)
		assert.ErrorContains(t, err, told)
	}
}

func TestTheSharedDirectoryHasAClaimOfItsOwn(t *testing.T) {
	file := filepath.Join(t.TempDir(), "site.yaml")
	require.NoError(t, os.WriteFile(file, []byte(`{shared: {directory: /srv/shared},
executor: {kubernetes: {claim: one, directory: /srv/sessions, dataClaims: [{claim: one, directory: /srv/shared}]}}}`), 0o600))
	_, err := Load(Sources{Host: "lab", File: file})
	assert.ErrorContains(t, err, "needs another claim")
}

func TestTheLargestFileBindsSharedHomesOnlyIfItIsChanged(t *testing.T) {
	for want, settings := range map[bool][]string{false: nil, true: {"userFiles.largest", "1MiB"}} {
		c, err := loadWith(settings...)
		require.NoError(t, err)
		assert.Equal(t, want, c.UserFiles.LargestBindsSharedHomes())
	}
}

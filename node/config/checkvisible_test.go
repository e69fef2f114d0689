package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestProgramsAreNotShownTheFilesOfSessions(t *testing.T) {
	const slurm = "slurm: {directory: /shared/starling, containers: apptainer"
	_, err := load(t, "executor: {process: {visible: [/cvmfs, /shared/star]}, "+slurm+", imageDirectories: [/apps]}}\n", nil)
	assert.NoError(t, err)
	for text, want := range map[string]string{
		"process: {visible: [/shared]}, " + slurm + "}":       "/shared would show users what lies in /shared/starling",
		"process: {visible: [/]}":                             "/ would show users",
		"process: {visible: [apps]}":                          "must be an absolute path",
		slurm + ", imageDirectories: [/shared/starling/a.1]}": "would show users",
		"slurm: {containers: podman, imageDirectories: [/a]}": "needs executor.slurm.containers: apptainer",
	} {
		_, err := load(t, "executor: {"+text+"}\n", nil)
		assert.ErrorContains(t, err, want, text)
	}
}

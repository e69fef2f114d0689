package sbatch

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/cmd/starling/internal/request"
)

// This is for jobs outside the sandbox, as in a container, where nothing amends /etc/profile.
func TestALoginShellFindsTheStandIns(t *testing.T) {
	for _, option := range []string{"-l", "--login", "-el"} {
		script, dir := "#!/bin/bash "+option+"\n#SBATCH -n1\ncommand -v srun scontrol\n", t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "job.sh"), []byte(script), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, ".profile"), []byte("PATH=/usr/bin:/bin"), 0o600))
		var w request.Wish
		_, err := Apply(script, &w, nil, nil)
		require.NoError(t, err)
		cmd := exec.CommandContext(t.Context(), w.Launcher[0], append(w.Launcher[1:], dir+"/job.sh")...)
		cmd.Env = append(w.Env, "PATH=/usr/bin:/bin", "TMPDIR="+dir, "HOME="+dir)
		out, err := cmd.Output()
		require.NoError(t, err, option)
		assert.Regexp(t, "(?m)^"+dir+"/.*/srun\n"+dir+"/.*/scontrol$", string(out), option)
	}
}

func TestAChildOfALoginShellKeepsTheScriptsOwnSrun(t *testing.T) {
	const script = "#!/bin/bash -l\n#SBATCH -n1\nPATH=$HOME:$PATH\nbash -ec 'command -v srun'\n"
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "job.sh"), []byte(script), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "srun"), []byte("#!/bin/sh\n"), 0o700))
	var w request.Wish
	_, err := Apply(script, &w, nil, nil)
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), w.Launcher[0], append(w.Launcher[1:], dir+"/job.sh")...)
	cmd.Env = append(w.Env, "PATH=/usr/bin:/bin", "TMPDIR="+dir, "HOME="+dir)
	out, err := cmd.Output()
	require.NoError(t, err)
	assert.Contains(t, string(out), dir+"/srun\n")
}

// Package pack holds no code, only the test that what is installed is whole.
package pack

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

func TestWhatIsInstalledNeedsNothingOfTheRepository(t *testing.T) {
	program, root := filepath.Join(t.TempDir(), "starling"), t.TempDir()
	require.NoError(t, launch.Build(t.Context(), program))
	helper, err := launch.BuildAsUser(t.Context(), program)
	require.NoError(t, err)
	require.NoError(t, os.Rename(helper, program+"-as-user"))
	install := exec.Command("sh", "deploy/package/install.sh", root, "/opt/starling", program)
	install.Dir = "../.."
	said, err := install.CombinedOutput()
	require.NoError(t, err, "%s", said)
	at := filepath.Join(root, "opt/starling")
	version := exec.Command(filepath.Join(at, "bin/starling"), "version")
	version.Dir = "/"
	said, err = version.CombinedOutput()
	require.NoError(t, err, "%s", said)
	unit, err := os.ReadFile(filepath.Join(at, "lib/systemd/system/starling.service"))
	require.NoError(t, err)
	assert.Contains(t, string(unit), "ExecStart=/opt/starling/bin/starling serve")
	profile, err := os.ReadFile(filepath.Join(at, "share/starling/apparmor/starling"))
	require.NoError(t, err)
	assert.Contains(t, string(profile), "profile starling /opt/starling/bin/starling{,-node} ")
	for _, file := range []string{"share/starling/apparmor/bwrap", "share/man/man1/starling-run.1", "share/bash-completion/completions/starling", "share/doc/starling/docs/install.md", "share/doc/starling/configuration.yaml", "lib/sysusers.d/starling.conf",
		"libexec/starling-as-user", "lib/systemd/system/starling-slurm.service"} {
		info, err := os.Stat(filepath.Join(at, file))
		require.NoError(t, err)
		assert.NotZero(t, info.Size(), file)
	}
	assert.NoDirExists(t, filepath.Join(root, "etc"), "it grants no sudo rule")
	// An operator has the manual without the repository, and all that it leads to.
	for _, page := range []string{"install.md", "configure.md", "configure/executors.md", "configure/proxy.md", "operate.md", "operate/monitor.md", "operate/upgrade.md", "alerts.md", "README.md"} {
		text, err := os.ReadFile(filepath.Join(at, "share/doc/starling/docs", page))
		require.NoError(t, err)
		for _, link := range regexp.MustCompile(`\]\(([^)#:]+)[^):]*\)`).FindAllSubmatch(text, -1) {
			_, err := os.Stat(filepath.Join(at, "share/doc/starling/docs", filepath.Dir(page), string(link[1])))
			assert.NoError(t, err, page)
		}
	}
}

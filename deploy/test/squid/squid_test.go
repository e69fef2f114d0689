package squid

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

func TestASiteWorksBehindAProxy(t *testing.T) {
	if _, missing := exec.LookPath("squid"); missing != nil || os.Getuid() != 0 {
		t.Skip("it needs root and squid, which make verify installs")
	}
	dir := t.TempDir()
	require.NoError(t, errors.Join(os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o777))) // squid has a user of its own
	require.NoError(t, launch.Build(t.Context(), filepath.Join(dir, "starling")))
	script := exec.CommandContext(t.Context(), "unshare", "--net", "--mount-proc", "--pid", "--kill-child", "bash", "site.sh", dir)
	script.Env = []string{"HOME=" + dir, "PATH=" + dir + ":/usr/sbin:/usr/bin:/bin"}
	said, err := script.CombinedOutput()
	require.NoError(t, err, "%s", said)
}

//go:build real

package software

import (
	"testing"

	"starling/deploy/test/upstream"
)

func TestRealSitesInstallTheSame(t *testing.T) {
	uv, old := upstream.Directory(t, "uv"), upstream.Directory(t, "python39")
	for name, s := range map[string]site{
		"only uv": {"--tmpfs", debianWheels, "--ro-bind", uv, uv, "--setenv", "PATH", "/usr/bin:/bin:" + uv + "/bin"},
		"Red Hat's layout, Python 3.9 and pip 21": {
			"--tmpfs", "/usr/share", "--ro-bind", old, old, "--ro-bind", old + "/wheels", "/usr/share/python3-wheels", "--setenv", "PATH", old + "/bin:/usr/bin:/bin",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			installsTheSame(t, s, newWorld(t, uv+"/wheels"))
			noticesChanges(t, s, newWorld(t, uv+"/wheels"))
		})
	}
}

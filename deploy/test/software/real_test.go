//go:build real

package software

import (
	"testing"

	"starling/deploy/test/upstream"
)

func TestRealASiteWithOnlyUVInstallsTheSame(t *testing.T) {
	uv := upstream.Directory(t, "uv")
	s := withoutPip("--ro-bind", uv, uv, "--setenv", "PATH", python.Path()+":"+uv+"/bin")
	installsTheSame(t, s, newWorld(t, uv+"/wheels"))
	noticesChanges(t, s, newWorld(t, uv+"/wheels"))
}

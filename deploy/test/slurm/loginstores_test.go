package slurm

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/gluster"
	"starling/node/executor/slurm/slurmtest"
)

const stores = `stores:
  - {name: project, directory: "{dir}/project", asUser: true}
  - {name: archive, directory: "{dir}/archive", asUser: true, readOnly: true}
`

// fails returns what is said of a user's job that fails, in one line.
func (s *loginSite) fails(t *testing.T, user, flags string) string {
	said, err := s.as(user, strings.Fields("exec "+flags+" -- true")...).CombinedOutput()
	assert.Error(t, err, flags)
	return strings.Join(strings.Fields(string(said)), " ")
}

// inProject runs a script as Ada, outside Slurm. The test itself is root, whom that server takes for nobody.
func (s *loginSite) inProject(t *testing.T, script string) string {
	said, err := s.TryAs(slurmtest.Ada(), "sh", "-ec", "cd "+s.path("project")+"; "+script)
	require.NoError(t, err, said)
	return strings.Join(strings.Fields(said), " ")
}

func (s *loginSite) testStores(t *testing.T) {
	slurmtest.Need(t, "glusterfsd")
	here := gluster.StartSquashed(t, s.path("project")).MountHere()
	s.inProject(t, "mkdir -m 700 p1; mkdir p1/obs; cd p1; truncate -s 10G obs/vis; echo 42 >cal; ln -s cal latest; ln -s /etc/passwd outside")
	_, err := os.ReadDir(s.path("project/p1"))
	require.ErrorIs(t, err, os.ErrPermission, "the node can't open it")

	t.Run("ALargeFileIsChangedWithoutACopy", s.testLargeFile)
	t.Run("InputsAreReadWithHerRights", s.testInputs)

	assert.Contains(t, s.fails(t, "bob", "--workdir project@jodrell:p1/obs"), "permission denied")
	said, err := s.as("alice", "run", "--workdir", "project@jodrell:p1/new/run", "--", "touch", "made").CombinedOutput()
	require.NoError(t, err, "%s", said)
	assert.Contains(t, string(said), "didn't exist")
	assert.Equal(t, "ada 755 ada 644", s.inProject(t, "stat -c '%U %a' p1/new/run p1/new/run/made"))
	said, err = s.as("alice", "exec", "--workdir", "project@jodrell:p1/osb", "--", "test", "-e", "vis").CombinedOutput()
	require.Error(t, err)
	assert.Contains(t, string(said), "p1/osb", "exec hides other warnings, but this one explains the failure")

	here.Unmount()
	assert.Contains(t, s.fails(t, "alice", "--workdir project@jodrell:p1/obs"), "whether it is mounted")
	assert.NoDirExists(t, s.path("project/p1"))
}

func (s *loginSite) testLargeFile(t *testing.T) {
	const change = "printf flagged | dd of=vis bs=1G seek=9 conv=notrunc status=none; stat -c %i vis"
	inode := s.runs(t, "alice", "--storage 1 --workdir project@jodrell:p1/obs", change)
	assert.Equal(t, inode+" flagged", s.inProject(t, fmt.Sprintf("stat -c %%i p1/obs/vis; dd if=p1/obs/vis bs=1 skip=%d count=7 status=none", 9<<30)))
}

func (s *loginSite) testInputs(t *testing.T) {
	s.makeDirectory("archive/survey", 0, slurmtest.ProjectGroup, 0o750)
	require.NoError(t, os.WriteFile(s.path("archive/survey/sky"), []byte("stars"), 0o666))
	assert.Equal(t, "42 vis stars read-only", s.runs(t, "alice",
		"--data project@jodrell:p1/latest --data project@jodrell:p1/obs --data archive@jodrell:survey/",
		"cd /input; cat latest; ls obs; cat survey/sky; { echo >obs/new || echo >latest; } 2>/dev/null || echo ' read-only'"))
	for flags, reason := range map[string]string{
		"alice --data project@jodrell:p1/outside":    "p1/outside can't be read",
		"alice --data project@jodrell:p1/missing":    "no such file",
		"alice --data project@jodrell:p1/cal/":       "not a directory",
		"alice --workdir project@jodrell:p1/outside": "can't work in",
		"bob --data archive@jodrell:survey/sky":      "permission denied",
		"bob --data archive@jodrell:survey/":         "permission denied",
	} {
		user, flags, _ := strings.Cut(flags, " ")
		assert.Contains(t, s.fails(t, user, flags), reason, flags)
	}
}

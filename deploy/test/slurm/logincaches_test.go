package slurm

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// requires runs a user's job with a package, and returns all that is said, in one line.
func (s *loginSite) requires(t *testing.T, user, requirement string) (string, error) {
	file := filepath.Join(t.TempDir(), "requirements.txt")
	require.NoError(t, os.WriteFile(file, []byte(requirement), 0o644))
	said, err := s.as(user, "run", "--requirements", file, "--", "python3", "-c", "import fieldlib; print('has', fieldlib.version)").CombinedOutput()
	return strings.Join(strings.Fields(string(said)), " "), err
}

func (s *loginSite) environmentsOf(t *testing.T, login string) []string {
	found, err := filepath.Glob(s.path("scratch/" + login + "/.starling/environments/*"))
	require.NoError(t, err)
	return found
}

func (s *loginSite) testEnvironments(t *testing.T) {
	for _, version := range []string{"1.0", "2.0"} {
		require.NoError(t, launch.WriteWheel(s.path("wheels"), "fieldlib", version))
	}
	installs := func(user, version string) bool {
		said, err := s.requires(t, user, "fieldlib=="+version)
		require.NoError(t, err, said)
		require.Contains(t, said, "has "+version)
		return strings.Contains(said, "installing its packages")
	}
	assert.True(t, installs("alice", "1.0"))
	assert.False(t, installs("alice", "1.0"), "she has it")
	assert.True(t, installs("bob", "1.0"), "and he doesn't")
	assert.Empty(t, s.Run("find", s.path("executor"), "-name", "fieldlib*"), "the executor keeps no packages")

	hers := s.environmentsOf(t, "ada")
	require.Len(t, hers, 1)
	assert.Equal(t, "ada", s.Run("stat", "-c", "%U", hers[0]))
	require.NoError(t, os.RemoveAll(hers[0]))
	assert.True(t, installs("alice", "1.0"), "the centre has purged her scratch")

	longAgo := time.Now().AddDate(-1, 0, 0)
	require.NoError(t, os.Chtimes(s.environmentsOf(t, "ada")[0], longAgo, longAgo))
	assert.True(t, installs("alice", "2.0"))
	assert.Len(t, s.environmentsOf(t, "ada"), 1, "the old one is removed")

	said, err := s.requires(t, "alice", "fieldlib==3.0")
	assert.Error(t, err)
	assert.Contains(t, said, "can't be installed")

	require.NoError(t, launch.WriteWheel(s.path("wheels"), "fieldlib", "4.0"))
	s.Run("python3", "-c", "import sys, zipfile; w = zipfile.ZipFile(sys.argv[1], 'a'); w.writestr('ballast', b'x' * (31 << 20)); w.close()",
		s.path("wheels/fieldlib-4.0-py3-none-any.whl"))
	said, err = s.requires(t, "alice", "fieldlib==4.0")
	assert.Error(t, err)
	assert.Contains(t, said, "and this site allows 30 MiB")
	assert.Len(t, s.environmentsOf(t, "ada"), 1)
}

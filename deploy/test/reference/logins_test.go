package reference

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/node/executor/slurm/slurmtest"
)

// addLogins follows docs/configure/logins.md. All astronomers have the login ada.
func (f *federation) addLogins(t *testing.T, s *site) {
	ada, uid := slurmtest.Ada(), uint32(slurmtest.Executor().UID)
	cluster, err := os.MkdirTemp("/var/tmp", "centre") // jobs have a /tmp of their own
	require.NoError(t, errors.Join(err, os.Chmod(cluster, 0o755)))
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(cluster)) })
	for _, dir := range []string{"/scratch/ada", "/project/obs"} {
		require.NoError(t, os.MkdirAll(cluster+dir, 0o755))
		chown(t, cluster+dir, uint32(ada.UID))
	}
	helper, err := launch.BuildAsUser(t.Context(), f.program)
	require.NoError(t, errors.Join(err, launch.Build(t.Context(), cluster+"/starling")))
	directory, stores := cluster+"/scratch/{login}/.starling", fmt.Sprintf("stores: [{name: project, directory: %s/project, asUser: true}]\n", cluster)
	slurmtest.AllowSudo(t, helper, "directory="+directory, "program="+cluster+"/starling", "config="+f.slurm.Config)

	write(t, s.etc+"/users.map", "proposal P-7 "+slurmtest.Account)
	site := strings.Replace(read(t, s.etc, "site.yaml"), "failover: true", "failover: false", 1)
	write(t, s.etc+"/site.yaml", site+stores+fmt.Sprintf("localUsers: {map: %s/users.map, fallback: %s}\n", s.etc, ada.Name))
	write(t, s.etc+"/executor.yaml", read(t, s.etc, "executor.yaml")+stores)
	s.login, s.executor.User = ada.Name, &syscall.Credential{Uid: uid, Gid: uid}
	s.executor.Arguments = append(slices.DeleteFunc(s.executor.Arguments, func(a string) bool { return strings.Contains(a, "slurm.workflows") }),
		"--set=executor.slurm.userDirectory="+directory)
	chown(t, s.etc+"/executor.key", uid)
	chown(t, s.executor.Dir, uid)
}

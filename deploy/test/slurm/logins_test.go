package slurm

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/node/executor/slurm/slurmtest"
)

// loginSite is a site whose jobs run under their users' logins, through the real sudo. Slurm hides them from other users.
type loginSite struct {
	*site
	dir, helper string
}

const usersMap = `user alice ada
user bob ben
user carol cleo
user mallory root
user trent daemon
user walter starling-slurm
user typo adda
proposal P-7 pulsars
`

func startWithLogins(t *testing.T) *loginSite {
	slurmtest.Need(t, "sudo", "bwrap")
	dir, err := os.MkdirTemp("/var/tmp", "logins") // jobs have a /tmp of their own
	require.NoError(t, errors.Join(err, os.Chmod(dir, 0o755)))
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(dir)) })
	cluster := slurmtest.StartWithAccounts(t, []slurmtest.Machine{{Name: "node1", Cores: 64, Memory: 64}}, "PrivateData=jobs", "AccountingStorageEnforce=associations,limits",
		"MinJobAge=3600") // testKills counts the completed jobs, which Slurm would forget after five minutes
	s := &loginSite{site: &site{Cluster: cluster, t: t}, dir: dir}
	for _, l := range []slurmtest.Login{slurmtest.Ada(), slurmtest.Ben()} {
		s.makeDirectory("scratch/"+l.Name, l.UID, l.UID, 0o700)
	}
	s.makeDirectory("executor", slurmtest.Executor().UID, slurmtest.Executor().UID, 0o700)
	s.makeDirectory("bin", 0, 0, 0o755)
	s.makeDirectory("wheels", 0, 0, 0o755)
	program := s.path("bin/starling")
	require.NoError(t, launch.Build(t.Context(), program))
	require.NoError(t, os.WriteFile(s.path("users.map"), []byte(usersMap), 0o644))
	require.NoError(t, os.WriteFile(s.path("stores.yaml"), []byte(strings.ReplaceAll(stores, "{dir}", dir)), 0o644))
	s.node, err = launch.NewNode(program, "jodrell", filepath.Join(t.TempDir(), "node"),
		"--config", s.path("stores.yaml"), "--executors", "", "--set", "localUsers.map="+s.path("users.map"))
	require.NoError(t, err)
	uid := uint32(slurmtest.Executor().UID)
	s.executor = &launch.Process{
		Program: program, Log: s.path("executor.log"), User: &syscall.Credential{Uid: uid, Gid: uid}, Dir: dir,
		Env: []string{"HOME=" + s.path("executor"), "XDG_CONFIG_HOME=", "XDG_CACHE_HOME=", "XDG_STATE_HOME=", "PATH=/usr/bin:/bin"},
		Arguments: []string{
			"executor", "--node", s.node.URL, "--backend", "slurm", "--name", "cluster", "--data", s.path("executor"), "--lease", "10m", "--config", s.path("stores.yaml"),
			"--set", "executor.slurm.userDirectory=" + s.path("scratch/{login}/.starling"), "--set", "executor.slurm.config=" + s.Config,
			"--set", "executor.slurm.callsPerMinute=6000", "--set", "executor.slurm.arguments=--nice=1",
			"--set", "executor.slurm.python=true", "--set", "executor.python.index=" + s.path("wheels"), "--set", "executor.python.space=120MiB",
		},
	}
	s.start()
	return s
}

func (s *loginSite) path(name string) string { return filepath.Join(s.dir, name) }

func (s *loginSite) makeDirectory(name string, uid, gid int, mode os.FileMode) {
	require.NoError(s.t, errors.Join(os.MkdirAll(s.path(name), 0o755), os.Chown(s.path(name), uid, gid), os.Chmod(s.path(name), mode)))
}

// as is a command of a user, who pays for herself unless she names a proposal after a slash.
func (s *loginSite) as(user string, args ...string) *exec.Cmd {
	name, proposal, _ := strings.Cut(user, "/")
	token, err := s.command("token", "--data", s.node.Data, "--user", name, "--proposal", proposal).Output()
	require.NoError(s.t, err)
	c := s.command(args...)
	c.Env, c.Dir = append(c.Env, "STARLING_TOKEN="+strings.TrimSpace(string(token))), s.t.TempDir()
	return c
}

// runs returns what a user's script prints in a job that completes, in one line.
func (s *loginSite) runs(t *testing.T, user, flags, script string) string {
	c, complaints := s.as(user, append(strings.Fields("exec "+flags), "--", "sh", "-ec", script)...), &strings.Builder{}
	c.Stderr = complaints
	printed, err := c.Output()
	require.NoError(t, err, "%s%s", printed, complaints)
	return strings.Join(strings.Fields(string(printed)), " ")
}

// awaitNo waits for the executor's reason, since an offer doesn't wait long for a busy one.
func (s *loginSite) awaitNo(t *testing.T, user, flags, reason string) {
	assert.EventuallyWithT(t, func(t *assert.CollectT) {
		said, err := s.as(user, strings.Fields("offers --estimate "+flags+" -- true")...).CombinedOutput()
		assert.Error(t, err)
		assert.Contains(t, strings.Join(strings.Fields(string(said)), " "), reason)
	}, time.Minute, 200*time.Millisecond)
}

// One site serves all, since its database takes long to make.
func TestJobsUnderTheirUsersLogins(t *testing.T) {
	slurmtest.WithLogins(t, func(t *testing.T) {
		s := startWithLogins(t)
		require.True(t, t.Run("Promise27HealthNamesEachStepThatIsLeftOut", s.setUp))
		t.Run("Promise8AJobIsItsUsersOwn", s.testOwnJob)
		t.Run("Promise9ALoginThatCannotRunAJobGetsAReason", s.testRefusals)
		t.Run("Promise22AJobUsesTheCentresFilesInPlace", s.testStores)
		t.Run("EachLoginHasItsOwnPythonEnvironments", s.testEnvironments)
		t.Run("TheSudoRuleAllowsNothingElse", s.testRule)
		t.Run("Promise2AnExecutorThatIsKilledLosesNothing", s.testKills)
	})
}

func (s *loginSite) awaitHealth(t *testing.T, lines ...string) {
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		said := s.says("health")
		assert.Equal(t, len(lines), strings.Count(said, "! "), said)
		for _, line := range lines {
			assert.Contains(t, said, line)
		}
	}, 2*time.Minute, 200*time.Millisecond) // an executor without faults looks once a minute
}

func (s *loginSite) setUp(t *testing.T) {
	s.awaitHealth(t, "libexec/starling-as-user is missing", "sudo has no rule", "as-user.conf is missing", "sacctmgr add user starling-slurm")

	var err error
	s.helper, err = launch.BuildAsUser(t.Context(), s.node.Program)
	require.NoError(t, errors.Join(err, os.Chmod(s.helper, 0o777)))
	directory := "directory=" + s.path("scratch/{login}/.starling")
	slurmtest.AllowSudo(t, s.helper, "directory=/scrach/{login}", "program=/apps/starling")
	s.Run("sed", "-i", "s/%//", "/etc/sudoers.d/starling")
	s.Run("sacctmgr", "--immediate", "add", "account", "pulsars,hidden")
	s.Run("sacctmgr", "--immediate", "add", "user", "ada", "account=pulsars", "MaxWall=30")
	s.Run("sacctmgr", "--immediate", "add", "user", "cleo,starling-slurm", "account="+slurmtest.Account)
	s.Run("sacctmgr", "--immediate", "add", "coordinator", "account=pulsars,"+slurmtest.Account, "names=starling-slurm")
	s.awaitHealth(t, "chmod go-w", "the line "+directory, "the line config="+s.Config, "the line argument=--nice=1", "/apps/starling is missing", "/scrach is missing", "write %starling-users")

	client := s.path("bin/client")
	require.NoError(t, launch.Build(t.Context(), client, "-tags", "client"))
	slurmtest.AllowSudo(t, s.helper, directory, "program="+client, "config="+s.Config, "argument=--nice=1")
	s.Run("sed", "-i", `s/$/\r/`, "/etc/sudoers.d/starling")
	s.awaitHealth(t, "chmod go-w", "visudo -c", "copy starling-node")

	require.NoError(t, os.Chmod(s.helper, 0o755))
	slurmtest.AllowSudo(t, s.helper, directory, "program="+s.node.Program, "config="+s.Config, "argument=--nice=1")
	s.awaitHealth(t)
}

func (s *loginSite) testOwnJob(t *testing.T) {
	assert.Equal(t, "ada", s.runs(t, "alice/P-7", "--for 10m", "id -un"))
	assert.Equal(t, "ben hidden", s.runs(t, "bob", "", "id -un; ls "+s.path("scratch")+" /run/munge 2>/dev/null || echo hidden"))
	s.Await("sacct has both", func() bool {
		return s.Run("sacct", "--allusers", "-XnP", "-o", "User,Account") == "ada|pulsars\nben|"+slurmtest.Account
	})
	s.awaitNo(t, "alice/P-7", "--for 1h", "at most 30m")
}

func (s *loginSite) testRefusals(t *testing.T) {
	for user, reason := range map[string]string{
		"mallory": "root is a system account", "trent": "daemon is a system account", "walter": "the executor's own",
		"typo": "adda can't be found", "stranger": "has none for you", "carol": "add it to the group of the sudo rule",
	} {
		s.awaitNo(t, user, "", reason)
	}
	s.awaitNo(t, "bob/P-7", "--for 10m", "ben has no association with the account pulsars")

	copies := s.path("scratch/ben/.starling")
	require.NoError(t, os.Chmod(copies, 0o750))
	s.awaitNo(t, "bob", "--cores 2", "chmod 700 "+copies)
	require.NoError(t, os.Chmod(copies, 0o700))

	require.NoError(t, os.WriteFile(s.path("users.map"), []byte(usersMap+"proposal P-8 hidden"), 0o644))
	s.Run("sacctmgr", "--immediate", "add", "user", "ada", "account=hidden")
	s.awaitNo(t, "alice/P-8", "", "coordinator of that account")
	s.awaitHealth(t, "of the logins in localUsers can't be used")
	assert.Regexp(t, `login=ben error=.*no association`, s.executor.Said())
}

func (s *loginSite) testRule(t *testing.T) {
	sudo := func(args ...string) string {
		said, err := s.TryAs(slurmtest.Executor(), "sudo", append([]string{"-n"}, args...)...)
		require.Error(t, err, "%v", args)
		return fmt.Sprint(said, err)
	}
	for _, args := range [][]string{{s.helper}, {"-u", "cleo", s.helper}, {"-u", "ada", s.helper, "x"}, {"-u", "ada", "id"}} {
		assert.Contains(t, sudo(args...), "password is required")
	}
	assert.Contains(t, sudo("-u", "ada", s.helper), "read a request")
	said, err := exec.Command(s.helper).CombinedOutput()
	assert.Error(t, err)
	assert.Contains(t, string(said), "system account")
}

// The pauses between the kills grow, so that each verb is hit at many points, and succeeds in the end.
func (s *loginSite) testKills(t *testing.T) {
	const runs = 6
	completed := func() int { return len(strings.Fields(s.Run("squeue", "-h", "-t", "COMPLETED", "-o", "%i"))) }
	before := completed()
	array, err := s.as("alice", "run", "--detach", "--array", fmt.Sprint("1-", runs), "--output", "/output", "--", "sh", "-c",
		"seq 300000 | tee /output/result; cd /output; seq 200 | xargs touch").Output()
	require.NoError(t, err)
	id := strings.TrimSpace(string(array))
	wait, ended := s.as("alice", "wait", id), make(chan error, 1)
	go func() { ended <- wait.Run() }()
	kills := 0
	for pause := 100 * time.Millisecond; len(ended) == 0; pause += pause / 8 {
		<-time.After(rand.N(pause))
		s.executor.Kill()
		s.startExecutor()
		kills++
	}
	require.NoError(t, <-ended, s.says("explain", id))
	t.Logf("%d kills", kills)

	got := t.TempDir()
	said, err := s.as("alice", "files", id, "--all", "-d", got).CombinedOutput()
	require.NoError(t, err, "%s", said)
	whole := strings.Fields(s.Run("sh", "-c", "seq 300000 | md5sum"))[0]
	assert.Equal(t, runs, strings.Count(s.Run("find", got, "-name", "result", "-exec", "md5sum", "{}", "+"), whole))
	assert.Len(t, strings.Fields(s.Run("find", got, "-name", "200")), runs)
	assert.Equal(t, before+runs, completed(), "each program has run once")
	assert.Equal(t, "", s.Run("find", s.path("scratch/ada/.starling"), "-mindepth", "1", "-maxdepth", "1", "-name", "*-*-*"), "her copies are removed")
}

//go:build linux

package process

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/executortest"
	"starling/node/executor/gpu"
	"starling/node/executor/work"
)

// Promise 8: programs get the node's rights only where somebody has decided so.
func TestPromise8BubblewrapThatIsForbiddenIsNotLeftOut(t *testing.T) {
	bin := t.TempDir()
	t.Setenv("PATH", bin)
	open := func(s Sandbox) (*Backend, error) {
		b, err := New(Options{Root: t.TempDir(), Shim: shimCommand(t), Stager: transfer.New(transfer.Options{}), Sandbox: s})
		if err == nil {
			t.Cleanup(b.Close)
		}
		return b, err
	}
	for _, s := range []Sandbox{SandboxAuto, SandboxTry} {
		b, err := open(s)
		require.NoError(t, err, "a site without bubblewrap goes on as it did")
		assert.False(t, b.Sandboxed())
	}
	_, err := open(SandboxRequired)
	assert.ErrorContains(t, err, "isn't installed")

	refuses := "#!/bin/sh\necho 'bwrap: setting up uid map: Permission denied' >&2; exit 1\n"
	require.NoError(t, os.WriteFile(filepath.Join(bin, "bwrap"), []byte(refuses), 0o700))
	for _, s := range []Sandbox{SandboxAuto, SandboxRequired} {
		_, err := open(s)
		require.Error(t, err, s)
		assert.Contains(t, err.Error(), "setting up uid map: Permission denied")
		assert.Contains(t, err.Error(), "executor.process.bubblewrap: never")
	}
	for _, s := range []Sandbox{SandboxTry, SandboxOff} {
		_, err := open(s)
		assert.NoError(t, err, s)
	}
}

func TestWhatForbidsBubblewrapIsNamedWithItsRemedy(t *testing.T) {
	for setting, want := range map[string]string{
		"kernel/apparmor_restrict_unprivileged_userns=1": "sysctl kernel.apparmor_restrict_unprivileged_userns=0",
		"kernel/unprivileged_userns_clone=0":             "sysctl kernel.unprivileged_userns_clone=1",
		"user/max_user_namespaces=0":                     "sysctl user.max_user_namespaces=10000",
		"user/max_user_namespaces=1000":                  "containers and hardened machines",
	} {
		settings := t.TempDir()
		name, value, _ := strings.Cut(setting, "=")
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(settings, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(settings, name), []byte(value+"\n"), 0o600))
		assert.Contains(t, forbidden(errors.New("bwrap: Operation not permitted"), settings), want)
	}
	assert.Contains(t, forbidden(errors.New("bwrap: Can't open source /usr: Function not implemented"), t.TempDir()), "RestrictSUIDSGID=no")
}

// The file that says how names are looked up may be a link to anywhere.
func TestLinkIsFollowedToWhereItLeavesTheSandbox(t *testing.T) {
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	for _, dir := range []string{"etc/resolvconf", "run/resolvconf"} {
		require.NoError(t, os.MkdirAll(at(dir), 0o700))
	}
	link := func(name, target string) { require.NoError(t, os.Symlink(target, at(name))) }
	link("etc/relative", "../run/resolvconf/resolv.conf")
	link("etc/absolute", at("var/run/resolv.conf"))
	link("etc/resolvconf/run", at("run/resolvconf"))
	link("etc/by-a-directory", "resolvconf/run/resolv.conf")
	link("etc/within", "plain")
	link("etc/round", "round")
	visible := func(path string) bool {
		return strings.HasPrefix(root, path) || path == "/" || strings.HasPrefix(path+"/", at("etc")+"/")
	}
	for name, want := range map[string]string{
		"etc/relative": "run/resolvconf/resolv.conf", "etc/absolute": "var/run/resolv.conf",
		"etc/by-a-directory": "run/resolvconf/resolv.conf", "etc/within": "etc/plain", "etc/plain": "etc/plain", "etc/round": "etc/round",
	} {
		assert.Equal(t, at(want), leadsTo(at(name), visible), name)
	}
}

// The node gives an urgent job the resources of a job that only saves its results.
func TestGPUsAreFreeWhileResultsAreSaved(t *testing.T) {
	gpus := gpu.NewPool(filepath.Join(t.TempDir(), "gpus"), []gpu.GPU{{ID: "GPU-1"}})
	b := newBackend(t, t.TempDir(), sandboxOff, func(o *Options) { o.GPUs = gpus })
	withGPU := func(ref string) *despatch.Despatch {
		d := executortest.Despatch(ref, []byte(`{"kind": "`+Kind+`", "command": ["true"]}`))
		d.Resources.GPUs = 1
		return d
	}
	var urgent despatch.Completion
	_, err := b.Run(t.Context(), withGPU("low"), func(u despatch.Update) {
		if u.Type == despatch.ActionStarted && u.Action == despatch.ActionSave {
			urgent = run(t, b, withGPU("urgent"))
		}
	})
	require.NoError(t, err)
	assert.Equal(t, despatch.Completed, urgent.Outcome, urgent.Failure)
}

func TestProgramsGetTheGPUsThatTheyHaveBooked(t *testing.T) {
	gpus := gpu.NewPool(filepath.Join(t.TempDir(), "gpus"), []gpu.GPU{{ID: "GPU-1", Minor: 0}, {ID: "GPU-2", Minor: 1}})
	for name, how := range map[string]func(*Options){"sandbox": sandboxed(t), "bare": sandboxOff} {
		t.Run(name, func(t *testing.T) {
			b := newBackend(t, t.TempDir(), how, func(o *Options) { o.GPUs = gpus })
			for _, ref := range []string{"a", "b"} {
				d := executortest.Despatch(ref, []byte(`{"kind": "`+Kind+`", "command": ["sh", "-c", "env | grep CUDA"], "environment": {"CUDA_VISIBLE_DEVICES": "0"}}`))
				d.Resources.GPUs = 2
				assert.Equal(t, "CUDA_VISIBLE_DEVICES=GPU-1,GPU-2\n", content(t, run(t, b, d), "stdout"), "they are free again")
			}
		})
	}
}

func TestProgramsInTheSandboxLookNamesUpAsTheMachineDoes(t *testing.T) {
	want, err := os.ReadFile(resolver)
	require.NoError(t, err)
	b := newBackend(t, t.TempDir(), sandboxed(t))
	assert.Equal(t, string(want), content(t, run(t, b, shellLine("cat "+resolver)), "stdout"))
}

// Promise 8: what an earlier program has left leads nobody out, and bubblewrap would follow it.
func TestPromise8WorkingDirectoriesAreMadeWithinTheSandbox(t *testing.T) {
	dir, outside := work.Dir(t.TempDir()), t.TempDir()
	for _, place := range []string{dir.Work(), dir.Tmp()} {
		require.NoError(t, os.MkdirAll(place, 0o700))
		require.NoError(t, os.Symlink(outside, filepath.Join(place, "link")))
	}
	for _, made := range []string{"/session/link/made", "/tmp/link/made", "/session/../made", "made"} {
		assert.Regexp(t, "(the program can't start in|the working directory) "+made, makeWithin(dir, made))
	}
	entries, err := os.ReadDir(outside)
	require.NoError(t, err)
	assert.Empty(t, entries)
	for _, made := range []string{"", "/", "/session", "/elsewhere/new", "/session/a/b"} {
		assert.NoError(t, makeWithin(dir, made), made)
	}
	assert.DirExists(t, filepath.Join(dir.Work(), "a/b"))
}

// Volumes may lie where an image has room and this machine has its own files, which stay as they are.
func TestVolumesHaveRoomAmongTheMachinesFiles(t *testing.T) {
	b := newBackend(t, t.TempDir(), sandboxed(t))
	done := run(t, b, shellLine(`echo a >/opt/sky/survey/a; echo b >/etc/sky/b; touch /etc/c /opt/c /opt/sky/c; ls /etc/passwd; cat /etc/shadow; ls -d /opt/*`,
		despatch.Volume{Path: "/opt/sky/survey", Mode: despatch.ReadWrite}, despatch.Volume{Path: "/etc/sky", Mode: despatch.ReadWrite}))
	require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
	assert.Equal(t, "a\n", content(t, done, "opt/sky/survey/a"))
	assert.Equal(t, "b\n", content(t, done, "etc/sky/b"))
	want := []string{"/etc/passwd", "/opt/sky"}
	there, err := filepath.Glob("/opt/*")
	require.NoError(t, err)
	assert.ElementsMatch(t, append(want, there...), strings.Fields(content(t, done, "stdout")))
	assert.Equal(t, 3, strings.Count(content(t, done, "stderr"), "Read-only file system"), content(t, done, "stderr"))
}

func TestPromise8SandboxedProgramsHaveNoPrivileges(t *testing.T) {
	for name, c := range map[string]struct{ script, want string }{
		"capabilities":   {`grep -E 'Cap(Inh|Prm|Eff|Amb)' /proc/self/status | cut -f2 | uniq`, "0000000000000000\n"},
		"new privileges": {`grep NoNewPrivs /proc/self/status`, "NoNewPrivs:\t1\n"},
		"open files":     {`ls /proc/self/fd`, "0\n1\n2\n3\n"},
		"processes":      {`echo /proc/[0-9]*`, "/proc/1 /proc/2\n"},
		"writable":       {`for d in /usr /etc /proc /dev /dev/shm /tmp /session; do if test -w $d; then echo $d; fi; done`, "/dev/shm\n/tmp\n/session\n"},
		"process limit":  {`until grep -q 'Max processes  *1000  *1000 ' /proc/$$/limits; do :; done; echo set`, "set\n"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBackend(t, t.TempDir(), sandboxed(t), func(o *Options) { o.Processes = 1000 })
			d := shellLine(c.script)
			d.WalltimeSeconds = 30
			assert.Equal(t, c.want, content(t, run(t, b, d), "stdout"))
		})
	}
}

func TestProgramsInTheSandboxEndWithTheirShim(t *testing.T) {
	b := newBackend(t, t.TempDir(), sandboxed(t))
	mark := fmt.Sprint("7", os.Getpid(), ".25")
	var done despatch.Completion
	var wait sync.WaitGroup
	wait.Go(func() {
		done, _ = b.Run(t.Context(), shellLine("echo $$ >main; setsid sleep "+mark+" & sleep "+mark), func(despatch.Update) {})
	})
	started(t, b, "main")
	require.Eventually(t, func() bool { return strings.Count(commandLines(t), "sleep\x00"+mark) == 2 }, patience, poll)
	b.supervisor.mu.Lock()
	require.NoError(t, b.supervisor.link.child.Process.Kill())
	b.supervisor.mu.Unlock()
	wait.Wait()
	assert.Equal(t, executor.CodeLost, done.Failure.Code)
	assert.Eventually(t, func() bool { return !strings.Contains(commandLines(t), mark) }, patience, poll)
}

func TestVisibleDirectoriesMayLieWhereJobsHaveTheirOwn(t *testing.T) {
	for _, own := range []string{"/tmp", "/var/tmp", sharedMemory} {
		apps, err := os.MkdirTemp(own, "apps")
		require.NoError(t, err)
		t.Cleanup(func() { os.RemoveAll(apps) })
		require.NoError(t, os.WriteFile(filepath.Join(apps, "tool"), []byte("the site's\n"), 0o644))
		b := newBackend(t, t.TempDir(), sandboxed(t), func(o *Options) { o.Visible = []string{apps, apps + "-missing"} })
		done := run(t, b, shellLine(fmt.Sprintf("cat %s/tool; touch %[1]s/new || echo read-only; touch %s/new", apps, own)))
		assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
		assert.Equal(t, "the site's\nread-only\n", content(t, done, "stdout"), own)
		assert.FileExists(t, filepath.Join(apps, "tool"))
	}
}

func TestPromise8NoLinkStaysOnTheWayToAVisibleDirectory(t *testing.T) {
	dir, outside := work.Dir(t.TempDir()), t.TempDir()
	require.NoError(t, os.Mkdir(dir.Tmp(), 0o700))
	require.NoError(t, os.Symlink(outside, filepath.Join(dir.Tmp(), "apps")))
	require.NoError(t, clearMountPoints(dir, []string{"/tmp", "/tmp/apps/casa"}))
	assert.NoFileExists(t, filepath.Join(dir.Tmp(), "apps"))
	assert.DirExists(t, dir.Tmp())
	assert.DirExists(t, outside)
}

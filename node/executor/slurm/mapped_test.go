//go:build linux

package slurm

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/shell"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/process"
	"starling/node/executor/shim"
	"starling/node/executor/slurm/asuser"
	"starling/node/executor/slurm/jobscript"
	"starling/node/executor/slurm/slurmtest"
	"starling/node/executor/work"
)

func TestTheHelpersNamesAreThoseOfTheShim(t *testing.T) {
	assert.Equal(t, []any{work.MemberPrefix, process.AttachCommand, shim.RequestSignal, work.EnvironmentsDir},
		[]any{jobscript.MemberPrefix, jobscript.AttachCommand, asuser.RequestSignal, asuser.EnvironmentsDir})
}

func testOwnJob(c *centre) {
	adas := c.run(slurmtest.Ada(), "a", "id -un | tee result; umask 077; mkdir private; echo secret > private/file"+untilEnd, func(d *despatch.Despatch) {
		d.Sequence = append(d.Sequence, despatch.Action{ID: "later", Kind: despatch.ActionRelease, Stage: &despatch.Stage{Location: "https://site-credential@example.org/"}})
	})
	id, dir := adas.awaitOutput()
	assert.NoFileExists(c, adas.own(process.SpecFile))
	assert.NotContains(c, c.cluster.Run("cat", dir+"/state.json"), "site-credential")

	bens := c.run(slurmtest.Ben(), "b", fmt.Sprintf("cat %s/work/result %s || echo refused", dir, adas.own("state.json")))
	bens.requireCompleted()
	assert.Equal(c, "refused\n", bens.file("stdout"))

	adas.letEnd(dir)
	adas.requireCompleted()
	assert.Equal(c, []string{"ada\n", "secret\n"}, []string{adas.file("work/result"), adas.file("work/private/file")})
	assert.Empty(c, adas.copies())
	c.cluster.Await("sacct names her and the account", func() bool {
		return c.cluster.Run("sacct", "-XnP", "-j", id, "-o", "User,Account") == "ada|"+slurmtest.Account
	})
	_, err := c.system.Room(c.Context())
	require.NoError(c, err)
	assert.NotZero(c, c.system.Estimate(c.Context(), despatch.Shape{Resources: cores(1), WalltimeSeconds: 60, Queue: adas.despatch.Queue}).Start)
}

func amountOf(done despatch.Completion, name string) (amount float64) {
	if at := slices.IndexFunc(done.Resources, func(r despatch.Resource) bool { return r.Name == name }); at >= 0 {
		_, _ = fmt.Sscan(fmt.Sprint(done.Resources[at].Amount), &amount)
	}
	return amount
}

// She changes her copy from the login node. Her program then kills its shim, so that the forgery stays.
func testForgeries(c *centre) {
	secret := filepath.Join(c.system.Root, "secret")
	require.NoError(c, os.WriteFile(secret, []byte("of the executor"), 0o600))
	const all = "exit.json usage.json stdout stderr slurm.log begun-run step-failed listening.json state.json job.json submission.json ended.json"
	each := func(command string) string {
		return "for f in " + all + "; do until rm -f $f; " + command + "; do :; done; done"
	} // the shim writes too
	exit := func(members string) string {
		return `echo '{"start":"2020-01-01T00:00:00Z","end":"2020-01-01T00:00:00Z",` + members + `}' > exit.json`
	}
	forgeries := map[string]string{
		"links": each("ln -s " + secret + " $f"), "pipes": each("mkfifo $f"), "missing": each("true"), "directories": each("mkdir $f"),
		"huge":      each("truncate -s 5M $f"),
		"forged":    each(`echo '{}' > $f`),
		"no-time":   exit(`"code":0`),
		"unfit":     exit(`"code":1,"reason":"` + shim.ReasonUnfit + `","error":"the machine is broken"`),
		"stopped":   exit(`"code":143,"reason":"` + shim.ReasonStopped + `"`),
		"site-code": exit(fmt.Sprintf(`"code":%d`, executor.CodeLost)),
		"unsaved":   exit(`"code":0,"unsaved":"the disk has failed","usage":{"seconds":-1}`),
		"work-link": "rm -r work; ln -s " + c.system.Root + " work", "no-seal": "rm seal", "no-copy": `rm -r "$PWD" || rm -r "$PWD"`,
	}
	jobs, end := map[string]*usersJob{}, filepath.Join(c.scratch, "ada", "end-")
	for name := range forgeries {
		jobs[name] = c.run(slurmtest.Ada(), name, "sleep 2; echo begun; until test -e "+end+name+"; do sleep 0.1; done; kill -9 $PPID")
	}
	for name, j := range jobs {
		_, dir := j.awaitOutput()
		c.cluster.RunAs(j.login, "sh", "-ec", "cd "+dir+"; "+forgeries[name]+"; touch "+end+name)
	}
	for name, j := range jobs {
		done := <-j.done
		assert.GreaterOrEqual(c, amountOf(done, "core-seconds"), 2*2.0, name)
		assert.Zero(c, amountOf(done, "cpu-seconds"), name)
		assert.Equal(c, name == "no-time" || name == "forged", done.Failure == nil, "%s: she may only claim her own program's success", name)
		if done.Failure != nil {
			assert.True(c, isProgramsFault(&done), "%s: %s %+v", name, done.Outcome, done.Failure)
		}
		assert.True(c, done.Usage == nil || done.Usage.Check() == nil, name)
		assert.NotContains(c, j.file("stdout")+j.file("stderr"), "of the executor", name)
		assert.Contains(c, j.file("state.json"), j.despatch.HistoryRef, name)
		info, err := os.Lstat(j.own("work"))
		assert.True(c, err == nil && info.IsDir(), name)
	}
	assert.Equal(c, "of the executor", c.cluster.Run("cat", secret))
}

func testCancels(c *centre) {
	ada := slurmtest.Ada()
	for _, by := range []slurmtest.Login{ada, {Name: "root"}} {
		j := c.run(ada, by.Name, "echo begun | tee result; exec sleep 600")
		id, _ := j.awaitOutput()
		c.cluster.RunAs(ada, "scontrol", "update", "JobId="+id, "JobName=renamed")
		c.cluster.RunAs(by, "scancel", id)
		done := <-j.done
		require.NotNil(c, done.Failure)
		assert.Equal(c, by != ada, done.Failure.Retry, "%+v", done.Failure)
		assert.Equal(c, "begun\n", j.file("work/result"))
	}
}

func (c *centre) signalHelpers(signal os.Signal) {
	c.system.helpers.mu.Lock() // which is held while one starts
	defer c.system.helpers.mu.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, helper := range c.helpers {
		_ = helper.Process.Signal(signal)
	}
}

func testKilledHelpers(c *centre) {
	starts := filepath.Join(c.scratch, "ada", "starts")
	var jobs []*usersJob
	for n := range 6 {
		jobs = append(jobs, c.run(slurmtest.Ada(), fmt.Sprint("j", n), fmt.Sprintf("echo %d >> %s; seq 300000 | tee result; seq 200 | xargs touch", n, starts)))
	}
	// The pauses grow, so that each verb is hit at many points, and succeeds in the end.
	for pause, hasEnded := 20*time.Millisecond, 0; hasEnded < len(jobs); pause += pause / 50 {
		select {
		case done := <-jobs[hasEnded].done:
			require.Equal(c, despatch.Completed, done.Outcome, "%+v", done.Failure)
			hasEnded++
		case <-time.After(rand.N(pause)):
			c.signalHelpers(os.Kill)
		}
	}
	assert.Equal(c, "0\n1\n2\n3\n4\n5", c.cluster.Run("sort", starts))
	whole := c.cluster.Run("seq", "300000") + "\n"
	for _, j := range jobs {
		assert.True(c, j.file("work/result") == whole && j.file("stdout") == whole)
		assert.FileExists(c, j.own("work/200"))
	}
}

func testMissingDirectory(c *centre) {
	home := filepath.Join(c.scratch, "ada")
	unmount := func() (mount func()) {
		require.NoError(c, os.Rename(home, home+".away"))
		return func() { require.NoError(c, os.Rename(home+".away", home)) }
	}
	mount := unmount()
	adas := c.run(slurmtest.Ada(), "a", "echo begun | tee result"+untilEnd)
	adas.awaitMessage("can't be copied for it yet")
	c.run(slurmtest.Ben(), "b", "true").requireCompleted()
	mount()

	id, dir := adas.awaitOutput()
	// Where the job runs, the directory is there. Only the executor's machine lacks it.
	c.cluster.Run("scontrol", "suspend", id)
	adas.letEnd(dir)
	require.NoError(c, os.Chmod(c.copiesOf(adas.login), 0o755))
	c.cluster.Run("scontrol", "resume", id)
	c.cluster.Await("it has ended", func() bool { return c.cluster.Run("squeue", "-h", "-t", "all", "-j", id, "-o", "%T") == "COMPLETED" })
	mount = unmount()
	c.run(slurmtest.Ben(), "c", "true").requireCompleted()
	assert.Empty(c, adas.done)
	mount()
	require.NoError(c, os.Chmod(c.copiesOf(adas.login), 0o700))
	adas.requireCompleted()
	assert.Equal(c, "begun\n", adas.file("work/result"))
}

func testFullDirectory(c *centre) {
	ada, home := slurmtest.Ada(), filepath.Join(c.scratch, "ada")
	c.cluster.Run("mount", "-t", "tmpfs", "-o", fmt.Sprint("size=4M,mode=700,uid=", ada.UID), "tmpfs", home)
	defer c.cluster.Run("umount", "--lazy", home)
	const fill = "head -c 4M /dev/zero >"
	c.cluster.RunAs(ada, "sh", "-c", fill+home+"/ballast")
	adas := c.run(ada, "a", "echo saved >result; "+fill+"large")
	adas.awaitMessage("no space left")
	c.run(slurmtest.Ben(), "b", "true").requireCompleted()

	require.NoError(c, os.Remove(home+"/ballast"))
	done := <-adas.done
	require.NotNil(c, done.Failure)
	assert.True(c, isProgramsFault(&done), "%+v", done.Failure)
	assert.Equal(c, "saved\n", adas.file("work/result"))
	assert.Empty(c, adas.copies())
}

func testOverfullCopy(c *centre) {
	j := c.run(slurmtest.Ada(), "a", "truncate -s 3G result")
	done := <-j.done
	require.NotNil(c, done.Failure)
	assert.Equal(c, executor.CodeSpace, done.Failure.Code)
	require.Len(c, j.copies(), 1)
	assert.Contains(c, done.Failure.Message, "its files stay in "+j.copies()[0])

	deep := c.run(slurmtest.Ada(), "deep", "echo precious >z; mkdir -p "+strings.Repeat(strings.Repeat("d", 200)+"/", 21))
	done = <-deep.done
	require.NotNil(c, done.Failure)
	assert.Contains(c, done.Failure.Message, "its files stay in "+deep.copies()[0])
	assert.Equal(c, "precious\n", deep.file("work/z"), "all else comes back")

	running := c.run(slurmtest.Ada(), "b", "fallocate -l 1100M $TMPDIR/scratch; exec sleep 600")
	done = <-running.done
	require.NotNil(c, done.Failure)
	assert.Contains(c, done.Failure.Message, "its storage is full")
}

func testShellAndMachines(c *centre) {
	c.system.Process.Sandbox = process.SandboxAuto // which several machines need
	j := c.run(slurmtest.Ada(), "a", "echo begun; id -un > of-$STARLING_RANK"+untilEnd, func(d *despatch.Despatch) { d.Gang = &despatch.Gang{Machines: 2} })
	_, dir := j.awaitOutput()
	var out strings.Builder
	job := &batch.Job{Name: filepath.Base(dir), Attempt: &work.Attempt{Despatch: j.despatch}, Run: j.despatch.Sequence[0].Run}
	script := "id -un; until test -e of-1; do sleep 0.1; done"
	code, err := c.system.Shell(c.Context(), job, shell.Command{Request: shell.Request{Args: []string{"sh", "-c", script}}, Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out})
	require.NoError(c, err)
	assert.Equal(c, []any{0, "ada\n"}, []any{code, out.String()})
	j.letEnd(dir)
	j.requireCompleted()
	assert.Equal(c, "ada\nada\n", j.file("work/of-0")+j.file("work/of-1"))
}

func TestPromise13TheArgumentsOfSbatchStayAsTheyWere(t *testing.T) {
	slurmtest.Need(t, "sbatch")
	seen := filepath.Join(t.TempDir(), "arguments")
	commands, _ := wrapped(t, map[string]string{"sbatch": `printf '%s\n' "$@" >` + seen})
	s := run(t, slurmtest.Start(t), "true", func(o *Options, _ *despatch.Despatch) { o.Commands, o.Arguments = commands, []string{"--nice=1"} })
	require.Equal(t, despatch.Completed, (<-s.done).Outcome)
	arguments, err := os.ReadFile(seen)
	require.NoError(t, err)
	dir := s.system.Root + "/session-of-a.1"
	assert.Regexp(t, `^--parsable --no-requeue --job-name=session-of-a-1-0-\w{16} --comment=name=Ursula user=u1 job=session-of-a --chdir=`+dir+` --output=`+dir+
		`/slurm.log --open-mode=append --nodes=1 --ntasks=1 --cpus-per-task=2 --mem=1024M --time=2 --nice=1 $`, strings.ReplaceAll(string(arguments), "\n", " "))
}

//go:build linux

package slurm

import (
	"archive/tar"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/node/data/tree"
	"starling/node/executor/batch"
	"starling/node/executor/executortest"
	"starling/node/executor/slurm/asuser"
	"starling/node/executor/slurm/slurmtest"
	"starling/node/executor/work"
)

// inputs makes a job's files. No change touches the file "same".
const inputs = `mkdir -p dir/deep locked empty; echo 1 | tee same file dir/file dir/deep/file locked/file locked/other > "$(printf 'odd\n\377')"
	ln -s file link; chmod 555 locked; find . -exec touch -h -d 2020-01-01 {} +`

// testChanges makes each change in Ada's copy, and in place. Ben stands for the executor, since root may change anything.
func testChanges(c *centre) {
	ada, ben := slurmtest.Ada(), slurmtest.Ben()
	changes := []string{
		"true", "echo 2 > file; touch -d 2020-01-01 file", "echo 2 > locked/file", "chmod 700 file dir",
		"mv dir renamed", "mv file other; mv dir/file file", "echo 2 > new; mv new dir/deep/file", "ln file hard",
		"rm -r dir link odd*", "chmod u+w locked; rm locked/file; chmod u-w locked", "chmod u+w locked; rm -r locked",
		"rm -r dir; echo 2 > dir", "rm file; mkdir file; echo 2 > file/new", "rm -r dir; ln -s /etc dir", "rm link; echo 2 > link",
		"mkdir -p shut/in; echo 2 | tee shut/in/file > closed; chmod 0 shut/in/file shut/in shut closed", "rm file; mkfifo file pipe",
		"truncate -s 50M sparse; echo 2 >> sparse",
	}
	in := func(l slurmtest.Login, dir, script string) {
		c.cluster.RunAs(l, "sh", "-ec", "mkdir -p "+dir+"; cd "+dir+"; "+script)
	}
	describe := func(dir string) string {
		return c.cluster.Run("sh", "-c", "cd "+dir+`; (find . -mindepth 1 -printf '%p %y %l ' '(' -type p -o -printf %m ')' -printf '\n'
			find . -type f -exec md5sum {} +; find . -type f ! -newermt 2021-01-01) | LC_ALL=C sort`)
	}
	for n, change := range changes {
		top := filepath.Join(c.scratch, ben.Name, fmt.Sprint(n))
		in(ben, top+"/attempt/work", inputs)
		in(ben, top+"/in-place", inputs+"; "+change)
		changed := func() string { return c.cluster.Run("stat", "-c", "%i %z", top+"/attempt/work/same") }
		before := changed()

		d := executortest.Despatch("a", executortest.Command("true"))
		d.Queue.Login = ada.Name
		job := &batch.Job{Name: fmt.Sprint("changes-", n), Run: d.Sequence[0].Run, Attempt: &work.Attempt{
			Area: &work.Area{}, Despatch: d, Dir: work.Dir(top + "/attempt"), State: &work.State{},
		}}
		leave := c.system.Follow(job)
		require.NoError(c, withFilesOf(ben, func() error { return c.system.CopyIn(c.Context(), job) }), change)
		in(ada, filepath.Join(c.copiesOf(ada), job.Name, "work"), change)
		for range 2 { // as if the executor was killed before it could note the first
			require.NoError(c, withFilesOf(ben, func() error { return mappedAccount{c.system, ada.Name}.getChanges(c.Context(), job) }), change)
			assert.Equal(c, describe(top+"/in-place"), describe(top+"/attempt/work"), change)
		}
		assert.Equal(c, before, changed(), change)
		leave()
	}
}

// withFilesOf calls a function that reaches files as a login does.
func withFilesOf(l slurmtest.Login, do func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := unix.Setfsuid(l.UID); err != nil {
		return err
	}
	defer func() { _ = unix.Setfsuid(0) }()
	return do()
}

func archiveOf(t testing.TB, headers ...tar.Header) []byte {
	var archive bytes.Buffer
	out := tar.NewWriter(&archive)
	for _, h := range headers {
		h.Mode = 0o644
		require.NoError(t, out.WriteHeader(&h))
		_, err := out.Write(bytes.Repeat([]byte("x"), int(h.Size)))
		require.NoError(t, err)
	}
	require.NoError(t, out.Close())
	return archive.Bytes()
}

func attemptDir(t testing.TB) work.Dir {
	dir := work.Dir(filepath.Join(t.TempDir(), "attempt"))
	require.NoError(t, os.MkdirAll(dir.Work(), 0o700))
	return dir
}

func TestPromise14ChangesThatAreCutShortAreAskedForAgain(t *testing.T) {
	const list = "dwork/a\x00dwork/b\x00"
	archive := archiveOf(t, tar.Header{Name: "work/a", Size: 512}, tar.Header{Name: "work/c", Size: 3})
	whole, dir := append([]byte(list), archive...), attemptDir(t)
	sizes := asuser.Reply{ListBytes: int64(len(list)), Bytes: int64(len(archive))}
	for end := range whole {
		err := applyChanges(t.Context(), bytes.NewReader(whole[:end]), sizes, dir, 1<<20)
		require.True(t, err != nil && mayPass(err), "after %d bytes: %v", end, err)
	}
	assert.NoError(t, applyChanges(t.Context(), bytes.NewReader(whole), sizes, dir, 1<<20))
}

func TestPromise28EntriesWithoutContentTakeRoomToo(t *testing.T) {
	const room = 1 << 20
	var deep []tar.Header
	var pipes []byte
	for n := range despatch.MaxEntries(room)/1000 + 1 {
		deep = append(deep, tar.Header{Name: fmt.Sprint("work/", n, strings.Repeat("/d", 1000))})
	}
	for n := range despatch.MaxEntries(room) + 1 {
		pipes = fmt.Appendf(pipes, "swork/%d\x00", n)
	}
	for list, archive := range map[string][]byte{"": archiveOf(t, deep...), string(pipes): archiveOf(t)} {
		sizes := asuser.Reply{ListBytes: int64(len(list)), Bytes: int64(len(archive))}
		assert.ErrorIs(t, applyChanges(t.Context(), strings.NewReader(list+string(archive)), sizes, attemptDir(t), room), errOverfull)
	}
}

// Property: whatever a helper sends, nothing changes but what is below the program's directories.
func FuzzChanges(f *testing.F) {
	f.Add([]byte("dstate.json\x00"), archiveOf(f))
	f.Add([]byte("dwork\x00"), archiveOf(f))
	f.Add([]byte("swork/../state.json\x00"), archiveOf(f))
	f.Add([]byte("dwork/up/state.json\x00"), archiveOf(f, tar.Header{Name: "work/up/state.json", Size: 1}))
	for _, name := range []string{"state.json", "../outside", "work", "checkpoint", "work/../state.json", "machine-1/state.json"} {
		f.Add([]byte{}, archiveOf(f, tar.Header{Name: name, Size: 1}))
		f.Add([]byte{}, archiveOf(f, tar.Header{Name: name, Typeflag: tar.TypeSymlink, Linkname: ".."}, tar.Header{Name: name + "/outside", Size: 1}))
	}
	f.Fuzz(func(t *testing.T, list, archive []byte) {
		dir := attemptDir(t)
		defer func() { assert.NoError(t, tree.RemoveAll(string(dir))) }()
		require.NoError(t, os.WriteFile(dir.Join("state.json"), []byte("own"), 0o600))
		require.NoError(t, os.Symlink("..", dir.Join("work", "up")))
		sizes := asuser.Reply{ListBytes: int64(len(list)), Bytes: int64(len(archive))}
		_ = applyChanges(context.Background(), io.MultiReader(bytes.NewReader(list), bytes.NewReader(archive)), sizes, dir, 1<<20)

		state, err := os.ReadFile(dir.Join("state.json"))
		require.NoError(t, err)
		assert.Equal(t, "own", string(state))
		beside, _ := os.ReadDir(filepath.Dir(string(dir)))
		assert.Len(t, beside, 1)
		within, _ := os.ReadDir(string(dir))
		for _, e := range within {
			assert.True(t, e.Name() == "state.json" || e.IsDir() && (e.Name() == "work" || e.Name() == "checkpoint"), e.Name())
		}
	})
}

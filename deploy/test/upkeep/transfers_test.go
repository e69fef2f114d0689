package upkeep

import (
	"context"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/node/data/transfer"
)

// cubeSize is that of a file which is hashed while it moves, and whose end hasn't been read when a mishap comes.
const cubeSize = transfer.MaxHashedFirst + 8<<20

// A way moves the file $CUBE. Its lines run in a directory with that file in in/, and an empty out/. They ask node
// $HERE, and keep files at $AT.
type way struct {
	name, prepare, move string
	// arrived prints the file under its final name, or fails.
	arrived string
	// source and target are where the file is read and written: local, home, results or uploads.
	source, target string
	// betweenSites says that it writes at $OTHER.
	betweenSites bool
}

func ways() []way {
	const (
		inHome    = `starling cp in/$CUBE home@$AT:$CUBE.d/`
		inResults = `starling run -q --site $AT --name $CUBE --data in/$CUBE --output /output -- cp input/$CUBE output/`
		fromHome  = `starling cp home@$AT:$CUBE.d/$CUBE -`
		fromJob   = `cat out/sum`
		python    = `python3 -c 'import os, starling; cube, site, client = os.environ["CUBE"], os.environ["AT"], starling.Client(); `
	)
	return []way{
		{name: "cp up", move: inHome, arrived: fromHome + ` | cksum`, source: "local", target: "home"},
		{name: "cp -r up", move: `starling cp -r in/. home@$AT:$CUBE.d`, arrived: fromHome + ` | cksum`, source: "local", target: "home"},
		{name: "cp down", prepare: inHome, move: `starling cp home@$AT:$CUBE.d/$CUBE out/`, arrived: `cksum <out/$CUBE`, source: "home", target: "local"},
		{name: "cp -r down", prepare: inHome, move: `starling cp -r home@$AT:$CUBE.d/. out`, arrived: `cksum <out/$CUBE`, source: "home", target: "local"},
		{
			name: "cp to a pipe", prepare: inHome, move: fromHome + ` >out/piped && mv out/piped out/$CUBE`, arrived: `cksum <out/$CUBE`,
			source: "home", target: "local",
		},
		{
			name: "cp between sites", prepare: inHome, move: `starling cp home@$AT:$CUBE.d/$CUBE home@$OTHER:$CUBE.copy`,
			arrived: `starling cp home@$OTHER:$CUBE.copy - | cksum`, source: "home", target: "home", betweenSites: true,
		},
		{
			name: "run --data", move: `starling run --site $HERE --data in/$CUBE -- sh -c "cksum <input/$CUBE" >out/sum`, arrived: fromJob,
			source: "local", target: "uploads",
		},
		{
			name: "run --workdir", move: `starling run --site $HERE --workdir in -- sh -c "cksum <$CUBE" >out/sum`, arrived: fromJob,
			source: "local", target: "uploads",
		},
		{name: "files", prepare: inResults, move: `starling files $CUBE --download out`, arrived: `cksum <out/output/$CUBE`, source: "results", target: "local"},
		{
			name: "sync", prepare: `touch out/a; starling run -q --site $AT --name $CUBE --workdir out --data in/$CUBE -- cp /input/$CUBE .`,
			move: `starling sync $CUBE`, arrived: `cksum <out/$CUBE`, source: "results", target: "local",
		},
		{
			name: "Python up", arrived: fromJob, source: "local", target: "uploads",
			move: python + `print(client.run(f"cksum <{cube}", workdir="in", site=os.environ["HERE"]).wait(check=True).logs(), end="")' >out/sum`,
		},
		{
			name: "Python down", prepare: inResults, move: python + `client.job(cube).download("out")'`, arrived: `cksum <out/output/$CUBE`,
			source: "results", target: "local",
		},
	}
}

// sites are two nodes. Whatever reaches them passes a relay.
type sites struct {
	relays
	a, b *launch.Member
	urls map[*launch.Member]string
	// cubeSize is that of the files that move between them.
	cubeSize int64
}

func startSites(t *testing.T, programA, programB string) *sites {
	s, dir := &sites{relays: relays{after: cubeSize / 5}, urls: map[*launch.Member]string{}, cubeSize: cubeSize}, t.TempDir()
	var f launch.Federation
	for _, program := range []string{programA, programB} {
		m, err := f.Add(program, dir, "--executors", "process")
		require.NoError(t, err)
		m.Arguments = append(m.Arguments, "--raft-advertise", s.to(t, m.Raft))
		s.urls[m] = "http://" + s.to(t, m.Address)
	}
	for _, m := range f.Nodes {
		t.Cleanup(m.Kill) // before the relays wait for their connections
		require.NoError(t, m.Start())
		require.NoError(t, m.Ready(t.Context()))
	}
	require.NoError(t, f.Acquainted(t.Context()))
	s.a, s.b = f.Nodes[0], f.Nodes[1]
	return s
}

// client is a release's command line and Python package.
type client struct{ program, source string }

// cell is one way with one mishap.
type cell struct {
	way
	*sites
	t               *testing.T
	client          client
	here, at, other *launch.Member
	dir, cube       string
	// right has the output of cksum for each whole version that the source has had.
	right []string
	said  lockedBuffer
}

type lockedBuffer struct {
	mu   sync.Mutex
	text []byte
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text = append(b.text, p...)
	return len(p), nil
}

func (b *lockedBuffer) Reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text = nil
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return string(b.text)
}

func newCell(t *testing.T, w way, s *sites, by client, here, at *launch.Member) *cell {
	c := &cell{way: w, sites: s, t: t, client: by, here: here, at: at, other: s.a, dir: t.TempDir(), cube: fmt.Sprint("cube", crc32.ChecksumIEEE([]byte(t.Name())))}
	if at == s.a {
		c.other = s.b
	}
	for _, dir := range []string{"bin", "in", "out"} {
		require.NoError(t, os.Mkdir(filepath.Join(c.dir, dir), 0o755))
	}
	require.NoError(t, os.Symlink(by.program, filepath.Join(c.dir, "bin/starling")))
	var seed [32]byte
	copy(seed[:], c.cube)
	content := make([]byte, s.cubeSize)
	_, _ = rand.NewChaCha8(seed).Read(content)
	require.NoError(t, os.WriteFile(filepath.Join(c.dir, "in", c.cube), content, 0o644))
	c.noteVersion(filepath.Join(c.dir, "in", c.cube))
	return c
}

func (c *cell) command(ctx context.Context, line string) *exec.Cmd {
	shell := exec.CommandContext(ctx, "bash", "-e", "-o", "pipefail", "-c", line)
	shell.Dir, shell.Stderr = c.dir, &c.said
	shell.Env = append(os.Environ(), "PATH="+c.dir+"/bin:"+os.Getenv("PATH"), "HOME="+c.dir, "PYTHONPATH="+c.client.source+"/api/python",
		"PYTHONDONTWRITEBYTECODE=1", "STARLING_NODE="+c.urls[c.here], "CUBE="+c.cube, "HERE="+c.here.Name, "AT="+c.at.Name, "OTHER="+c.other.Name)
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGINT) }
	return shell
}

func (c *cell) must(line string) {
	c.t.Helper()
	require.NoError(c.t, c.command(c.t.Context(), line).Run(), "%s: %s", line, &c.said)
}

func (c *cell) noteVersion(file string) {
	sum, err := c.command(c.t.Context(), "cksum <"+file).Output()
	assert.NoError(c.t, err)
	c.right = append(c.right, string(sum))
}

// sourceFile is the file that the way reads.
func (c *cell) sourceFile() (found string) {
	if c.source == "local" {
		return filepath.Join(c.dir, "in", c.cube)
	}
	_ = filepath.WalkDir(filepath.Join(c.at.Data, "shared"), func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Name() == c.cube && !strings.Contains(path, "/input/") {
			found = path
		}
		return nil
	})
	require.NotEmpty(c.t, found)
	return found
}

// receiver is the node that is written to, or else the one that is read from.
func (c *cell) receiver() *launch.Member {
	if c.betweenSites {
		return c.other
	}
	return c.at
}

// try moves the file, and checks that it has arrived whole, or not at all and with a message.
func (c *cell) try(ctx context.Context) (arrived bool) {
	c.t.Helper()
	c.said.Reset()
	c.passed.Store(0)
	failure := c.command(ctx, c.move).Run()
	said, passed := c.said.String(), c.passed.Load()
	require.Nil(c.t, c.interfere.Swap(nil), "the mishap has not happened: %s", said)
	sum, missing := c.command(c.t.Context(), c.arrived).Output()
	c.passed.Store(passed)
	if failure == nil {
		require.Contains(c.t, c.right, string(sum), "%s%s", said, &c.said)
		return true
	}
	c.t.Log(said)
	require.NotEmpty(c.t, said, "it has failed without a word")
	require.NotContains(c.t, said, "internal error")
	require.True(c.t, missing != nil || len(sum) == 0, "it has failed, and left a file: %s", said)
	return false
}

func (c *cell) once(interfere func(read []byte) (cut bool)) { c.interfere.Store(&interfere) }

// edit changes the source once a part of it has moved.
func (c *cell) edit(offsets ...int64) {
	name := c.sourceFile()
	c.once(func([]byte) bool {
		file, err := os.OpenFile(name, os.O_WRONLY, 0)
		if assert.NoError(c.t, err) {
			for _, offset := range offsets {
				_, err = file.WriteAt([]byte("another version"), offset)
				assert.NoError(c.t, err)
			}
			assert.NoError(c.t, file.Close())
			c.noteVersion(name)
		}
		return false
	})
}

// shrinkTarget puts a disk that is too small in the place of the target's, until it is undone.
func (c *cell) shrinkTarget() (undo func()) {
	dir := filepath.Join(c.dir, "out")
	switch c.target {
	case "uploads":
		dir = filepath.Join(c.here.Data, "user-files")
	case "home":
		c.must(`touch empty; starling cp empty home@` + c.receiver().Name + `:`)
		homes, _ := filepath.Glob(filepath.Join(c.receiver().Data, "shared/home/*/empty"))
		require.Len(c.t, homes, 1)
		dir = filepath.Dir(homes[0])
	}
	require.NoError(c.t, syscall.Mount("starling-test", dir, "tmpfs", 0, "size=8m"))
	undo = sync.OnceFunc(func() { assert.NoError(c.t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	c.t.Cleanup(undo)
	return undo
}

// mishaps each try a move, and report whether it has succeeded.
func mishaps() map[string]func(*cell) bool {
	return map[string]func(*cell) bool{
		"a flipped byte": func(c *cell) bool {
			c.once(func(read []byte) bool {
				read[len(read)/2] ^= 1
				return false
			})
			return c.try(c.t.Context())
		},
		"a cut connection": func(c *cell) bool {
			c.once(func([]byte) bool { return true })
			require.True(c.t, c.try(c.t.Context()))
			return true
		},
		"a source that changes": func(c *cell) bool {
			c.edit(1<<20, cubeSize-1<<20)
			return c.try(c.t.Context()) || c.source == "results" // those can't be had any more
		},
		"a source that is touched": func(c *cell) bool {
			name, later := c.sourceFile(), time.Now().Add(time.Minute)
			c.once(func([]byte) bool {
				assert.NoError(c.t, os.Chtimes(name, later, later))
				return false
			})
			require.True(c.t, c.try(c.t.Context()))
			return true
		},
		"a source that grows": func(c *cell) bool {
			c.edit(cubeSize)
			return c.try(c.t.Context())
		},
		"a full disk": func(c *cell) bool {
			defer c.shrinkTarget()()
			// A command waits for a site to make room, and says so. Its user gives up.
			ctx, giveUp := context.WithCancel(c.t.Context())
			var watching sync.WaitGroup
			watching.Go(func() {
				for ctx.Err() == nil && !strings.Contains(c.said.String(), "waiting") {
					time.Sleep(20 * time.Millisecond)
				}
				giveUp()
			})
			defer watching.Wait()
			defer giveUp()
			require.False(c.t, c.try(ctx))
			return false
		},
		"a killed node": func(c *cell) bool {
			c.once(func([]byte) bool {
				c.receiver().Kill()
				assert.NoError(c.t, c.receiver().Start())
				assert.NoError(c.t, c.receiver().Ready(c.t.Context()))
				return false
			})
			arrived := c.try(c.t.Context())
			require.NoError(c.t, (&launch.Federation{Nodes: []*launch.Member{c.a, c.b}}).Acquainted(c.t.Context()))
			return arrived
		},
	}
}

// Promise 14: every way to move a file, against every mishap. A command that has failed works when it is repeated.
func TestPromise14AFileArrivesWholeOrNotAtAll(t *testing.T) {
	t.Parallel()
	today := currentProgram(t, t.TempDir())
	s := startSites(t, today.program, today.program)
	all := mishaps()
	for _, w := range ways() {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			t.Run(name+"/"+w.name, func(t *testing.T) {
				c := newCell(t, w, s, today, s.b, s.b) // a leads the log, which b's restarts then leave alone
				c.must(w.prepare)
				if !all[name](c) {
					require.True(t, c.try(t.Context()), "the second try has failed too")
				}
			})
		}
	}
}

// Promise 13: every way works between releases, whichever of the client, its node and the file's node is older.
func TestPromise13FilesMoveBetweenReleases(t *testing.T) {
	t.Parallel()
	today, older := currentProgram(t, t.TempDir()), releasedProgram(t)
	s := startSites(t, older.program, today.program)
	mixtures := []struct {
		name     string
		client   client
		here, at *launch.Member
	}{{"an older node", today, s.a, s.a}, {"an older node in between", today, s.a, s.b}, {"an older client", older, s.b, s.b}}
	for _, w := range ways() {
		for _, tt := range mixtures {
			t.Run(tt.name+"/"+w.name, func(t *testing.T) {
				c := newCell(t, w, s, tt.client, tt.here, tt.at)
				c.must(w.prepare)
				require.True(t, c.try(t.Context()))
			})
		}
	}
}

func TestWhatHasArrivedIsNotSentAgain(t *testing.T) {
	t.Parallel()
	today := currentProgram(t, t.TempDir())
	s := startSites(t, today.program, today.program)
	// A busy machine looks like a distant one, and gets eight connections. Some 20 MiB have then passed the relay, and not
	// yet arrived. Far more than that must pass before the interruption.
	s.cubeSize = 2 * cubeSize
	s.after = s.cubeSize * 3 / 4
	// A pipe can't keep a part, and Python's downloads keep none.
	for _, w := range slices.DeleteFunc(ways(), func(w way) bool { return w.name == "cp to a pipe" || w.name == "Python down" }) {
		t.Run(w.name, func(t *testing.T) {
			c := newCell(t, w, s, today, s.b, s.b)
			c.must(w.prepare)
			ctx, interrupt := context.WithCancel(t.Context())
			ended := make(chan struct{})
			c.passed.Store(0)
			c.once(func([]byte) bool {
				interrupt()
				<-ended
				return true
			})
			err := c.command(ctx, w.move).Run()
			close(ended)
			require.Error(t, err)

			require.True(t, c.try(t.Context()))
			assert.Less(t, c.passed.Load(), s.cubeSize*9/10, "an interrupted transfer resumes")
			require.True(t, c.try(t.Context()))
			assert.Less(t, c.passed.Load(), int64(cubeSize*6/10), "a whole file is skipped, after a look at its ends")
		})
	}
}

func absolute(t *testing.T, path string) string {
	whole, err := filepath.Abs(path)
	require.NoError(t, err)
	return whole
}

func TestAFileMovesBeforeItHasBeenRead(t *testing.T) {
	t.Parallel()
	const size = 1 << 30
	today := currentProgram(t, t.TempDir())
	s := startSites(t, today.program, today.program)
	for _, w := range slices.DeleteFunc(ways(), func(w way) bool { return w.source == "results" }) { // whose checksums are recorded
		t.Run(w.name, func(t *testing.T) {
			c := newCell(t, w, s, today, s.b, s.b)
			c.must(w.prepare)
			require.NoError(t, os.Truncate(c.sourceFile(), size))
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			moved := make(chan struct{})
			c.passed.Store(0)
			c.once(func([]byte) bool {
				close(moved)
				<-ctx.Done()
				return true
			})
			before, move := bytesRead(s.b.Pid()), c.command(ctx, w.move)
			require.NoError(t, move.Start())
			select {
			case <-moved:
				assert.Less(t, bytesRead(s.b.Pid())-before+bytesRead(move.Process.Pid), int64(size/4))
			case <-time.After(patience):
				t.Errorf("nothing has moved: %s", &c.said)
			}
			interrupt()
			assert.Error(t, move.Wait())
		})
	}
}

// bytesRead counts what a process and its children have read.
func bytesRead(pid int) (bytes int64) {
	counters, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	_, _ = fmt.Sscanf(string(counters), "rchar: %d", &bytes)
	all, _ := filepath.Glob("/proc/[0-9]*/status")
	for _, name := range all {
		if status, _ := os.ReadFile(name); strings.Contains(string(status), fmt.Sprintf("\nPPid:\t%d\n", pid)) {
			child, _ := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			bytes += bytesRead(child)
		}
	}
	return bytes
}

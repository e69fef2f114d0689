package typed

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// shellSites are all the ways in which a shell enters a job on this machine.
func shellSites() []*site {
	if os.Getuid() != 0 {
		return everywhere
	}
	return []*site{sandboxed, bare, docker, userSandboxed, userBare}
}

// dropRoot has the site's node run as nobody.
func (s *site) dropRoot(data string) error {
	const nobody = 65534
	n := s.node
	n.Program, n.Arguments = "setpriv", append([]string{"--reuid=65534", "--regid=65534", "--clear-groups", n.Program}, n.Arguments...)
	n.Env, n.Dir = []string{"HOME=" + data, "XDG_CONFIG_HOME=", "XDG_CACHE_HOME=", "XDG_STATE_HOME="}, data
	return errors.Join(os.Chmod(home, 0o755), os.Chown(data, nobody, nobody))
}

// inJob is a line that is typed while a job runs, whose id is $j. The job is cancelled afterwards.
// await waits until a command succeeds.
func inJob(flags, program, typed string) string {
	return `await() { until "$@" >/dev/null 2>&1; do sleep 0.2; done; }
j=$(starling run --detach --for 10m ${IMAGE:+--image $IMAGE} ` + flags + ` -- sh -c '` + program + `' 2>/dev/null)
trap 'starling cancel $j >/dev/null 2>&1' EXIT
await starling shell $j -- true
` + typed
}

const idle = "sleep 600"

// What a shell must have in common with its job's program.
const rights = `pwd; grep -E "^(Uid|Gid|Groups|Cap(Prm|Eff|Amb)|NoNewPrivs|Seccomp|Umask|Cpus_allowed):" /proc/self/status; ls /proc/self/fd; stat -Lc %i /proc/self/ns/*; ` +
	`cat /proc/self/limits /proc/self/cgroup; cut -d" " -f19 /proc/self/stat; unset SHLVL; export -p`

// The command ends with its client, even one that ignores SIGHUP, and the job goes on.
const killedClient = `starling shell $j -- sh -c 'trap "" HUP; echo $$; exec sleep 600' >pid &
await test -s pid
kill -9 $!
starling shell $j -- sh -c "while kill -0 $(cat pid) 2>/dev/null; do sleep 0.5; done"`

// Behind input that nobody reads, only pings show that the client has gone.
func TestAShellThatReadsNothingEndsWithItsClient(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{{typed: inJob("", idle, "yes | "+killedClient)}})
}

func TestAShellIsInsideItsJob(t *testing.T) {
	typedAt(t, shellSites(), []line{
		{ // the program looks when the shell is there: it gets its niceness and process limit a moment after its start
			typed: inJob("--cores 1 -e COLOUR=red -e LD_TRIED=yes", `until [ -e $TMPDIR/go ]; do sleep 0.1; done; (`+rights+`) >$TMPDIR/new; mv $TMPDIR/new $TMPDIR/own; `+idle,
				`starling shell $j -- sh -c 'mine=$(`+rights+`); : >$TMPDIR/go; until [ -e $TMPDIR/own ]; do sleep 0.1; done
echo "$mine" | diff $TMPDIR/own - && echo $COLOUR $LD_TRIED'`),
			out: exactly("red yes\n"),
		},
		{
			typed: inJob("", idle, `starling shell $j -- sh -c 'echo out; echo err >&2; exit 3'; echo $?
starling shell $j -- sh -c 'kill -USR1 $$'; echo $?
starling shell $j -- no-such-program; echo $?
starling shell $j -- printf '[%s]' "it's" '' '$HOME *'; echo
echo 'echo $((6*7))' | starling shell $j
head -c 3000000 /dev/urandom >sent; starling shell $j -- cat <sent | cmp - sent && echo whole
yes | starling shell $j -- head -n 1
starling shell $j -- yes | head -n 1`),
			out: exactly("out\n3\n138\n127\n[it's][][$HOME *]\n42\nwhole\ny\ny\n"), err: with("err\n", "no-such-program"),
		},
		{typed: inJob("", idle, killedClient)},
		{ // the first message says that the job has ended, or that the connection has if the node is slow to hear of it
			typed: inJob("", `until [ -e $TMPDIR/stop ]; do sleep 0.1; done`, `starling shell $j -- sh -c ': >$TMPDIR/stop; exec sleep 600'; echo $?
starling wait $j >/dev/null 2>&1; echo $?
starling shell $j; echo $?`),
			out: exactly("125\n0\n125\n"), err: with("has ended (completed)"),
		},
	})
}

// A command starts as the job's own program does.
func TestAShellRunsWhatItsJobWould(t *testing.T) {
	typedAt(t, processes, []line{{
		typed: inJob("-e my.band=r", idle, `starling shell $j -- sh -c 'mkdir run=3; echo "echo plain \$1" >script; chmod +x script; cp script run=3'
starling shell $j -- ./script one
starling shell $j -- run=3/script two
starling shell $j -- printenv my.band
starling shell $j -- ./run=3 2>/dev/null; echo $?`),
		out: exactly("plain one\nplain two\nr\n126\n"),
	}})
}

// Promise 8: the node's program lies outside the sandbox, and a process that runs it could change that file.
func TestPromise8AShellDoesNotBringTheNodesProgramIntoTheSandbox(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{{
		typed: inJob("", idle, `starling shell $j -- /proc/self/exe --help 2>&1; starling shell $j -- printenv PWD`),
		out:   all(without("starling"), with("/session\n")),
	}})
}

// The shim kills a shell's process together with its command, and must then reap both, or the sandbox never ends.
func TestAShellCountsAgainstItsJobsMemory(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{{
		typed: inJob("--memory 1", idle, `starling shell $j -- sh -c 'fallocate -l 1024M /dev/shm/full; exec sleep 600' 2>/dev/null; echo $?
starling wait $j; starling jobs $j -o json`),
		out: with("125\n", "is FAILED", "more than its 1 GiB of memory"),
	}})
}

func TestAShellSaysWhyItCannotOpen(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{
		{
			typed:  inJob("", idle, `starling shell $j -- sh -c 'echo; exec sleep 600' >begun & await test -s begun; starling cancel $j; wait $!`),
			status: 125, err: with("has ended, and its shell with it"),
		},
		{typed: `j=$(starling run --detach --start now+2h -- true); starling shell $j; s=$?; starling cancel $j; exit $s`, status: 125, err: with("isn't running yet")},
		{typed: `starling shell`, status: 125, err: with("a job")},
		{typed: `starling shell fit top`, status: 125, err: with("starling shell fit -- top")},
		{typed: `starling shell no-such-job`, status: 125, err: with("no-such-job")},
		{typed: `starling exec --tty -- sh`, status: 125, err: with("--tty needs a terminal")},
		{
			typed: `j=$(starling run --detach --array 4-5 --for 10m -- sleep 600); trap 'starling cancel $j >/dev/null' EXIT
until starling shell ${j}_5 -- printenv STARLING_ARRAY_INDEX 2>/dev/null; do sleep 0.2; done; starling shell $j`,
			status: 125, out: exactly("5\n"), err: with("is an array; name one of its runs"),
		},
	})
}

func TestAShellHasTheUsersTerminal(t *testing.T) {
	t.Parallel()
	for _, s := range shellSites() {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.open(t)
			screen := s.atTerminal(t, inJob("", idle, `before=$(stty -g); starling shell $j; echo "status $?"; [ "$(stty -g)" = "$before" ] && echo restored`))
			screen.await("$ ", "# ")
			screen.enter(`echo "$TERM $(stty size) $(tty)"`)
			screen.await("vt100 24 80 /dev/pts/")
			screen.await("$ ", "# ") // before a prompt, readline reads the size and writes it back
			screen.resize(50, 132)
			screen.enter(`until [ "$(stty size)" = "50 132" ]; do sleep 0.1; done; echo re''sized`)
			screen.await("resized")
			screen.enter(`sh -c 'echo asl""eep; exec sleep 600'`)
			screen.await("asleep")
			screen.press("\x03")
			screen.await("$ ", "# ")
			screen.enter(`echo "interrupted $?"; exit 7`)
			screen.await("interrupted 130")
			screen.await("status 7")
			screen.await("restored")
		})
	}
}

func TestExecIsInteractiveAtATerminal(t *testing.T) {
	t.Parallel()
	for _, s := range everywhere {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.open(t)
			screen := s.atTerminal(t, `starling exec --name by-hand --for 10m --output /output ${IMAGE:+--image $IMAGE} -- sh; echo "status $?"
starling files by-hand; starling jobs by-hand -o json | grep exitCode
starling exec --for 10m --tty ${IMAGE:+--image $IMAGE} -- sh -c 'echo "rea""dy"; exec sleep 600' </dev/tty &
until [ -e go ]; do sleep 0.1; done; kill -9 $!; starling wait interactive; echo "ended $?"`)
			screen.await("until you leave it")
			screen.await("$ ", "# ")
			screen.enter("echo 5 >/output/counts.txt; exit 3")
			screen.await("status 3")
			screen.await("counts.txt")
			screen.await(`"exitCode": 3`)
			screen.await("ready")
			require.NoError(t, os.WriteFile(filepath.Join(screen.dir, "go"), nil, 0o600))
			screen.await("ended ") // the job doesn't outlive a client that is killed
		})
	}
}

// The examples of the page need a job that runs, and a terminal.
func TestTheExamplesOfShellsRun(t *testing.T) {
	t.Parallel()
	s, _ := documented(t)
	examples := commands(document(t, "docs/use/shell.md"))
	require.GreaterOrEqual(t, len(examples), 5)
	for _, example := range examples {
		typed := example[0]
		screen := s.atTerminal(t, typed+`; echo "status $?"`)
		switch {
		case strings.HasPrefix(typed, "starling run"):
			screen.await("status 0")
			status, _, _ := s.types(t, screen.dir, "until starling shell fit -- test -e partial.csv; do sleep 0.2; done")
			assert.Zero(t, status)
			continue
		case strings.HasSuffix(typed, " top"):
			screen.await("PID")
			screen.press("q")
		case strings.HasSuffix(typed, " bash"), typed == "starling shell fit":
			screen.await("$ ", "# ")
			screen.enter("exit")
		}
		screen.await("status 0")
	}
}

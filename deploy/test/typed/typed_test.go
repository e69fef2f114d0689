package typed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/deploy/test/upstream"
)

// line is what a user types into a shell, and what she must see. It is typed in an empty
// directory, with `starling` on the PATH and STARLING_NODE set.
type line struct {
	typed  string
	files  map[string]string // what lies in the directory, by name
	status int
	out    seen // nil: whatever is printed
	err    seen
}

// seen says what is wrong with what was printed, or "".
type seen func(printed string) string

// exactly wants this text and nothing else; exactly("") wants nothing at all.
func exactly(text string) seen {
	return func(printed string) string {
		if printed == text {
			return ""
		}
		return fmt.Sprintf("want exactly %q", text)
	}
}

// with wants all of these parts, in whatever order.
func with(parts ...string) seen {
	return func(printed string) string {
		for _, part := range parts {
			if !strings.Contains(printed, part) {
				return fmt.Sprintf("want %q in it", part)
			}
		}
		return ""
	}
}

// once wants this part, and not twice.
func once(part string) seen {
	return func(printed string) string {
		if n := strings.Count(printed, part); n != 1 {
			return fmt.Sprintf("want %q in it once, not %d times", part, n)
		}
		return ""
	}
}

// without wants none of these parts.
func without(parts ...string) seen {
	return func(printed string) string {
		for _, part := range parts {
			if strings.Contains(printed, part) {
				return fmt.Sprintf("want no %q in it", part)
			}
		}
		return ""
	}
}

// all wants everything at once.
func all(wanted ...seen) seen {
	return func(printed string) string {
		for _, wants := range wanted {
			if wrong := wants(printed); wrong != "" {
				return wrong
			}
		}
		return ""
	}
}

// patience is the timeout of a command line. Jobs run at a low priority, so on a busy machine a correct one can take a minute.
const patience = 3 * time.Minute

// typedAt types each of the lines at each of the sites.
func typedAt(t *testing.T, sites []*site, lines []line) {
	t.Helper()
	t.Parallel()
	for _, s := range sites {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.open(t)
			for _, l := range lines {
				t.Run(l.typed, func(t *testing.T) {
					t.Parallel()
					s.try(t, l)
				})
			}
		})
	}
}

func (s *site) try(t *testing.T, l line) {
	dir := t.TempDir()
	for name, content := range l.files {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(content), 0o644))
	}
	status, out, err := s.types(t, dir, l.typed)
	for _, stream := range []struct {
		name, printed string
		wants         seen
	}{{"output", out, l.out}, {"error", err, l.err}} {
		if stream.wants == nil {
			continue
		}
		if wrong := stream.wants(stream.printed); wrong != "" {
			t.Errorf("standard %s: %s", stream.name, wrong)
		}
	}
	assert.Equal(t, l.status, status, "exit status")
	if t.Failed() {
		t.Logf("$ %s\n--- standard output\n%s\n--- standard error\n%s", l.typed, out, err)
	}
}

// types has a shell run a line, and returns its exit status and what it has printed.
func (s *site) types(t *testing.T, dir, text string) (status int, out, err string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	shell := exec.CommandContext(ctx, "sh", "-c", text)
	shell.Dir = dir
	shell.Env = append(os.Environ(), "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"),
		"STARLING_NODE="+s.node.URL, "XDG_CONFIG_HOME="+s.node.Data, "XDG_STATE_HOME="+home, "IMAGE="+s.image, "DATA="+s.node.Data)
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) }
	var printed, errs bytes.Buffer
	shell.Stdout, shell.Stderr = &printed, &errs
	failed := shell.Run()
	if ctx.Err() != nil {
		t.Errorf("the line was still running after %s", patience)
	} else if failed != nil && !errors.As(failed, new(*exec.ExitError)) {
		t.Errorf("run the shell: %v", failed)
	}
	return shell.ProcessState.ExitCode(), printed.String(), errs.String()
}

// site is a node in a process of its own, started for the first line that needs it.
type site struct {
	name  string
	flags []string
	image string // of busybox; $IMAGE in a line; "" where no containers run
	// unprivileged runs the node as nobody.
	unprivileged bool

	once  sync.Once
	node  *launch.Node
	wrong error
}

// The sites, all with more room than all lines need together.
var (
	sandboxed = &site{name: "sandboxed", flags: []string{"--set", "executor.process.bubblewrap=always"}}
	bare      = &site{name: "bare", flags: []string{"--set", "executor.process.bubblewrap=never"}}
	docker    = &site{name: "docker", flags: []string{"--executors", "process,docker"}, image: fmt.Sprintf("starling-typed:%d", os.Getpid())}
	linking   = &site{name: "linking", flags: []string{"--set", "sessions.workLinks=true"}}
	// What a site simulates it was started for.
	simulating = &site{name: "simulating", flags: []string{"--executors", "process,simulator"}}
	granting   = &site{name: "granting", flags: []string{"--config", "testdata/granting.yaml"}}
	// It installs Python packages from the directory of wheels.
	installing = &site{name: "installing", flags: []string{"--set", "executor.process.bubblewrap=always", "--set", "executor.process.network=false"}}
	// Its jobs also reach the test's servers.
	connected = &site{name: "connected", flags: sandboxed.flags}

	// A node that isn't root puts its jobs into user namespaces.
	userSandboxed = &site{name: "user-sandboxed", flags: sandboxed.flags, unprivileged: true}
	userBare      = &site{name: "user-bare", flags: bare.flags, unprivileged: true}

	processes  = []*site{sandboxed, bare}
	everywhere = []*site{sandboxed, bare, docker}
)

// program is starling itself, and home the directory of all that the tests make.
var program, home string

func TestMain(m *testing.M) {
	status, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		status = 1
	}
	os.Exit(status)
}

func run(m *testing.M) (status int, err error) {
	if home, err = os.MkdirTemp("", "starling-typed-"); err != nil {
		return 1, err
	}
	defer os.RemoveAll(home)
	// What is read here `go test` looks at before it repeats an old result: the program is
	// built where it doesn't see it.
	for _, source := range []string{"api", "accounting", "cmd", "consensus", "federation", "node", "scheduling"} {
		_ = filepath.WalkDir(filepath.Join("../../..", source), func(string, fs.DirEntry, error) error { return nil })
	}
	program = filepath.Join(home, "bin", "starling")
	if err := os.Mkdir(filepath.Dir(program), 0o755); err != nil {
		return 1, err
	}
	if err := errors.Join(launch.Install(context.Background(), program), writeWheels()); err != nil {
		return 1, err
	}
	defer func() {
		for _, s := range append(everywhere, linking, simulating, granting, installing, connected, userSandboxed, userBare) {
			err = errors.Join(err, s.close())
		}
	}()
	return m.Run(), nil
}

// open starts the node, unless it runs already.
func (s *site) open(t *testing.T) {
	t.Helper()
	if s.image != "" && !engineAnswers() {
		t.Skip("no Docker engine")
	}
	s.once.Do(func() { s.wrong = s.start() })
	require.NoError(t, s.wrong)
}

func (s *site) start() (err error) {
	if s.image != "" {
		if err := importImage(s.image); err != nil {
			return err
		}
	}
	dir, err := os.MkdirTemp(home, s.name+"-")
	if err != nil {
		return err
	}
	flags := append([]string{"--capacity", "cores=256,memory=256,storage=1000,gpus=0"}, s.flags...)
	if s == installing || s == connected {
		config := filepath.Join(dir, "python.yaml")
		if err := os.WriteFile(config, []byte(upstream.ChosenPython().Configuration()), 0o600); err != nil {
			return err
		}
		flags = append(flags, "--config", config, "--set", "executor.python.index="+wheels())
	}
	if s.node, err = launch.NewNode(program, s.name, dir, flags...); err != nil {
		return err
	}
	if s.unprivileged {
		if err := s.dropRoot(dir); err != nil {
			return err
		}
	}
	if err := s.node.Start(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return s.node.Ready(ctx)
}

// close stops the node, and finds fault with one that doesn't stop as it should.
func (s *site) close() (err error) {
	if s.node != nil && s.node.Ended() != nil {
		err = s.node.Stop(patience)
	}
	if s.image != "" && s.node != nil {
		err = errors.Join(err, removeImage(s.image))
	}
	return err
}

// engineAnswers reports whether there is a Docker engine.
var engineAnswers = sync.OnceValue(func() bool {
	return withEngine(func(ctx context.Context, engine *client.Client) error {
		_, err := engine.Ping(ctx, client.PingOptions{NegotiateAPIVersion: true})
		return err
	}) == nil
})

func withEngine(do func(context.Context, *client.Client) error) error {
	engine, err := client.New(client.FromEnv)
	if err != nil {
		return err
	}
	defer engine.Close()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return do(ctx, engine)
}

func importImage(name string) error {
	layer, err := launch.Busybox()
	if err != nil {
		return err
	}
	return withEngine(func(ctx context.Context, engine *client.Client) error {
		answer, err := engine.ImageImport(ctx, client.ImageImportSource{Source: bytes.NewReader(layer), SourceName: "-"}, name, client.ImageImportOptions{})
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, answer)
		return err
	})
}

func removeImage(name string) error {
	return withEngine(func(ctx context.Context, engine *client.Client) error {
		_, err := engine.ImageRemove(ctx, name, client.ImageRemoveOptions{Force: true, PruneChildren: true})
		return err
	})
}

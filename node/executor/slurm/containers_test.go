//go:build linux

package slurm

import (
	"archive/tar"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/transfer"
	"starling/node/executor/batch"
	"starling/node/executor/container"
	"starling/node/executor/container/rootless"
	"starling/node/executor/executortest"
	"starling/node/executor/slurm/slurmtest"
)

// podman has Slurm's jobs find a Podman that keeps its images with the test. It uses runc, since
// crun knows fewer kinds of cgroups.
func podman(t *testing.T, image string) {
	dir := t.TempDir()
	real, err := exec.LookPath("podman")
	require.NoError(t, err)
	standIn(t, "podman", fmt.Sprintf(`exec %s --root %s/root --runroot %s/run --storage-driver vfs --runtime runc --events-backend none "$@"`, real, dir, dir))
	out, err := exec.Command("podman", "import", "--change", "ENV LANG=images", "--change", `CMD ["echo", "by the image"]`, tiny(t), image).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// charliecloud has Slurm's jobs find an image where ch-image would have unpacked it.
func charliecloud(t *testing.T, image string) {
	storage := t.TempDir()
	dir := filepath.Join(storage, "img", strings.NewReplacer("/", "%", ":", "+").Replace(image))
	require.NoError(t, os.MkdirAll(dir, 0o755))
	out, err := exec.Command("tar", "-C", dir, "-xf", tiny(t)).CombinedOutput()
	require.NoError(t, err, "%s", out)
	t.Setenv("CH_IMAGE_STORAGE", storage)
}

// standIn has a shell's script stand in for a program.
func standIn(t *testing.T, program, script string) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, program), []byte("#!/bin/sh\n"+script+"\n"), 0o755))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

// tiny is an archive with a file system that has a shell.
func tiny(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "tiny.tar")
	file, err := os.Create(path)
	require.NoError(t, err)
	defer file.Close()
	busybox, err := os.ReadFile("/bin/busybox")
	require.NoError(t, err)
	archive := tar.NewWriter(file)
	for _, dir := range []string{"bin", "ch", "dev", "etc", "proc", "root", "sys", "tmp"} {
		require.NoError(t, archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: dir, Mode: 0o755}))
	}
	require.NoError(t, archive.WriteHeader(&tar.Header{Name: "bin/busybox", Mode: 0o755, Size: int64(len(busybox))}))
	_, err = archive.Write(busybox)
	require.NoError(t, err)
	for _, name := range []string{"cat", "echo", "env", "mkdir", "pwd", "setsid", "sh", "sleep"} {
		require.NoError(t, archive.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: "bin/" + name, Linkname: "busybox"}))
	}
	for name, text := range map[string]string{
		"etc/passwd": "root:x:0:0::/root:/bin/sh\n", "etc/group": "", // ch-run needs both
		// Where Charliecloud has what an image says of itself.
		"ch/config.pulled.json": `{"config": {"Env": ["LANG=images"], "Cmd": ["echo", "by the image"]}}`,
	} {
		require.NoError(t, archive.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(text))}))
		_, err = archive.Write([]byte(text))
		require.NoError(t, err)
	}
	require.NoError(t, archive.Close())
	return path
}

// contained has a session run a container.
func contained(runtime rootless.Runtime, members string) func(*Options, *despatch.Despatch) {
	return func(o *Options, d *despatch.Despatch) {
		o.Process.Containers = runtime
		d.Sequence[0].Run.Executable = []byte(`{"kind": "` + container.Kind + `", ` + members + `}`)
		d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/results", Mode: despatch.ReadWrite}}
		d.Checkpoint = &despatch.Checkpoint{}
	}
}

func TestContainers(t *testing.T) {
	slurmtest.Need(t, "busybox", "podman", "catatonit", "runc", "ch-run")
	// Whoever doesn't find an image here asks this registry for it, which has none.
	registry := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(registry.Close)
	host := registry.Listener.Addr().String()
	charliecloud(t, host+"/tiny:1")
	podman(t, host+"/tiny:1")
	// Debian has no Apptainer. This one says what it is told.
	standIn(t, "apptainer", `case $1 in
	pull) echo "from $3" >"$2";;
	*) printf '%s\n' "$@"; env | grep ^APPTAINERENV_A=; for a; do case $a in *.sif) cat "$a";; esac; done;;
esac`)
	c := slurmtest.Start(t)
	t.Run("all", func(t *testing.T) {
		for _, runtime := range []rootless.Runtime{rootless.Podman, rootless.Charliecloud} {
			t.Run(string(runtime), func(t *testing.T) { testRuntime(t, c, runtime, host) })
		}
		t.Run("podman reads in place", func(t *testing.T) { t.Parallel(); testInPlace(t, c, host) })
		t.Run("podman shares", func(t *testing.T) { t.Parallel(); testShared(t, c, host) })
		t.Run("apptainer", func(t *testing.T) { t.Parallel(); testApptainer(t, c) })
	})
	out, err := exec.Command("podman", "ps", "--all", "--quiet").Output()
	require.NoError(t, err)
	assert.Empty(t, strings.TrimSpace(string(out)))
}

func testRuntime(t *testing.T, c *slurmtest.Cluster, runtime rootless.Runtime, host string) {
	here, nowhere := `"image": {"locations": ["`+host+`/tiny:1"]}`, host+"/none:1"
	for name, test := range map[string]struct {
		members, printed string
		exit             int
		message          string
	}{
		"TheImagesCommand": {members: here, printed: "by the image\n"},
		"TheUsers": {
			members: here + `, "entrypoint": "sh", "command": ["-c", "pwd; echo $A $LANG $STARLING_CORES; echo kept >/results/file; exit 7"],
				"environment": {"A": "a $HOME 'b'"}, "workdir": "/results/deep"`,
			printed: "/results/deep\na $HOME 'b' images 2\n", exit: 7,
		},
		"Checkpoint": {
			members: here + `, "command": ["sh", "-c", "echo $STARLING_CHECKPOINT >$STARLING_CHECKPOINT/a; cat $STARLING_CHECKPOINT/a"]`,
			printed: "/starling-checkpoint\n",
		},
		"Home":          {members: here + `, "command": ["sh", "-c", "mkdir ~/.casa && echo made /tmp/*"]`, printed: "made /tmp/*\n"},
		"NoSuchProgram": {members: here + `, "command": ["nothing"]`, exit: 127, message: "the program can't be started: "},
		"NoImage":       {members: `"image": {"locations": ["` + nowhere + `"]}`, exit: 125, message: "the image can't be pulled: " + nowhere + ": "},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := run(t, c, "", contained(runtime, test.members))
			done := <-s.done
			require.NotNil(t, done.ExitCode, "%+v %s", done.Failure, s.file("slurm.log"))
			assert.Equal(t, test.exit, *done.ExitCode, "%+v", done.Failure)
			assert.Equal(t, test.printed, s.file("stdout"))
			if runtime == rootless.Podman && test.exit == 0 {
				require.Len(t, done.Provenance.Images, 1)
				for action, digest := range done.Provenance.Images {
					assert.Contains(t, done.Provenance.RepoDigests[action], digest)
				}
			}
			if test.message != "" {
				assert.Contains(t, done.Failure.Message, test.message)
			}
		})
	}
	t.Run("Promise24AStopIsAStop", func(t *testing.T) {
		t.Parallel()
		testStops(t, c, runtime, func(argv ...string) jsontext.Value {
			image := map[string]any{"locations": []string{host + "/tiny:1"}}
			value, _ := json.Marshal(map[string]any{"kind": container.Kind, "image": image, "command": argv})
			return value
		})
	})
}

func testInPlace(t *testing.T, c *slurmtest.Cluster, host string) {
	s := run(t, c, "", func(o *Options, d *despatch.Despatch) {
		contained(rootless.Podman, `"image": {"locations": ["`+host+`/tiny:1"]},
			"command": ["sh", "-c", "cat /input/cube /input/obs.ms/table; echo /input/*; echo x >/input/cube || echo read-only"]`)(o, d)
		d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/input", Mode: despatch.ReadOnly}}
		d.Sequence = append(executortest.StageInPlace(t, t.TempDir()), d.Sequence...)
	})
	<-s.done
	assert.Equal(t, "on disk, a table/input/cube /input/obs.ms\nread-only\n", s.file("stdout"), s.file("stderr"))
}

func testShared(t *testing.T, c *slurmtest.Cluster, host string) {
	executortest.ByName(t, func(t *testing.T, dir, script string, change func(*despatch.Despatch)) (despatch.Completion, string) {
		area := filepath.Join(dir, "jobs", filepath.Base(t.TempDir()))
		require.NoError(t, os.Mkdir(area, 0o700))
		t.Cleanup(func() { removeSoon(t, area) })
		d := executortest.Despatch("a", nil)
		d.WalltimeSeconds = 60
		system := open(t, c, area, func(o *Options) {
			contained(rootless.Podman, fmt.Sprintf(`"image": {"locations": ["%s/tiny:1"]}, "command": ["sh", "-c", %q]`, host, script))(o, d)
		})
		change(d)
		stager := transfer.New(transfer.Options{Tries: 1, Directories: transfer.Directories{Shared: dir}})
		defer stager.Close()
		b, err := batch.New(batch.Options{System: system, Root: area, Attempts: area, Home: true, Stager: stager, Timing: quick, Logger: slog.New(slog.DiscardHandler)})
		require.NoError(t, err)
		defer b.Close()
		done, err := b.Run(t.Context(), d, func(despatch.Update) {})
		require.NoError(t, err)
		return done, (&session{system: system}).file("stdout")
	})
}

func testApptainer(t *testing.T, c *slurmtest.Cluster) {
	for _, test := range []struct {
		executable, fetched string
		command             []string
	}{
		{
			executable: `"kind": "` + ivoa.KindDockerContainer + `", "image": {"locations": ["example.org/a/b:1"], "digest": "sha256:` + strings.Repeat("0a", 32) + `"},
				"entrypoint": "/bin/sh", "command": ["-c", "x $A"], "environment": {"A": "a secret"}, "workdir": "/results"`,
			fetched: "docker://example.org/a/b@sha256:" + strings.Repeat("0a", 32),
			command: []string{"exec", "--pwd=/results", "/bin/sh", "-c", "x $A", "APPTAINERENV_A=a secret"},
		},
		{
			executable: `"kind": "` + ivoa.KindDockerContainer + `", "image": {"locations": ["oras://example.org/a/b:1"]}, "command": ["x"]`,
			fetched:    "oras://example.org/a/b:1",
			command:    []string{"run", "x"},
		},
		{
			executable: `"kind": "` + ivoa.KindSingularityContainer + `", "location": "library://example/a/b:1"`,
			fetched:    "library://example/a/b:1",
			command:    []string{"run"},
		},
	} {
		s := run(t, c, "", func(o *Options, d *despatch.Despatch) {
			contained(rootless.Apptainer, "")(o, d)
			d.Resources.GPUs = 1
			d.Sequence[0].Run.Executable = []byte("{" + test.executable + "}")
		})
		done := <-s.done
		require.Equal(t, despatch.Completed, done.Outcome, "%+v %s", done.Failure, s.file("slurm.log"))
		dir := s.system.Root + "/session-of-a.1"
		said := strings.Split(strings.TrimSpace(s.file("stdout")), "\n")
		assert.Subset(t, said, test.command)
		assert.Subset(t, said, []string{
			"--containall", "--cleanenv", "--no-eval", "--no-privs", "--nv",
			"--bind=" + dir + "/tmp:/tmp:rw", "--bind=" + dir + "/work/results:/results:rw", "from " + test.fetched,
		})
		stored, _ := filepath.Glob(s.system.Root + "/images/*.sif")
		require.Len(t, stored, 1)
		assert.Contains(t, said, stored[0])
	}
}

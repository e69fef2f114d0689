//go:build linux

package slurm

import (
	"bytes"
	"encoding/json/jsontext"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/container"
	"starling/node/executor/container/rootless"
	"starling/node/executor/executortest"
	"starling/node/executor/slurm/slurmtest"
)

// podman has Slurm's jobs find a Podman that keeps its images with the test. It uses runc, since
// crun knows fewer kinds of cgroups.
func podman(t *testing.T, images executortest.Images) {
	dir := t.TempDir()
	real, err := exec.LookPath("podman")
	require.NoError(t, err)
	registries := fmt.Sprintf("[[registry]]\nlocation = %q\ninsecure = true\n", filepath.Dir(images.Repository))
	require.NoError(t, os.WriteFile(dir+"/registries.conf", []byte(registries), 0o600))
	standIn(t, "podman", fmt.Sprintf(`export CONTAINERS_REGISTRIES_CONF=%s/registries.conf
exec %s --root %[1]s/root --runroot %[1]s/run --storage-driver vfs --runtime runc --events-backend none "$@"`, dir, real))
}

// charliecloud has Slurm's jobs find the images where ch-image would have unpacked them.
func charliecloud(t *testing.T, images executortest.Images) {
	storage := t.TempDir()
	for tag, config := range images.Configs {
		for _, version := range []string{":" + tag, "@" + images.Digests[tag]} {
			dir := filepath.Join(storage, "img", strings.NewReplacer("/", "%", ":", "+").Replace(images.Repository+version))
			unpack(t, images, dir)
			require.NoError(t, os.Mkdir(dir+"/ch", 0o755))
			require.NoError(t, os.WriteFile(dir+"/ch/config.pulled.json", []byte(`{"config": `+config+`}`), 0o644))
		}
	}
	t.Setenv("CH_IMAGE_STORAGE", storage)
}

// apptainer has Slurm's jobs find the stand-in, with the images.
func apptainer(t *testing.T, images executortest.Images, programs string) {
	dir := t.TempDir()
	unpack(t, images, dir+"/root")
	for tag, config := range images.Configs {
		for _, name := range []string{tag, strings.TrimPrefix(images.Digests[tag], "sha256:")} {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(config), 0o644))
		}
	}
	standIn(t, "apptainer", fmt.Sprintf(`exec %s/apptainer %s "$@"`, programs, dir))
}

func unpack(t *testing.T, images executortest.Images, dir string) {
	require.NoError(t, os.MkdirAll(dir, 0o755))
	tar := exec.Command("tar", "-C", dir, "-x")
	tar.Stdin = bytes.NewReader(images.Layer)
	out, err := tar.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// buildPrograms returns a directory with the programs of testdata.
func buildPrograms(t *testing.T) string {
	dir := t.TempDir()
	build := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-buildvcs=false", "-o", dir+"/", "./testdata/shim", "./testdata/apptainer")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return dir
}

// standIn has a shell's script stand in for a program.
func standIn(t *testing.T, program, script string) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, program), []byte("#!/bin/sh\n"+script+"\n"), 0o755))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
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
	slurmtest.Need(t, "busybox", "podman", "catatonit", "runc", "ch-run", "bwrap")
	images, programs := executortest.ServeImages(t), buildPrograms(t)
	charliecloud(t, images)
	podman(t, images)
	apptainer(t, images, programs)
	// This one says what it is told.
	standIn(t, "singularity", `case $1 in
	pull) echo "from $4" >"$3";;
	sif) ;;
	*) printf '%s\n' "$@"; env | grep ^SINGULARITYENV_A=; for a; do case $a in *.sif) cat "$a";; esac; done;;
esac`)
	c := slurmtest.Start(t)
	site := containerSite{images, programs, c}
	t.Run("all", func(t *testing.T) {
		for _, runtime := range []rootless.Runtime{rootless.Podman, rootless.Charliecloud} {
			t.Run(string(runtime), func(t *testing.T) { site.testTable(t, runtime); site.testRuntime(t, runtime) })
		}
		t.Run("apptainer", func(t *testing.T) { site.testTable(t, rootless.Apptainer) })
		t.Run("apptainer with two directories", site.testTwoDirectories)
		t.Run("podman reads in place", func(t *testing.T) { t.Parallel(); testInPlace(t, c, rootless.Podman, images.Repository) })
		t.Run("podman shares", func(t *testing.T) { t.Parallel(); testShared(t, c, images.Repository) })
		t.Run("singularity", func(t *testing.T) { t.Parallel(); testSingularity(t, c) })
	})
	out, err := exec.Command("podman", "ps", "--all", "--quiet").Output()
	require.NoError(t, err)
	assert.Empty(t, strings.TrimSpace(string(out)))
}

// containerSite is a cluster that runs containers.
type containerSite struct {
	executortest.Images
	programs string // see buildPrograms
	cluster  *slurmtest.Cluster
}

// testTable checks promise 12.
func (site containerSite) testTable(t *testing.T, runtime rootless.Runtime, changes ...func(*Options)) {
	executortest.Containers{Images: site.Images, Open: func(t *testing.T) executor.Backend {
		b := backend(t, open(t, site.cluster, shared(t), func(o *Options) {
			o.Program, o.Process.Containers = site.programs+"/shim", runtime
			for _, change := range changes {
				change(o)
			}
		}))
		t.Cleanup(b.Close)
		return mapped(t, b)
	}}.Run(t)
}

func (site containerSite) testTwoDirectories(t *testing.T) {
	copies := filepath.Join(shared(t), "copies")
	change := twoDirectories(t, site.cluster, copies)
	t.Run("all", func(t *testing.T) { site.testTable(t, rootless.Apptainer, change) })
	cached, _ := filepath.Glob(copies + "/images/*.sif")
	assert.NotEmpty(t, cached, "each login has its own cache")
}

func (site containerSite) testRuntime(t *testing.T, runtime rootless.Runtime) {
	c := site.cluster
	here, nowhere := `"image": {"locations": ["`+site.Repository+`:bare"]}`, site.Repository+":none"
	for name, test := range map[string]struct {
		members, printed string
		exit             int
		message          string
	}{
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
	t.Run("Promise14FilesThatAreDroppedWithHomeAreNamed", func(t *testing.T) {
		t.Parallel()
		const script = "cd /starling-home; mkdir out .cache; touch out/r .cache/a /tmp/b /results/c" // root keeps its own HOME in Podman
		done := <-run(t, c, "", contained(runtime, here+`, "command": ["sh", "-ec", "`+script+`"]`)).done
		require.Len(t, done.Warnings, 1, "%+v", done.Failure)
		assert.Contains(t, done.Warnings[0], "lost: ~/out/r;")
	})
	t.Run("Promise24AStopIsAStop", func(t *testing.T) {
		t.Parallel()
		testStops(t, c, runtime, func(argv ...string) jsontext.Value {
			return site.Executable("bare", nil, argv...)
		})
	})
}

func testInPlace(t *testing.T, c *slurmtest.Cluster, runtime rootless.Runtime, repository string) {
	s := run(t, c, "", func(o *Options, d *despatch.Despatch) {
		contained(runtime, `"image": {"locations": ["`+repository+`:bare"]},
			"command": ["sh", "-c", "cat /input/cube /input/obs.ms/table; echo /input/*; echo x >/input/cube || echo read-only"]`)(o, d)
		d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/input", Mode: despatch.ReadOnly}}
		d.Sequence = append(executortest.StageInPlace(t, t.TempDir()), d.Sequence...)
	})
	<-s.done
	assert.Equal(t, "on disk, a table/input/cube /input/obs.ms\nread-only\n", s.file("stdout"), s.file("stderr"))
}

func testShared(t *testing.T, c *slurmtest.Cluster, repository string) {
	executortest.ByName(t, func(t *testing.T, dir, script string, change func(*despatch.Despatch)) (despatch.Completion, string) {
		area := filepath.Join(dir, "jobs", filepath.Base(t.TempDir()))
		require.NoError(t, os.Mkdir(area, 0o700))
		t.Cleanup(func() { removeSoon(t, area) })
		d := executortest.Despatch("a", nil)
		d.WalltimeSeconds = 60
		system := open(t, c, area, func(o *Options) {
			contained(rootless.Podman, fmt.Sprintf(`"image": {"locations": ["%s:bare"]}, "command": ["sh", "-c", %q]`, repository, script))(o, d)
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

func testSingularity(t *testing.T, c *slurmtest.Cluster) {
	for _, test := range []struct {
		executable, fetched string
		command             []string
	}{
		{
			executable: `"kind": "` + ivoa.KindDockerContainer + `", "image": {"locations": ["example.org/a/b:1"], "digest": "sha256:` + strings.Repeat("0a", 32) + `"},
				"entrypoint": "/bin/sh", "command": ["-c", "x $A"], "environment": {"A": "a secret"}, "workdir": "/results"`,
			fetched: "docker://example.org/a/b@sha256:" + strings.Repeat("0a", 32),
			command: []string{"exec", "--pwd=/results", "/bin/sh", "-c", "x $A", "SINGULARITYENV_A=a secret"},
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
			contained(rootless.Singularity, "")(o, d)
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
			"--mount=type=bind,source=" + dir + "/work/results,destination=/results", "from " + test.fetched,
		})
		stored, _ := filepath.Glob(s.system.Root + "/images/*.sif")
		require.Len(t, stored, 1)
		assert.Contains(t, said, stored[0])
	}
}

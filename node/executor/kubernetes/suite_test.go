package kubernetes

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/container"
	"starling/node/executor/executortest"
	"starling/node/executor/kubernetes/kubernetestest"
)

// patience is how long a test waits for what must come.
const testPatience = time.Minute

// theImage has a shell and the program of the Docker back end's tests.
func theImage() string { return fmt.Sprintf("starling-kubernetes-test:%d", os.Getpid()) }

// programs is the directory, in the claim, of the programs that needEngine builds.
func programs() string {
	return filepath.Join(os.TempDir(), fmt.Sprint("starling-kubernetes-", os.Getpid()))
}

func withAgent(o *Options) { o.Program = filepath.Join(programs(), "agent") }

var (
	imageOnce sync.Once
	imageErr  error
)

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	defer os.RemoveAll(programs())
	status := m.Run()
	if c, err := client.New(client.FromEnv); err == nil {
		_, _ = c.ImageRemove(context.Background(), theImage(), client.ImageRemoveOptions{Force: true, PruneChildren: true})
		c.Close()
	}
	if err := goleak.Find(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return status
}

// needEngine skips a test where no Docker engine runs its containers, and else sees to the image.
func needEngine(t testing.TB) {
	t.Helper()
	c, err := client.New(client.FromEnv)
	require.NoError(t, err)
	defer c.Close()
	if _, err := c.Ping(t.Context(), client.PingOptions{}); err != nil {
		t.Skip("no Docker engine")
	}
	if _, err := os.Stat("/bin/busybox"); err != nil {
		t.Skip("busybox is not installed; make verify installs it")
	}
	imageOnce.Do(func() { imageErr = makeImage(c) })
	require.NoError(t, imageErr)
}

func makeImage(c *client.Client) error {
	dir := programs()
	build := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-buildvcs=false", "-o", dir+"/", "../docker/testdata/program", "./testdata/agent")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	for name, from := range map[string]string{"program": filepath.Join(dir, "program"), "bin/sh": "/bin/busybox"} {
		text, err := os.ReadFile(from)
		if err != nil {
			return err
		}
		w.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(text))})
		w.Write(text)
	}
	for _, name := range []string{"bin/sleep", "bin/setsid"} {
		w.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeSymlink, Linkname: "sh"})
	}
	w.WriteHeader(&tar.Header{Name: "tmp/", Typeflag: tar.TypeDir, Mode: 0o1777})
	w.Close()
	answer, err := c.ImageImport(context.Background(), client.ImageImportSource{Source: &layer, SourceName: "-"}, theImage(), client.ImageImportOptions{})
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, answer)
	return err
}

// containing is a docker-container of the test image, with members besides.
func containing(more map[string]any, command ...string) jsontext.Value {
	all := map[string]any{"kind": container.Kind, "image": map[string]any{"locations": []string{theImage()}}, "command": command}
	for name, value := range more {
		all[name] = value
	}
	text, err := json.Marshal(all)
	if err != nil {
		panic(err)
	}
	return text
}

// newSystem is a System for a cluster whose claim is all that tests write.
func newSystem(t testing.TB, c *kubernetestest.Cluster, change ...func(*Options)) *System {
	t.Helper()
	o := Options{Access: c.Access(), Claim: kubernetestest.Claim, Mounted: os.TempDir(), Logger: slog.New(slog.DiscardHandler)}
	o.DataClaims = map[string]string{os.TempDir(): kubernetestest.Claim}
	for _, c := range change {
		c(&o)
	}
	s, err := New(o)
	require.NoError(t, err)
	t.Cleanup(s.Close)
	return s
}

func newStager(t testing.TB) *transfer.Stager {
	stager := transfer.New(transfer.Options{AllowPrivate: true, Tries: 1, Directories: executortest.Directories()})
	t.Cleanup(stager.Close)
	return stager
}

// newBackend is the driver of a System.
func newBackend(t testing.TB, s *System, root string) *batch.Backend {
	t.Helper()
	b, err := batch.New(batch.Options{
		System: s, Root: root, Stager: newStager(t), Logger: slog.New(slog.DiscardHandler), Grace: 5 * time.Second,
		Timing: batch.Timing{Look: time.Second, Soon: 10 * time.Millisecond, Idle: 50 * time.Millisecond, Print: 100 * time.Millisecond},
	})
	require.NoError(t, err)
	return b
}

func TestSuite(t *testing.T) {
	t.Parallel()
	needEngine(t)
	clusters, lives := map[string]*kubernetestest.Cluster{}, map[string]*batch.Backend{}
	executortest.Suite{
		Backend: func(t testing.TB, dir string) executor.Backend {
			if old := lives[dir]; old != nil {
				old.Close() // the last life
			} else {
				clusters[dir] = kubernetestest.New(t, os.TempDir())
				t.Cleanup(func() {
					assert.Eventually(t, func() bool { return len(clusters[dir].Left()) == 0 }, testPatience, 10*time.Millisecond, "%v", clusters[dir].Left())
					lives[dir].Close()
				})
			}
			lives[dir] = newBackend(t, newSystem(t, clusters[dir], withAgent), dir+"/work")
			return lives[dir]
		},
		Program: func(seconds float64, exit int) jsontext.Value {
			image := map[string]any{"locations": []string{kubernetestest.Processes}}
			return containing(map[string]any{"image": image}, "env", "sh", "-c", fmt.Sprintf("sleep %v; exit %d", seconds, exit))
		},
		Does: func(own map[string]any, steps ...string) jsontext.Value {
			return containing(own, append([]string{"/program"}, steps...)...)
		},
		Holds:       []string{"memory:64", "sleep:100"},
		InPlace:     true,
		Outlives:    true,
		Apart:       true,
		Many:        8,
		BackendOnly: true,
	}.Run(t)
}

package machines

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/node/executor/slurm/slurmtest"
)

// maxWait bounds whatever a test waits for.
const maxWait = 5 * time.Minute

// site is a node whose executors a test adds.
type site struct {
	node    *launch.Node
	home    string
	cluster *slurmtest.Cluster // nil at other sites
	// idle reports whether the site's machines have nothing left of any session, but for processes.
	idle func() bool
}

func newSite(t *testing.T) *site {
	slurmtest.Need(t, "mpirun", "bwrap")
	// What is read here `go test` looks at before it repeats an old result.
	for _, source := range []string{"api", "accounting", "cmd", "consensus", "federation", "node", "scheduling"} {
		_ = filepath.WalkDir(filepath.Join("../../..", source), func(string, fs.DirEntry, error) error { return nil })
	}
	s := &site{home: t.TempDir()}
	program := filepath.Join(s.home, "starling")
	require.NoError(t, launch.Build(t.Context(), program))
	var err error
	s.node, err = launch.NewNode(program, "jodrell", filepath.Join(s.home, "node"), "--executors", "")
	require.NoError(t, err)
	start(t, &s.node.Process)
	s.ready(t)
	return s
}

func (s *site) ready(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), maxWait)
	defer cancel()
	require.NoError(t, s.node.Ready(ctx))
}

// start starts a program that ends with the test.
func start(t *testing.T, p *launch.Process) {
	require.NoError(t, p.Start())
	t.Cleanup(func() {
		if p.Alive() {
			assert.NoError(t, p.Stop(time.Minute))
		}
		if said := p.Said(); t.Failed() {
			t.Logf("%s:\n%s", p.Log, said[max(0, len(said)-6000):])
		}
	})
}

func await(t *testing.T, what string, is func() bool) {
	t.Helper()
	require.Eventually(t, is, maxWait, 100*time.Millisecond, what)
}

// onSlurm is a site with a cluster of three machines, of which one is small. The flags are its executor's.
func onSlurm(t *testing.T, flags ...string) *site {
	s := newSite(t)
	cluster := slurmtest.StartMachines(t, []slurmtest.Machine{{Name: "a", Cores: 4, Memory: 8}, {Name: "b", Cores: 4, Memory: 8}, {Name: "small", Cores: 1, Memory: 8}})
	data := filepath.Join(s.home, "executor")
	executor := &launch.Process{Program: s.node.Program, Log: data + ".log", Arguments: []string{
		"executor", "--node", s.node.URL, "--backend", "slurm", "--name", "cluster", "--data", data, "--lease", "10m",
		"--set", "executor.slurm.directory=" + filepath.Join(s.home, "shared"), "--set", "executor.slurm.config=" + cluster.Config,
		"--set", "executor.machines.networks=127.0.0.1/32",
	}}
	executor.Arguments = append(executor.Arguments, flags...)
	start(t, executor)
	await(t, "the cluster is registered", func() bool { return strings.Contains(s.must(t, "", "executors"), "9c ") })
	s.cluster = cluster
	s.idle = func() bool { out, err := cluster.Try("squeue", "-h"); return err == nil && out == "" }
	return s
}

func docker(t *testing.T, args ...string) string {
	t.Helper()
	var said strings.Builder
	cmd := exec.Command("docker", args...)
	cmd.Stderr = &said
	out, err := cmd.Output()
	require.NoError(t, err, "docker %v: %s", args, &said)
	return strings.TrimSpace(string(out))
}

// inContainers is a site with two executors, each in a container that has this machine's programs. They run as an
// ordinary user, in a network of their own. It also returns the containers.
func inContainers(t *testing.T) (*site, []string) {
	if exec.Command("docker", "version").Run() != nil {
		t.Skip("no Docker engine")
	}
	s := newSite(t)
	name := "starling-machines-" + strings.ToLower(rand.Text()[:10])
	docker(t, "network", "create", "--internal", name)
	t.Cleanup(func() { docker(t, "network", "rm", name) })
	subnet, gateway, _ := strings.Cut(docker(t, "network", "inspect", "-f", "{{range .IPAM.Config}}{{.Subnet}} {{.Gateway}}{{end}}", name), " ")
	root := filepath.Join(s.home, "root")
	for _, dir := range []string{"tmp", "data"} {
		require.NoError(t, errors.Join(os.MkdirAll(filepath.Join(root, dir), 0o777), os.Chmod(filepath.Join(root, dir), 0o777)))
	}
	for _, dir := range []string{"bin", "sbin", "lib", "lib64"} {
		require.NoError(t, os.Symlink("usr/"+dir, filepath.Join(root, dir)))
	}
	require.NoError(t, exec.Command("tar", "-C", root, "-cf", root+".tar", ".").Run())
	docker(t, "import", root+".tar", name)
	t.Cleanup(func() { docker(t, "rmi", name) })

	// A node for development listens on loopback, so each container reaches it as through an SSH tunnel.
	_, port, _ := net.SplitHostPort(s.node.Address)
	outer := tunnel(t, gateway, s.node.Address)
	var containers []string
	for _, executor := range []string{"one", "two"} {
		container := name + "-" + executor
		args := []string{
			"create", "--name", container, "--network", name, "--device", "/dev/net/tun", "-v", s.node.Program + ":/starling:ro",
			"--security-opt", "seccomp=unconfined", "--security-opt", "apparmor=unconfined", "--security-opt", "systempaths=unconfined", // for bubblewrap
		}
		for _, shown := range []string{"/usr", "/etc/alternatives", "/etc/openmpi", "/etc/passwd", "/etc/group", "/etc/ld.so.cache"} {
			args = append(args, "-v", shown+":"+shown+":ro")
		}
		script := fmt.Sprintf(`chmod 666 /dev/net/tun; busybox nc -ll -p %s -e busybox nc %s &
exec setpriv --reuid nobody --regid nogroup --clear-groups /starling executor --node %s --backend process --name %s --data /data/executor \
	--lease 5m --capacity cores=4,memory=8,storage=20 --set executor.machines.networks=%s`, port, strings.Replace(outer, ":", " ", 1), s.node.URL, executor, subnet)
		docker(t, append(args, name, "/bin/sh", "-c", script)...)
		t.Cleanup(func() {
			if said, _ := exec.Command("docker", "logs", "--tail", "40", container).CombinedOutput(); t.Failed() {
				t.Logf("%s:\n%s", container, said)
			}
			docker(t, "rm", "--force", container)
		})
		docker(t, "start", container)
		containers = append(containers, container)
	}
	await(t, "both executors are registered", func() bool { return strings.Count(s.must(t, "", "executors"), "4c ") == 2 })
	s.idle = func() bool { return true }
	return s, containers
}

// tunnel listens at a host, and leads all connections to an address. It returns where it listens.
func tunnel(t *testing.T, host, to string) string {
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	require.NoError(t, err)
	var running sync.WaitGroup
	t.Cleanup(func() { l.Close(); running.Wait() })
	pass := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		to.Close()
		from.Close()
	}
	running.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", to)
			if err != nil {
				in.Close()
				continue
			}
			running.Go(func() { pass(in, out) })
			running.Go(func() { pass(out, in) })
		}
	})
	return l.Addr().String()
}

// typed runs a line of the shell in a directory, as a user of the site.
func (s *site) typed(t *testing.T, dir, line string) (stdout, stderr string, status int) {
	ctx, cancel := context.WithTimeout(t.Context(), maxWait)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", "exec "+line)
	var out, errs strings.Builder
	cmd.Dir, cmd.Stdout, cmd.Stderr = cmp.Or(dir, t.TempDir()), &out, &errs
	cmd.Env = append(os.Environ(), "STARLING_NODE="+s.node.URL, "HOME="+s.home, "PATH="+s.home+":"+os.Getenv("PATH"))
	_ = cmd.Run()
	return out.String(), errs.String(), cmd.ProcessState.ExitCode()
}

// must runs a command of starling that has to succeed, and returns what it prints.
func (s *site) must(t *testing.T, dir, args string) string {
	t.Helper()
	out, errs, status := s.typed(t, dir, "starling "+args)
	require.Zero(t, status, "starling %s:\n%s%s", args, out, errs)
	return strings.TrimSpace(out)
}

// Package gluster runs a real network file system for tests: one GlusterFS server on loopback, and a client for each
// machine. A machine is a mount namespace. It needs root, and Debian's glusterfs-server.
package gluster

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// NFSCaching is how long NFS caches names by default.
const NFSCaching = 30 * time.Second

// The volume files, which glusterd would otherwise write. Without a ping timeout, clients wait as on a hard NFS mount.
const (
	serverVolume = `
volume posix
  type storage/posix
  option directory {brick}
  option reserve 0
  option health-check-interval 0
end-volume
volume rights
  type features/access-control
  subvolumes posix
end-volume
volume locks
  type features/locks
  subvolumes {below locks}
end-volume
volume brick
  type performance/io-threads
  subvolumes locks
end-volume
volume server
  type protocol/server
  option transport-type tcp
  option transport.socket.bind-address 127.0.0.1
  option transport.socket.listen-port {port}
  option auth.addr.brick.allow 127.0.0.1
  option auth-path brick
  option root-squash {squash}
  subvolumes brick
end-volume
`
	clientVolume = `
volume client
  type protocol/client
  option transport-type tcp
  option remote-host 127.0.0.1
  option remote-port {port}
  option remote-subvolume brick
  option ping-timeout 0
end-volume
volume times
  type features/utime
  subvolumes client
end-volume
volume writes
  type performance/write-behind
  subvolumes times
end-volume
`
)

// A Volume is a server that ends with the test.
type Volume struct {
	// MountPoint is the same on all machines. Everybody may write to the bare one.
	MountPoint string

	t        *testing.T
	dir      string
	host     *Machine
	server   *launch.Process
	machines int
}

// Start starts a server whose files are in memory.
func Start(t *testing.T, mountPoint string) *Volume {
	return start(t, mountPoint, "{squash}", "off", "{below locks}", "posix")
}

// StartSquashed starts one at which root is nobody, as with NFS's root_squash.
func StartSquashed(t *testing.T, mountPoint string) *Volume {
	return start(t, mountPoint, "{squash}", "on", "{below locks}", "rights")
}

func start(t *testing.T, mountPoint string, settings ...string) *Volume {
	v := &Volume{MountPoint: mountPoint, t: t, dir: t.TempDir()}
	address, release, err := launch.Reserve()
	require.NoError(t, err)
	t.Cleanup(release)
	_, port, _ := net.SplitHostPort(address)
	fill := strings.NewReplacer(append(settings, "{brick}", v.path("brick"), "{port}", port)...).Replace
	require.NoError(t, os.WriteFile(v.path("server.vol"), []byte(fill(serverVolume)), 0o600))
	require.NoError(t, os.WriteFile(v.path("client.vol"), []byte(fill(clientVolume)), 0o600))

	v.host = v.newMachine()
	v.host.Run("mkdir", "--mode=777", mountPoint, v.path("brick"))
	v.host.Run("mount", "-t", "tmpfs", "-o", "mode=777,size=4T", "tmpfs", v.path("brick"))
	v.server = v.host.start("glusterfsd", "--no-daemon", "--log-file=-", "--volfile="+v.path("server.vol"))
	v.await(v.server, func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	return v
}

// Stall stops the server until resume is called.
func (v *Volume) Stall() (resume func()) {
	require.NoError(v.t, syscall.Kill(v.server.Pid(), syscall.SIGSTOP))
	return func() { require.NoError(v.t, syscall.Kill(v.server.Pid(), syscall.SIGCONT)) }
}

// Fill leaves no free block until free is called.
func (v *Volume) Fill() (free func()) {
	v.host.Run("sh", "-c", `mount -o remount,size=$(($(df --output=used "$0" | tail -n1) + 1024))k "$0" && ! cat /dev/zero >"$0/.ballast"`, v.path("brick"))
	return func() { v.host.Run("mount", "-o", "remount,size=4T", v.path("brick")) }
}

func (v *Volume) path(name string) string { return filepath.Join(v.dir, name) }

func (v *Volume) await(p *launch.Process, isReady func() bool) {
	require.Eventually(v.t, func() bool { return !p.Alive() || isReady() }, time.Minute, 20*time.Millisecond)
	require.True(v.t, p.Alive(), p.Said())
}

// A Machine has a client of its own, with its own caches.
type Machine struct {
	volume  *Volume
	pid     int // of a process in its namespace
	log     string
	caching time.Duration
}

// AddMachine mounts the volume on a new machine, which caches names for some time.
func (v *Volume) AddMachine(caching time.Duration) *Machine {
	m := v.newMachine()
	m.caching = caching
	m.Mount()
	return m
}

// MountHere mounts the volume in the test's namespace, which must be its own.
func (v *Volume) MountHere() *Machine {
	m := &Machine{volume: v, pid: os.Getpid(), log: v.path("here.log")}
	m.Mount()
	return m
}

func (v *Volume) newMachine() *Machine {
	v.machines++
	holder := &launch.Process{
		Program: "unshare", Arguments: []string{"--mount", "--propagation=slave", "sh", "-c", "echo ready; exec sleep infinity"},
		Log: v.path(fmt.Sprint(v.machines, ".log")),
	}
	require.NoError(v.t, holder.Start())
	v.t.Cleanup(holder.Kill)
	v.await(holder, func() bool { return holder.Said() != "" })
	return &Machine{volume: v, pid: holder.Pid(), log: holder.Log}
}

// Mount starts a new client.
func (m *Machine) Mount() {
	v, seconds := m.volume, m.caching.Seconds()
	client := m.start("glusterfs", "--no-daemon", "--log-file=-", "--log-level=ERROR", "--volfile="+v.path("client.vol"),
		"--fopen-keep-cache=off", // as NFS does. In a stock volume, md-cache drops the pages of a changed file
		fmt.Sprint("--entry-timeout=", seconds), fmt.Sprint("--negative-timeout=", seconds), fmt.Sprint("--attribute-timeout=", seconds/10), v.MountPoint)
	v.await(client, func() bool { return exec.Command("env", m.Command("mountpoint", v.MountPoint)...).Run() == nil })
}

// Unmount leaves the bare mount point. Programs keep the files that they have open.
func (m *Machine) Unmount() { m.Run("umount", "--lazy", m.volume.MountPoint) }

// Command returns the command that runs another on the machine.
func (m *Machine) Command(command ...string) []string {
	return slices.Concat([]string{"nsenter", "--mount", fmt.Sprint("--target=", m.pid)}, command)
}

// Run runs a command that must succeed.
func (m *Machine) Run(command ...string) {
	said, err := exec.Command("env", m.Command(command...)...).CombinedOutput()
	require.NoError(m.volume.t, err, "%s: %s", command, said)
}

// Host has a process run on the machine, once it is started.
func (m *Machine) Host(p *launch.Process) {
	p.Arguments = slices.Concat(
		m.Command("env", "--chdir="+p.Dir),
		[]string{"setpriv", fmt.Sprint("--reuid=", p.User.Uid), fmt.Sprint("--regid=", p.User.Gid), "--clear-groups", "--pdeathsig=KILL", p.Program},
		p.Arguments,
	)
	p.Program, p.User = "env", nil
}

// start runs the server or a client ahead of other programs. A real server has its own processors, and a real client is in
// the kernel. Here each call would otherwise wait for a processor several times, and under load a small file takes a second.
func (m *Machine) start(command ...string) *launch.Process {
	p := &launch.Process{Program: "nice", Arguments: append([]string{"--adjustment=-12"}, m.Command(command...)...), Log: m.log}
	require.NoError(m.volume.t, p.Start())
	m.volume.t.Cleanup(p.Kill)
	return p
}

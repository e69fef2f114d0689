//go:build linux

package slurmtest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// Machine is a node of the cluster. Slurm believes its size, whatever the host has.
type Machine struct {
	Name    string
	Cores   int
	Threads int // per core; 0: one
	Memory  int // GiB
	GPUs    int
	Model   string // of the GPUs; "": they have no type
	// Wrapper is a command that runs its slurmd, as in a namespace.
	Wrapper []string
}

// MemoryLimits are the settings with which the kernel enforces a job's memory. They need root and cgroups v1, since
// Slurm asks systemd for those of v2. Elsewhere there are none.
func MemoryLimits(t T) []string {
	if unix.Access("/sys/fs/cgroup/memory/tasks", unix.W_OK) != nil {
		t.Logf("Slurm can't limit memory here")
		return nil
	}
	return []string{"TaskPlugin=task/cgroup"}
}

// settings are the lines of slurm.conf that all clusters have. Only StartWithAccounts
// authenticates users, and needs munged.
const settings = `ClusterName=test
SlurmctldHost={host}({address})
SlurmUser={user}
SlurmdUser={user}
AuthType=auth/none
CredType=cred/none
StateSaveLocation={dir}/state
SlurmdSpoolDir={dir}/spool/%n
SlurmctldPidFile={dir}/slurmctld.pid
SlurmdPidFile={dir}/%n.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
JobAcctGatherType=jobacct_gather/none
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU_Memory
SchedulerType=sched/backfill
SchedulerParameters=batch_sched_delay=0,sched_min_interval=0,default_queue_depth=10000,bf_interval=1
SlurmdParameters=config_overrides
ReturnToService=2
MpiDefault=none
GresTypes=gpu
`

// configure writes the configuration. A line of the caller's replaces the setting with its key.
func (c *Cluster) configure(lines []string) {
	machines := c.sizes
	me, err := user.Current()
	require.NoError(c.t, err)
	host, err := os.Hostname()
	require.NoError(c.t, err)
	address, loopback := addressOf(host)
	filled := strings.NewReplacer("{host}", host, "{address}", address, "{user}", me.Username, "{dir}", c.dir).Replace(settings)
	all := slices.DeleteFunc(strings.Fields(filled), func(setting string) bool {
		key, _, _ := strings.Cut(setting, "=")
		return has(lines, key)
	})
	if loopback {
		all = append(all, "CommunicationParameters=NoInAddrAny,NoCtldInAddrAny")
	}
	ports := FreePorts(c.t, 1+len(machines))
	all = append(all, fmt.Sprintf("SlurmctldPort=%d", ports[0]))
	var gres strings.Builder
	for i, m := range machines {
		all = append(all, fmt.Sprintf("NodeName=%s NodeHostname=%s NodeAddr=%s Port=%d %s", m.Name, host, address, ports[1+i], m.size()))
		gres.WriteString(m.gres())
		require.NoError(c.t, os.MkdirAll(filepath.Join(c.dir, "spool", m.Name), 0o755))
	}
	if !has(lines, "PartitionName") {
		all = append(all, "PartitionName=main Nodes=ALL Default=YES MaxTime=INFINITE")
	}
	c.text = strings.Join(append(all, lines...), "\n") + "\n"
	c.write("gres.conf", gres.String())
	if has(lines, "TaskPlugin") { // less than was booked, so that the kernel kills before Starling's own check
		c.write("cgroup.conf", "CgroupPlugin=cgroup/v1\nConstrainRAMSpace=yes\nConstrainSwapSpace=yes\nAllowedRAMSpace=25\n")
	}
	require.NoError(c.t, os.Mkdir(filepath.Join(c.dir, "state"), 0o755))
	require.NoError(c.t, os.Chmod(c.dir, 0o755))
}

func has(lines []string, key string) bool {
	return slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, key+"=") })
}

// addressOf is where the daemons are reached. Slurm binds either all addresses or that of the
// host's name, so it can be kept to loopback only where the name stands for that.
func addressOf(host string) (address string, loopback bool) {
	ips, _ := net.LookupIP(host)
	ips = slices.DeleteFunc(ips, func(ip net.IP) bool { return ip.To4() == nil })
	if len(ips) > 0 && !slices.ContainsFunc(ips, func(ip net.IP) bool { return !ip.IsLoopback() || !ip.Equal(ips[0]) }) {
		return ips[0].String(), true
	}
	return "127.0.0.1", false
}

// size is the machine's part of slurm.conf.
func (m Machine) size() string {
	text := fmt.Sprintf("Sockets=1 CoresPerSocket=%d ThreadsPerCore=%d RealMemory=%d TmpDisk=102400", m.Cores, max(1, m.Threads), m.Memory<<10)
	switch {
	case m.GPUs == 0:
		return text
	case m.Model == "":
		return fmt.Sprintf("%s Gres=gpu:%d", text, m.GPUs)
	}
	return fmt.Sprintf("%s Gres=gpu:%s:%d", text, m.Model, m.GPUs)
}

// gres is the machine's part of gres.conf, where terminals stand in for the GPUs' devices.
func (m Machine) gres() string {
	if m.GPUs == 0 {
		return ""
	}
	line := fmt.Sprintf("NodeName=%s Name=gpu File=/dev/tty[0-%d]", m.Name, m.GPUs-1)
	if m.Model != "" {
		line += " Type=" + m.Model
	}
	return line + "\n"
}

func (c *Cluster) write(name, text string) {
	require.NoError(c.t, os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o644))
}

// FreePorts reserves TCP ports until the test ends. They lie below the ephemeral range, so that
// no connection takes one while its daemon is starting. Other clusters keep off a port as long
// as the abstract socket with its number is held.
func FreePorts(t T, count int) (ports []int) {
	const first, span, tries = 3400, 1500, 10_000
	for range tries {
		port := first + rand.IntN(span)
		lock, err := net.Listen("unix", fmt.Sprintf("@slurmtest-%d", port))
		if err != nil {
			continue
		}
		t.Cleanup(func() { lock.Close() })
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			continue
		}
		l.Close()
		if ports = append(ports, port); len(ports) == count {
			break
		}
	}
	require.Len(t, ports, count, "free ports")
	return ports
}

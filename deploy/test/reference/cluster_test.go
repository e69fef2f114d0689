package reference

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"starling/deploy/test/gluster"
	"starling/node/executor/slurm/slurmtest"
)

// A cluster is what the Slurm site has.
type cluster struct {
	machines []slurmtest.Machine
	settings []string
	// hasLogins says that jobs run under their users' logins, for a test of slurmtest.WithLogins.
	hasLogins bool
}

// oneMachine is a cluster that one job can fill.
func oneMachine() cluster {
	return cluster{
		machines: []slurmtest.Machine{{Name: "node1", Cores: 64, Memory: 64, GPUs: 2, Model: "a100"}},
		settings: []string{"PartitionName=astro Nodes=ALL Default=YES MaxTime=12:00:00"},
	}
}

// unequalMachines is a cluster in which --cores 9 and --gpus 1 choose a job's machine.
func unequalMachines() cluster {
	return cluster{
		machines: []slurmtest.Machine{{Name: "large", Cores: 64, Memory: 64}, {Name: "small", Cores: 8, Memory: 16, GPUs: 8}},
		settings: []string{"PartitionName=astro Nodes=ALL Default=YES MaxTime=12:00:00", "Prolog=/bin/true"},
	}
}

// startCluster gives a cluster with a shared directory a network file system, which only root can mount.
func (f *federation) startCluster(t *testing.T, c cluster, isShared bool) {
	if c.hasLogins {
		f.slurm = slurmtest.StartWithAccounts(t, c.machines, c.settings...)
		return
	}
	machines := slices.Clone(c.machines)
	if isShared && os.Getuid() == 0 {
		f.volume = gluster.Start(t, filepath.Join(f.dir, "volume"))
		f.clients = map[string]*gluster.Machine{
			"node": f.volume.AddMachine(gluster.NFSCaching), "executor": f.volume.AddMachine(gluster.NFSCaching), "observer": f.volume.AddMachine(0),
		}
		for i, m := range machines {
			f.clients[m.Name] = f.volume.AddMachine(gluster.NFSCaching)
			machines[i].Wrapper = f.clients[m.Name].Command()
		}
	}
	f.slurm = slurmtest.StartMachines(t, machines, c.settings...)
}

func (f *federation) isOnVolume(s *site) bool { return f.volume != nil && s.backend == "slurm" }

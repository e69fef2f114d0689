package config

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"starling/federation/outbound"
)

// slurm reports what the executor on a Slurm cluster lacks.
func (k checker) slurm(c *Config) {
	s := c.Executor.Slurm
	if slices.Contains(c.Executors, "slurm") {
		k.want(s.Directory != "" || c.Shared.Directory != "", "executor.slurm.directory", "is needed by the executor slurm: a directory that the cluster's machines have at the same path")
	}
	k.want(s.Directory == "" || filepath.IsAbs(s.Directory), "executor.slurm.directory", "must be an absolute path, the same on all machines")
	k.want(s.Program == "" || filepath.IsAbs(s.Program), "executor.slurm.program", "must be an absolute path, the same on all machines")
	if _, i, err := outbound.ParseRanges(s.Networks); err != nil {
		k.want(false, "executor.slurm.networks", "entry %d, %s", i+1, err)
	}
	k.want(len(s.ImageDirectories) == 0 || s.Containers == "apptainer" || s.Containers == "singularity", "executor.slurm.imageDirectories", "needs executor.slurm.containers: apptainer or singularity")
	k.shown(c, "executor.slurm.imageDirectories", s.ImageDirectories)
	k.shown(c, "executor.process.visible", c.Executor.Process.Visible)
	k.python(c)
	k.userDirectory(c)
	address, err := netip.ParseAddr(c.Executor.Process.Address)
	k.want(c.Executor.Process.Address == "" || err == nil && !address.IsUnspecified() && address.Zone() == "", "executor.process.address", "must be an IP address of this machine, as 127.0.0.1 is")
	k.want(!s.Jupyter || len(s.Networks) > 0, "executor.slurm.jupyter", "needs executor.slurm.networks: without, nobody reaches notebooks")
	k.want(strings.Contains(s.GPUs, "{gpus}"), "executor.slurm.gpus", "must have {gpus} where sbatch wants their number")
}

// shown reports directories for all users' programs that would show them the files of sessions, or the node's keys.
func (k checker) shown(c *Config, key string, directories []string) {
	for _, dir := range directories {
		k.want(filepath.IsAbs(dir) && filepath.Clean(dir) == dir, key, "%q must be an absolute path, without . or .. or a slash at its end", dir)
		for _, private := range []string{c.Data, c.Executor.Slurm.Directory} {
			whole, err := filepath.Abs(private)
			apart := private == "" || err != nil || dir != "/" && !strings.HasPrefix(whole+"/", dir+"/") && !strings.HasPrefix(dir, whole+"/")
			k.want(apart, key, "%s would show users what lies in %s; list only the directories with software", dir, private)
		}
	}
}

// queues reports rules that lead to partitions of which the executor doesn't know: their machines
// aren't in what the site offers.
func (k checker) queues(c *Config) {
	if !slices.Contains(c.Executors, "slurm") {
		return
	}
	known := strings.Split(c.Executor.Slurm.Partition, ",")
	for i, rule := range c.Policy.Rules {
		for name := range strings.SplitSeq(rule.Queue.Partition, ",") {
			k.want(name == "" || slices.Contains(known, name), fmt.Sprintf("policy.rules[%d].queue.partition", i),
				"%q is not in executor.slurm.partition, %q, which must list all partitions that rules name", name, c.Executor.Slurm.Partition)
		}
	}
}

package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/config"
	"starling/node/executor/batch"
	"starling/node/executor/container/rootless"
	"starling/node/executor/process"
	"starling/node/executor/slurm"
)

// onSlurm is a Slurm cluster.
var onSlurm = batchSystem{
	open:      openSlurm,
	directory: func(c config.Config) string { return c.Executor.Slurm.Directory },
	shares:    true,
	useShared: func(c *config.Config, area string) bool {
		if area == "" || c.Executor.Process.Bubblewrap == "never" {
			return false
		}
		c.Executor.Process.Bubblewrap = "always" // a machine without it would show a program all users' files
		c.Executor.Slurm.Directory = cmp.Or(c.Executor.Slurm.Directory, area)
		return true
	},
}

// queuesOf are those that the rules of the site's policy name.
func queuesOf(c config.Config) (all []despatch.Queue) {
	for _, rule := range c.Policy.Rules {
		if queue := rule.Queue.Despatched(); queue != (despatch.Queue{}) && !slices.Contains(all, queue) {
			all = append(all, queue)
		}
	}
	return all
}

// openSlurm makes what runs jobs there.
func openSlurm(c config.Config, area string, log *slog.Logger) (batch.Options, despatch.Registration, error) {
	s := c.Executor.Slurm
	if s.Directory == "" {
		return batch.Options{}, despatch.Registration{}, errors.New("the executor slurm needs shared.directory and a sandbox, or executor.slurm.directory: a directory that the cluster's machines have at the same path")
	}
	if area != "" {
		if err := os.MkdirAll(area, 0o700); err != nil {
			return batch.Options{}, despatch.Registration{}, err
		}
	}
	// Its parent may be a file system that isn't mounted.
	if err := os.Mkdir(s.Directory, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return batch.Options{}, despatch.Registration{}, fmt.Errorf("executor.slurm.directory: %w; is the file system mounted that the cluster's machines share?", err)
	}
	program, err := s.Program, error(nil)
	if program == "" {
		if program, err = slurm.Install(s.Directory); err != nil {
			return batch.Options{}, despatch.Registration{}, err
		}
	}
	free, err := config.FreeSpace(cmp.Or(area, s.Directory))
	if err != nil {
		return batch.Options{}, despatch.Registration{}, err
	}
	programs := processOptions(c, log)
	kinds := []string{ivoa.KindProcess, ivoa.KindTask, ivoa.KindSimpleData, despatch.KindDataToken, despatch.KindChecksums}
	if s.Containers != "" {
		programs.Containers, programs.ImageDirectories = rootless.Runtime(s.Containers), s.ImageDirectories
		kinds = append(kinds, programs.Containers.Kinds()...)
	}
	if c.Executor.Process.Network {
		programs.Networks = s.Networks
	}
	system, err := slurm.New(slurm.Options{
		Program: program, Root: cmp.Or(area, s.Directory), Storage: max(1, int64(free/10*9/uint64(config.GiB))), Config: s.Config,
		Partition: s.Partition, Account: s.Account, QOS: s.QOS, Reservation: s.Reservation, GPUs: s.GPUs, Arguments: s.Arguments, Dedicated: s.Dedicated,
		Queues: queuesOf(c), Threads: s.Threads, CallsPerMinute: s.CallsPerMinute, Process: programs, Logger: log,
	})
	if err != nil {
		return batch.Options{}, despatch.Registration{}, fmt.Errorf("executor.slurm: %w", err)
	}
	registration := despatch.Registration{
		Kinds:        kinds,
		Schemes:      []string{"http", "https", despatch.SchemeSent},
		Checkpoints:  true,
		MountsByName: s.Containers != "",

		ImageDirectories: s.ImageDirectories,
	}
	if len(programs.Networks) > 0 {
		registerPorts(&registration, programs.Networks, s.Jupyter, c)
	}
	programs.Shim = []string{"/proc/self/exe", "shim"}
	noPython := errors.New("that is turned off for its cluster (executor.slurm.python)")
	if s.Python {
		programs.Python.Abilities, noPython = process.NewTrial(programs).Python(context.Background(), programs)
	}
	programs.Python.Register(&registration, noPython)
	if s.Workflows {
		registration.Engines = findEngines(c, process.NewTrial(programs), c.Executor.Process.Bubblewrap != "never")
	}
	if len(programs.Gang.Networks) > 0 { // the survey counts the machines
		registerGangs(&registration, &despatch.Fabric{}, len(programs.Images) > 0 && s.Containers == "")
	}
	return batch.Options{System: system, Home: true, Retention: s.OutputRetention, Python: programs.Python}, registration, nil
}

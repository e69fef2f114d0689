package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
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
	if area != "" {
		if err := os.MkdirAll(area, 0o700); err != nil {
			return batch.Options{}, despatch.Registration{}, err
		}
	}
	o := slurm.Options{Root: cmp.Or(area, s.Directory), Program: s.Program}
	prepare := prepareSharedAccount
	if s.UserDirectory != "" {
		prepare, c.Executor.Process.Bubblewrap = prepareLogins, "always"
	}
	if err := prepare(&o, c); err != nil {
		return batch.Options{}, despatch.Registration{}, err
	}
	free, err := config.FreeSpace(o.Root)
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
		Program: o.Program, Root: o.Root, AsUser: o.AsUser, Storage: max(1, int64(free/10*9/uint64(config.GiB))), Config: s.Config,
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
	if o.AsUser != nil {
		registration.Kinds = append(registration.Kinds, despatch.KindLogin)
		registration.InPlace, registration.Live = o.AsUser.Readable, o.AsUser.Writable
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

// prepareSharedAccount makes the directories that the cluster's machines share, and puts the program there.
func prepareSharedAccount(o *slurm.Options, c config.Config) (err error) {
	dir := c.Executor.Slurm.Directory
	if dir == "" {
		return errors.New("the executor slurm needs shared.directory and a sandbox, or executor.slurm.directory: a directory that the cluster's machines have at the same path")
	}
	// Its parent may be a file system that isn't mounted.
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("executor.slurm.directory: %w; is the file system mounted that the cluster's machines share?", err)
	}
	if o.Program == "" {
		o.Program, err = slurm.Install(dir)
	}
	return err
}

// prepareLogins has jobs run as their users. The executor's own directory needn't be on the cluster's machines then.
func prepareLogins(o *slurm.Options, c config.Config) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	helper := filepath.Join(filepath.Dir(self), "..", "libexec", "starling-as-user")
	o.AsUser = &slurm.AsUser{
		Directory: c.Executor.Slurm.UserDirectory, Launcher: slurm.Sudo(helper),
		Readable: config.Directories(c.AsUserStores()), Writable: config.Directories(config.Writable(c.AsUserStores())),
	}
	o.Root = cmp.Or(o.Root, filepath.Join(c.Data, "slurm"))
	if err := os.Mkdir(o.Root, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("executor.slurm.directory: %w", err)
	}
	return nil
}

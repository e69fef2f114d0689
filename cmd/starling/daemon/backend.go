package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/config"
	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/process"
	"starling/node/executor/simulator"
	"starling/node/executor/work"
	"starling/node/notebook"
)

// A Backend runs the work of an executor, built into a node or in a process of its
// own.
type Backend struct {
	Works executor.Backend
	// Registration says what it can run, and how much; its name is left to whoever
	// registers it.
	Registration despatch.Registration
	stops        stack
}

// Backends are the names of all there are.
func Backends() []string {
	return slices.Concat([]string{"process", "docker"}, slices.Sorted(maps.Keys(batchSystems())), []string{"simulator"})
}

// NewBackend makes one of Backends. The caller closes it.
// The client is its way to the node, from which it fetches what users have sent.
func NewBackend(name string, c config.Config, client *despatch.Client, log *slog.Logger) (_ *Backend, err error) {
	b := &Backend{}
	area, err := sharedArea(name, c)
	if err != nil {
		return nil, err
	}
	switch name {
	case "simulator":
		b.Works, b.Registration = simulator.New(), despatch.Registration{Kinds: simulated(), Simulated: true, Capacity: despatch.Capacity(c.Capacity)}
	case "process":
		b.Works, b.Registration, err = newProcess(c, area, client, log, &b.stops)
	case "docker":
		b.Works, b.Registration, err = newDocker(c, area, client, log, &b.stops)
	default:
		if system, is := batchSystems()[name]; is {
			b.Works, b.Registration, err = newBatch(name, system, c, area, client, log, &b.stops)
			break
		}
		err = fmt.Errorf("%q is not a backend; choose %s", name, strings.Join(Backends(), ", "))
	}
	if err == nil {
		err = registerShared(&b.Registration, name, c, log)
	}
	if err != nil {
		return nil, errors.Join(err, b.Close())
	}
	registerStaging(&b.Registration, name, c, log)
	registerNodesDisk(&b.Registration, name, c)
	return b, nil
}

// registerNodesDisk adds what a built-in executor can do without a shared directory, since its files are the node's.
func registerNodesDisk(r *despatch.Registration, backend string, c config.Config) {
	if c.Shared.Separate() {
		return
	}
	if r.Shared == nil && (!Elsewhere(backend) || batchSystems()[backend].shares) {
		r.Kinds = append(r.Kinds, despatch.KindKeptStorage)
	}
	if !r.Simulated && !Elsewhere(backend) && !r.OtherPaths {
		r.Kinds = append(r.Kinds, despatch.KindLive)
	}
}

// Close ends what the backend began, but for the work that can go on without it.
func (b *Backend) Close() error { return b.stops.unwind() }

// newProcess makes the backend that runs programs of this machine.
func newProcess(c config.Config, area string, client *despatch.Client, log *slog.Logger, stops *stack) (executor.Backend, despatch.Registration, error) {
	root, err := filepath.Abs(filepath.Join(c.Data, workDir))
	if err != nil {
		return nil, despatch.Registration{}, err
	}
	o := processOptions(c, log)
	o.Root, o.Shim, o.Stager = root, []string{"/proc/self/exe", "shim"}, newStager(c, client, stops)
	o.GPUs, o.LowerPriority, o.Attempts = gpus(c, log), true, area
	o.Host = portsHost(c)
	backend, err := process.New(o)
	if err != nil {
		return nil, despatch.Registration{}, err
	}
	stops.push(func() error { backend.Close(); return nil })
	capacity := despatch.Capacity(c.Capacity)
	if known := backend.GPUs.Size(); known > 0 {
		capacity.GPUs = known
	}
	registration := despatch.Registration{
		Kinds:       []string{ivoa.KindProcess, ivoa.KindTask, ivoa.KindSimpleData, despatch.KindDataToken, despatch.KindChecksums},
		Images:      backend.Images,
		Schemes:     []string{"http", "https", despatch.SchemeSent},
		Capacity:    capacity,
		OtherPaths:  !backend.SamePaths(),
		Checkpoints: true,
		Shells:      true,
		Attributes:  backend.GPUs.Attributes(),
		Shared:      sharing(backend.Attempts),
		Engines:     findEngines(c, backend.Trial(), backend.SamePaths()),
	}
	backend.Area.Python.Register(&registration, backend.NoPython)
	if capacity.GPUs > 0 {
		registration.Trouble = backend.CheckGPUs(context.Background())
	}
	if o.Host != "" {
		registerPorts(&registration, []string{o.Host}, notebook.Site{Path: c.Notebooks.Path}.Installed(), c)
	}
	fabric, err := backend.Fabric()
	if err != nil {
		return nil, registration, fmt.Errorf("executor.machines.networks: %w", err)
	}
	registerGangs(&registration, fabric, len(backend.Images) > 0)
	return backend, registration, nil
}

// processOptions say how programs run, wherever they do.
func processOptions(c config.Config, log *slog.Logger) process.Options {
	p := c.Executor.Process
	sandbox := map[string]process.Sandbox{"auto": process.SandboxAuto, "always": process.SandboxRequired, "never": process.SandboxOff}[p.Bubblewrap]
	if c.Dev && sandbox == process.SandboxAuto {
		sandbox = process.SandboxTry
	}
	return process.Options{
		Sandbox: sandbox, Images: p.Images, Grace: c.Sessions.Grace, UnshareNetwork: !p.Network, Retention: p.OutputRetention, Logger: log,
		Hidden: []string{c.Shared.Directory}, Visible: p.Visible, Environment: p.Environment, FUSE: p.FUSE,
		Python: work.Python{Index: c.Executor.Python.Index, Channels: c.Executor.Python.Channels, Space: int64(c.Executor.Python.Space)},
		Gang:   process.GangOptions{Networks: c.Executor.Machines.Networks, Open: !c.Executor.Machines.Private},
	}
}

// newStager makes what fetches data, for any backend.
func newStager(c config.Config, client *despatch.Client, stops *stack) *transfer.Stager {
	stager := transfer.New(transfer.Options{
		Allow: c.Outbound.Ranges(), AllowPrivate: c.Executor.Staging.AllowPrivate, Overall: c.Executor.Staging.Timeout, MaxBytes: int64(c.Executor.Staging.MaxBytes),
		AllowKey: c.Outbound.Key(), Proxy: c.Outbound.Route(), Node: client.Fetch, Directories: directories(c),
	})
	stops.push(func() error { stager.Close(); return nil })
	return stager
}

// simulated lists all kinds there are: the simulator takes those that no other
// executor takes.
func simulated() []string {
	return []string{
		ivoa.KindDockerContainer, ivoa.KindSingularityContainer, ivoa.KindJupyterNotebook, ivoa.KindProcess, ivoa.KindSequence, ivoa.KindTask,
		ivoa.KindSimpleData, ivoa.KindS3Data, ivoa.KindRucioData, ivoa.KindIvoaData, ivoa.KindSkaoData, despatch.KindChecksums, despatch.KindPorts,
	}
}

package daemon

import (
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"time"

	"starling/api/despatch"
	"starling/node/config"
	"starling/node/data/shared"
	"starling/node/executor"
	"starling/node/executor/batch"
)

// batchSystems are those whose jobs sessions can be, by the names of their backends.
func batchSystems() map[string]batchSystem {
	return map[string]batchSystem{"kubernetes": onKubernetes, "skaha": onSkaha, "slurm": onSlurm}
}

// batchSystem is how a node comes to a batch system.
type batchSystem struct {
	// open makes it by the configuration, and says what is its own: in the options the System,
	// in the registration what it can run. Nothing is asked of the system yet.
	open func(c config.Config, area string, log *slog.Logger) (batch.Options, despatch.Registration, error)
	// directory is where the configuration has its jobs' files; "", or nil: in the data directory.
	directory func(c config.Config) string
	// shares says that jobs work in that directory itself, so that a session's storage can be
	// kept there.
	shares bool
	// useShared adapts the configuration to a work area in the site's shared directory, and reports whether it is used.
	// nil: it never is.
	useShared func(c *config.Config, area string) bool
}

// Elsewhere reports whether a backend has its work done on other machines than the node's and
// the executor's: it is for their system to say what those have.
func Elsewhere(backend string) bool {
	_, is := batchSystems()[backend]
	return is
}

// jobsDir is where a batch system's jobs have their files.
func (s batchSystem) jobsDir(name string, c config.Config) (string, error) {
	dir := ""
	if s.directory != nil {
		dir = s.directory(c)
	}
	return filepath.Abs(cmp.Or(dir, filepath.Join(c.Data, name)))
}

// hasOwnDirectory reports whether jobs work in a directory that the configuration names for them.
func (s batchSystem) hasOwnDirectory(c config.Config) bool {
	return s.directory != nil && s.directory(c) != ""
}

// batchMonitors watch those directories of the built-in executors for the node. areas has their paths.
func batchMonitors(c config.Config, areas map[string]string) map[string]*shared.Monitor {
	monitors := map[string]*shared.Monitor{}
	for _, name := range c.Executors {
		if batchSystems()[name].hasOwnDirectory(c) {
			monitor := executor.MonitorInstance(areas[name], "")
			monitor.Site = c.Name
			monitors[areas[name]] = monitor
		}
	}
	return monitors
}

// firstAnswer is how long a batch system may take to say what it has before its executor begins
// without that.
const firstAnswer = 3 * time.Second

// newBatch makes the backend of a batch system.
func newBatch(name string, system batchSystem, c config.Config, area string, client *despatch.Client, log *slog.Logger, stops *stack) (executor.Backend, despatch.Registration, error) {
	watchRoot := system.hasOwnDirectory(c) // before useShared supplies one
	if system.useShared == nil || !system.useShared(&c, area) {
		area = ""
	}
	o, registration, err := system.open(c, area, log)
	if err != nil {
		return nil, registration, err
	}
	if o.Root, err = system.jobsDir(name, c); err != nil {
		return nil, registration, err
	}
	o.WatchRoot = watchRoot
	o.Attempts, registration.Shared, registration.Elsewhere = area, sharing(area), true
	_, registration.Shells = o.System.(batch.ShellRunner)
	if _, registration.ConfirmsWalltime = o.System.(batch.Extender); !registration.ConfirmsWalltime {
		registration.Protocol = despatch.ProtocolLonger - 1 // users are told to ask for more time before
	}
	o.Stager, o.Grace, o.Limit, o.Logger = newStager(c, client, stops), c.Sessions.Grace, despatch.Capacity(c.Capacity), log
	backend, err := batch.New(o)
	if err != nil {
		return nil, registration, err
	}
	stops.push(func() error { backend.Close(); return nil })
	ctx, cancel := context.WithTimeout(context.Background(), firstAnswer)
	defer cancel()
	if err := backend.Register(ctx, &registration); err != nil {
		log.Warn("the batch system doesn't say what it has; no work is taken until it does", "backend", name, "error", err)
	}
	return backend, registration, nil
}

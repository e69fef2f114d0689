package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"sync"
	"time"

	"starling/api"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/tracing"
	"starling/node/config"
	"starling/node/executor"
	"starling/node/executor/process"
	"starling/node/notebook"
	"starling/node/workflow"
)

// headStart is how long the node's first listening waits for its executors. It
// ends, so that a node that can't take them up answers and says why.
const headStart = 5 * time.Second

// startExecutors starts the built-in executors, and waits until they have
// registered. They speak the despatch protocol as any other executor does,
// straight to the handlers.
func startExecutors(ctx context.Context, o Options, engines *workflow.Site, server *api.Server, tracer *tracing.Tracer, stops *stack) error {
	c, log := o.Config, o.Log
	client := &despatch.Client{
		Base: "http://" + c.HTTP,
		HTTP: &http.Client{Transport: server.Local(identity.Caller{User: c.Name, Roles: []identity.Role{identity.RoleBuiltIn}})},
	}
	ctx, cancel := context.WithTimeout(ctx, headStart)
	defer cancel()
	for _, name := range c.Executors {
		its, system := c, batchSystems()[name]
		if Elsewhere(name) {
			its.Capacity = config.Capacity{} // that of this machine is no limit
		}
		backend, err := o.NewBackend(name, its, client, log)
		if err != nil {
			return fmt.Errorf("make executor %s: %w", name, err)
		}
		stops.push(backend.Close)
		registration := backend.Registration
		registration.Name = name
		if registration.Shared == nil && (!Elsewhere(name) || system.shares) { // what it keeps the node can serve, since it lies where it can read it
			registration.Kinds = append(registration.Kinds, despatch.KindKeptStorage)
		}
		if name != "simulator" && !Elsewhere(name) && !registration.OtherPaths {
			registration.Kinds = append(registration.Kinds, despatch.KindLive)
		}
		if name == "process" && engines.Any() {
			registration.Kinds = append(registration.Kinds, ivoa.KindWorkflow)
		}
		if name == "process" && c.Executor.Process.Network { // else nobody reaches their ports
			registration.Kinds, registration.Origins = append(registration.Kinds, despatch.KindPorts), []string{process.Host}
			if (notebook.Site{Path: c.Notebooks.Path}).Installed() {
				registration.Kinds = append(registration.Kinds, ivoa.KindJupyterNotebook)
			}
		}
		e, err := executor.New(executor.Options{
			Client: client, Registration: registration, Backend: backend.Works,
			Spool: filepath.Join(c.Data, SpoolDir, name), Logger: log, Tracer: tracer,
		})
		if err != nil {
			return err
		}
		run(e, name, log, stops)
		select {
		case <-e.Registered():
		case <-ctx.Done():
			log.Warn("the node begins before a built-in executor has registered", "executor", name)
		}
	}
	return nil
}

// run runs an executor until it is stopped.
func run(e *executor.Executor, name string, log *slog.Logger, stops *stack) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := e.Run(ctx); err != nil {
			log.Error("a built-in executor has ended", "executor", name, "error", err)
		}
	})
	stops.push(func() error {
		cancel()
		running.Wait()
		return nil
	})
}

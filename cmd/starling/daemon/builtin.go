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
	"starling/federation/identity"
	"starling/federation/tracing"
	"starling/node/config"
	"starling/node/executor"
)

// headStart is how long the node's first listening waits for its executors. It
// ends, so that a node that can't take them up answers and says why.
const headStart = 5 * time.Second

// startExecutors starts the built-in executors, and waits until they have
// registered. They speak the despatch protocol as any other executor does,
// straight to the handlers.
func startExecutors(ctx context.Context, o Options, server *api.Server, tracer *tracing.Tracer, stops *stack) error {
	c, log := o.Config, o.Log
	client := &despatch.Client{
		Base: "http://" + c.HTTP,
		HTTP: &http.Client{Transport: server.Local(identity.Caller{User: c.Name, Roles: []identity.Role{identity.RoleBuiltIn}})},
	}
	left := headStart
	for _, name := range c.Executors {
		its := c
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
		e, err := executor.New(executor.Options{
			Client: client, Registration: registration, Backend: backend.Works,
			Spool: filepath.Join(c.Data, SpoolDir, name), Logger: log, Tracer: tracer,
		})
		if err != nil {
			return err
		}
		run(e, name, log, stops)
		began := time.Now()
		waiting, cancel := context.WithTimeout(ctx, left)
		select {
		case <-e.Registered():
		case <-waiting.Done():
			log.Warn("the node begins before a built-in executor has registered", "executor", name)
		}
		cancel()
		left -= time.Since(began)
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

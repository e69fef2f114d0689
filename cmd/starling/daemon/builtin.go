package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"sync"
	"time"

	"starling/api"
	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/federation/tracing"
	"starling/node/config"
	"starling/node/data/shared"
	"starling/node/executor"
)

// headStart is how long the node's first listening waits for its executors. It
// ends, so that a node that can't take them up answers and says why.
const headStart = 5 * time.Second

// onceSharedIsUsable starts the built-in executors now, or in the background after an outage of the shared directory.
func onceSharedIsUsable(ctx context.Context, o Options, monitor *shared.Monitor, stops *stack, start func(context.Context, *stack) error) error {
	if monitor.Check() == nil {
		return start(ctx, stops)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var started stack
	var starting sync.WaitGroup
	starting.Go(func() {
		for monitor.Await(ctx) {
			err := start(ctx, &started)
			if err == nil {
				return
			}
			o.Log.Error("the built-in executors can't start; the node keeps trying", "error", errors.Join(err, started.unwind()))
			if !backoff.Sleep(ctx, shared.RecoveryTime/2) {
				return
			}
		}
	})
	stops.push(func() error {
		cancel()
		starting.Wait()
		return started.unwind()
	})
	return nil
}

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
			Spool: filepath.Join(c.Data, SpoolDir, name), Logger: log, Tracer: tracer, ReadMarker: o.Disk.ReadMarker,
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

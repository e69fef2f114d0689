package docker

import (
	"context"
	"fmt"
	"time"

	"github.com/moby/moby/client"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/work"
)

// Backend runs containers. It is an executor.Backend; what it shares with others
// of its kind is its Area's.
type Backend struct {
	Options
	*work.Area
	engine  *engine
	network *network
	owner   string        // user and group of the containers; "": the image's
	stuck   time.Duration // as the constant; tests are less patient
	pauses  pauses
}

// New finds the engine, sees to it that it can do what is needed, and begins to
// remove what is left of earlier lives. Close ends that. Where the engine
// doesn't answer, or can't keep containers within their limits, the error says so.
func New(ctx context.Context, o Options) (*Backend, error) {
	o = o.withDefaults()
	if _, err := readLogins(o.Credentials); err != nil {
		return nil, fmt.Errorf("read the registry credentials: %w", err)
	}
	engine, err := connect(ctx, o.Host)
	if err != nil {
		return nil, err
	}
	b := &Backend{Options: o, engine: engine, owner: engine.owner(), stuck: stuck, pauses: pullPauses}
	for _, warning := range engine.warnings() {
		o.Logger.Warn(warning)
	}
	if o.GPUs.Size() > 0 && !engine.givesGPUs() {
		o.Logger.Warn("containers get none of this machine's GPUs: install nvidia-container-toolkit, and restart the Docker engine")
		b.GPUs = nil
	}
	ready := make(chan struct{})
	defer close(ready) // the first tidying waits until there is an area
	b.Area, err = work.Open(work.Options{
		Root: o.Root, Shared: o.Attempts, Stager: o.Stager, Unbooked: o.Unbooked, Retention: o.Retention, Logger: o.Logger,
		Tidy: func(ctx context.Context) {
			select {
			case <-ready:
				b.tidy(ctx)
				b.tidyImages(ctx)
			case <-ctx.Done():
			}
		},
	})
	if err != nil {
		engine.Close()
		return nil, err
	}
	b.Root = b.Area.Root
	if b.network, err = b.openNetwork(ctx); err != nil {
		b.Close()
		return nil, fmt.Errorf("create the containers' network: %w", err)
	}
	return b, nil
}

// Origins are the networks in which containers have their addresses: all that
// connectors may lead to.
func (b *Backend) Origins() []string {
	if b.NoConnectors {
		return nil
	}
	return b.network.subnets
}

// Close lets go of everything; containers that run go on. Call it when the
// executor's Run has returned.
func (b *Backend) Close() {
	b.Area.Close()
	b.closeNetwork()
	b.engine.Close()
}

// Run implements executor.Backend.
func (b *Backend) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	attempt, err := b.Attempt(d, report)
	if err != nil {
		return executor.Failure(executor.CodeInternal, err.Error(), true), nil
	}
	j := &job{Backend: b, Attempt: attempt, log: b.Logger.With("session", d.Session.UUID, "ref", d.HistoryRef)}
	attempt.AfterPrograms = b.GPUs.Release
	return attempt.Perform(ctx, j.run)
}

// Probe implements executor.Prober. It starts no container, since no image is sure to be there.
func (b *Backend) Probe(ctx context.Context) (complete bool, err error) {
	if _, err := b.engine.Ping(ctx, client.PingOptions{}); err != nil {
		return false, err
	}
	return b.Area.Probe(ctx)
}

package daemon

import (
	"context"
	"log/slog"
	"path/filepath"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/config"
	"starling/node/executor"
	"starling/node/executor/docker"
	"starling/node/executor/slurm"
)

// newDocker makes the backend that runs containers of this machine's Docker
// engine.
func newDocker(c config.Config, area string, client *despatch.Client, log *slog.Logger, stops *stack) (executor.Backend, despatch.Registration, error) {
	root, err := filepath.Abs(filepath.Join(c.Data, containersDir))
	if err != nil {
		return nil, despatch.Registration{}, err
	}
	d := c.Executor.Docker
	backend, err := docker.New(context.Background(), docker.Options{
		Root: root, Attempts: area, Stager: newStager(c, client, stops), Host: d.Host, Grace: c.Sessions.Grace, NoPull: !d.Pull, Registries: d.Registries, Credentials: d.Credentials, GPUs: gpus(c, log),
		Network: docker.Network(d.Network), NoConnectors: !d.Connectors, Processes: int64(d.Processes), Retention: d.OutputRetention, ImageRetention: d.ImageRetention, Logger: log,
		Agent: func() (string, error) { return slurm.Install(root) },
	})
	if err != nil {
		return nil, despatch.Registration{}, err
	}
	stops.push(func() error { backend.Close(); return nil })
	capacity := despatch.Capacity(c.Capacity)
	capacity.GPUs = backend.GPUs.Size() // containers get those that are known
	return backend, despatch.Registration{
		Kinds:    []string{ivoa.KindDockerContainer, ivoa.KindTask, ivoa.KindSimpleData, despatch.KindDataToken, despatch.KindChecksums},
		Schemes:  []string{"http", "https", despatch.SchemeSent},
		Origins:  backend.Origins(),
		Capacity: capacity, Attributes: backend.GPUs.Attributes(),
		Checkpoints: true,
		Shells:      true,
		Shared:      sharing(area),
	}, nil
}

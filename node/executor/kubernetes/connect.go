package kubernetes

import (
	"context"
	"errors"

	"starling/node/executor/batch"
	"starling/node/executor/container"
)

// Connectors implements batch.Connecter: the node leads users to the pod's own address.
func (s *System) Connectors(ctx context.Context, order *batch.Job) (batch.Reach, error) {
	e, err := container.Parse(order.Run.Executable)
	if err != nil || len(e.Network.Ports) == 0 {
		return batch.Reach{}, err
	}
	if !s.Reachable {
		return batch.Reach{Notes: []string{"the container's ports can't be reached: this site has no connectors to its cluster"}}, nil
	}
	pod, err := s.podOf(ctx, order.Name)
	if err == nil && (pod == nil || pod.Status.Address == "") {
		err = errors.New("the pod has no address yet")
	}
	if err != nil {
		return batch.Reach{}, err
	}
	ways, notes := e.Connectors(pod.Status.Address)
	return batch.Reach{Ways: ways, Notes: notes}, nil
}

package api

import (
	"fmt"
	"strings"

	"starling/api/wire"
	"starling/federation/identity"
	"starling/node"
)

// healthAnswer says whether a node is well: its worst finding, and what its operator can do.
func healthAnswer(name identity.NodeName, r readiness, a wire.Availability) string {
	subject := "Node " + string(name)
	switch {
	case !r.Ready:
		return fmt.Sprintf("%s accepts no jobs: %s. See the node's log.", subject, strings.Join(r.Reasons, "; "))
	case a.Executors == 0:
		return subject + " needs attention: " + node.NoExecutor + ". Start an executor."
	case a.Sick:
		return subject + " can't run jobs: all its executors are sick. `starling executors` shows their errors."
	case r.Drained:
		return subject + " is drained for maintenance, and starts no new jobs. `starling resume` ends the maintenance."
	case len(r.Messages) > 0:
		return fmt.Sprintf("%s needs attention: %s.", subject, strings.TrimSuffix(r.Messages[0], "."))
	}
	return subject + " is healthy and accepts jobs."
}

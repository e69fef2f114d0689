package record

import (
	"context"
	"strings"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/problem"
)

// Finalised is the answer to Finalise.
type Finalised struct {
	Version   int  `json:"version"`             // of the log's commands
	Duplicate bool `json:"duplicate,omitempty"` // there was nothing to finalise
}

// Finalise lets the federation use the newest commands. No node can go back to an older program after that.
func (svc *Service) Finalise(ctx context.Context, caller identity.Caller) (Finalised, error) {
	did, err := svc.mayFinalise(caller)
	if err != nil {
		return Finalised{}, err
	}
	upgrade := svc.Record.Status().Upgrade
	if upgrade == nil {
		return Finalised{Version: accounting.Version, Duplicate: true}, nil
	}
	if len(upgrade.OlderNodes) > 0 {
		return Finalised{}, problem.New(problem.CodeConflict, "not all nodes are upgraded: upgrade %s first, or remove what is lost for good (starling nodes remove)",
			strings.Join(upgrade.OlderNodes, ", "))
	}
	order := accounting.FinaliseUpgrade{Node: accounting.NodeName(svc.Name), Time: accounting.Instant(svc.Now()), Version: accounting.Version}
	return Finalised{Version: accounting.Version}, svc.record(ctx, did, order, "starling nodes shows whether it is done")
}

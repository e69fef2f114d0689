package record

import (
	"context"
	"strings"

	"starling/accounting"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/problem"
)

// Finalise lets the federation use the newest commands. No node can go back to an older program after that.
func (svc *Service) Finalise(ctx context.Context, caller identity.Caller) (wire.Finalised, error) {
	did, err := svc.mayOperate(caller, audit.ActionFinalise, "upgrade:federation")
	if err != nil {
		return wire.Finalised{}, err
	}
	upgrade := svc.Record.Status().Upgrade
	if upgrade == nil {
		return wire.Finalised{Version: accounting.Version, Duplicate: true}, nil
	}
	if len(upgrade.OlderNodes) > 0 {
		return wire.Finalised{}, problem.New(problem.CodeConflict, "not all nodes are upgraded: upgrade %s first, or remove what is lost for good (starling nodes remove)",
			strings.Join(upgrade.OlderNodes, ", "))
	}
	order := accounting.FinaliseUpgrade{Node: accounting.NodeName(svc.Name), Time: accounting.Instant(svc.Now()), Version: accounting.Version}
	return wire.Finalised{Version: accounting.Version}, svc.record(ctx, did, order, "starling nodes shows whether it is done")
}

package record

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/node/audit"
	"starling/node/problem"
)

// Elsewhere says that an order is for other sites to judge. The API passes it on, until one of them takes the caller.
type Elsewhere struct {
	Sites []accounting.NodeName
	// Order is the client's, with the defaults of this site filled in.
	Order accounting.Command
}

func (e *Elsewhere) Error() string {
	return fmt.Sprintf("only %s may give this order", accounting.JoinNames(e.Sites))
}

// routeTimeout bounds the wait for what other sites have just recorded. After it the node's own copy decides, and the
// log has the last word.
const routeTimeout = 2 * time.Second

// refresh lets the node's copy catch up with the log, if there is a leader to ask.
func (svc *Service) refresh(ctx context.Context) {
	if svc.Record.SharedVersion() == 0 || svc.Record.Status().Leader == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, routeTimeout)
	defer cancel()
	_ = svc.Strong(ctx)
}

// route returns an *Elsewhere unless this site may give an order.
func (svc *Service) route(ctx context.Context, order accounting.Command) error {
	svc.refresh(ctx)
	origin := svc.AsSender()
	var judges []accounting.NodeName
	if err := svc.onRecord(ctx, func(view accounting.View) (err error) {
		judges, err = ledger.Judges(view, origin, order)
		return err
	}); err != nil || len(judges) == 0 || slices.Contains(judges, accounting.NodeName(svc.Name)) {
		return err
	}
	return &Elsewhere{Sites: judges, Order: order}
}

// requireSecondSite is nil unless an order takes two sites, and this is the first. It then records this site's approval.
func (svc *Service) requireSecondSite(ctx context.Context, did audit.Event, order accounting.Command) error {
	var first *ledger.Unapproved
	if !errors.As(svc.MaySend(ctx, order), &first) { // the log judges all else
		return nil
	}
	did.Action = audit.ActionApprove
	approval := accounting.Approve{Motion: first.Motion, Node: accounting.NodeName(svc.Name), By: accounting.OwnerID(did.Caller.User), Time: accounting.Instant(svc.Now())}
	if err := svc.record(ctx, did, approval, "it takes a second site, too: see starling approvals"); err != nil {
		return err
	}
	return problem.New(problem.CodeConflict, "%s has left the federation, so this order takes two sites. The approval of %s is recorded; "+
		"it takes effect when another site gives the same order within seven days (starling approvals)", first.Removed, svc.Name)
}

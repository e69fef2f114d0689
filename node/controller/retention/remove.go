package retention

import (
	"context"

	"starling/accounting"
	"starling/node/store"
)

// followClosings copies new signatures into this node's manifests, and has the attempts of signed archives removed.
func (svc *Service) followClosings(ctx context.Context) error {
	closings, err := svc.closings(ctx, "")
	if err != nil {
		return err
	}
	for _, c := range closings {
		if dir := svc.directory(c); c.SignedBy(svc.site()) && svc.manifests[dir] != len(c.Signatures) {
			if err := svc.addSignatures(c); err != nil {
				return err
			}
			svc.manifests[dir] = len(c.Signatures)
		}
		if c.State != accounting.Signing {
			if err := svc.trimOutbox(ctx); err != nil {
				return err
			}
		}
		if err := svc.remove(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

// remove sends one small command after the other, so that those of sessions get between them.
func (svc *Service) remove(ctx context.Context, c accounting.Closing) error {
	for svc.removable(c) && svc.leads() {
		if err := svc.commit(ctx, accounting.AdvanceClosing{Period: c.Period}); err != nil {
			return err
		}
		parts, err := svc.closings(ctx, c.Period)
		if err != nil || len(parts) < c.Part || parts[c.Part-1].State == accounting.Signing {
			return err
		}
		if c = parts[c.Part-1]; c.State == accounting.Closed {
			svc.Log.Info("a period is closed", "period", c.Period, "part", c.Part, "attempts", c.Removed)
		}
	}
	return nil
}

// removable also holds for a closing whose last missing site has left the federation.
func (svc *Service) removable(c accounting.Closing) bool {
	if c.State != accounting.Signing {
		return c.State == accounting.Removing
	}
	sites, witness := c.Awaited(svc.Record.Sites())
	return len(c.Signatures) > 0 && len(sites) == 0 && !witness
}

// trimOutbox ends what a node by itself does for a federation that it may join: to keep every command. They would
// hold all that is to be deleted.
func (svc *Service) trimOutbox(ctx context.Context) error {
	for svc.Archive.Outbox != nil && !svc.trimmed {
		if err := svc.write(ctx, func(tx *store.Tx) (err error) {
			svc.trimmed, err = svc.Archive.Outbox.StopKeeping(tx.Tx)
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

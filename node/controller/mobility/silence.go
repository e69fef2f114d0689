package mobility

import (
	"context"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/federation/identity"
	"starling/node/worker"
)

// idleSilencePause is how often silence is looked for while no other node has sessions, for the reports of availability.
const idleSilencePause = time.Minute

func (svc *Service) newSilenceTask() (w *worker.Worker[struct{}]) {
	w = svc.newTask("silence", takeoverPause, func(ctx context.Context) (bool, error) {
		w.AddAfter(struct{}{}, idleSilencePause)
		return svc.reportSilence(ctx)
	})
	return w
}

// reportSilence keeps on record which sites don't answer this node, since no other site may take their sessions on its
// own word. It also refutes reports about this node. It goes on while other nodes have sessions.
func (svc *Service) reportSilence(ctx context.Context) (again bool, err error) {
	if !feature.Witnesses.In(svc.Record.SharedVersion()) {
		return false, nil
	}
	report := accounting.ReportSilence{Node: accounting.NodeName(svc.Name)}
	var reported []accounting.NodeName
	var suspected bool
	if err := svc.Record.View(ctx, func(view accounting.View) error {
		reported, suspected = ledger.Silence(view, report.Node)
		again = slices.ContainsFunc(ledger.Custodians(view), func(node accounting.NodeName) bool { return node != report.Node })
		return nil
	}); err != nil || svc.Record.Status().Leader == "" {
		return again, err
	}
	report.Silent, report.Time = svc.silentSites(ctx, reported), accounting.Instant(svc.Now())
	if !suspected && slices.Equal(report.Silent, reported) {
		return again, nil
	}
	if !svc.catchUp(ctx) { // a report that waited in the outbox would be stale
		return true, nil
	}
	if err := svc.record(ctx, report); err != nil {
		return false, err
	}
	svc.catchUp(ctx) // or the next round would repeat it
	return true, nil
}

// silentSites lists the members that gossip has as dead, and that were reported before or don't answer now.
func (svc *Service) silentSites(ctx context.Context, reported []accounting.NodeName) []accounting.NodeName {
	living := svc.Living()
	sites := slices.DeleteFunc(svc.Record.Sites(), func(site accounting.NodeName) bool { return slices.Contains(living, identity.NodeName(site)) })
	var probes worker.Group
	for i, site := range sites {
		probes.Go(func() {
			if !slices.Contains(reported, site) && svc.responds(ctx, identity.NodeName(site)) {
				sites[i] = ""
			}
		})
	}
	probes.Wait()
	return slices.DeleteFunc(sites, func(site accounting.NodeName) bool { return site == "" })
}

// responds calls a node. Unlike gossip, that is this node's own observation.
func (svc *Service) responds(ctx context.Context, node identity.NodeName) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return svc.Network.Tell(ctx, node, nil) == nil
}

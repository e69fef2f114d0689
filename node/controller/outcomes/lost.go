package outcomes

import (
	"context"
	"slices"

	"starling/accounting"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// A Loss says why a run that isn't on record is given up.
type Loss struct {
	Reason string
	Final  bool // its site will never report it
}

// LossOf returns nil unless a run or a predecessor of a session is lost. Only a node with a majority can tell. One that
// isn't known to be accepted may be an offer, and is lost only with its site, or with the token for that site.
func (svc *Service) LossOf(ctx context.Context, s *store.Session, run identity.UUID, accepted bool) *Loss {
	if !s.Custody.Kept || svc.Network == nil || run.Owner() == svc.Name.Tag() || !svc.Enabled(feature.Outcomes) ||
		!svc.InSync() || svc.IsRecorded(ctx, run) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*PeerTimeout)
	defer cancel()
	lost := svc.askSite(ctx, s, run, accepted)
	if lost == nil || svc.Strong(ctx) != nil || svc.IsRecorded(ctx, run) {
		return nil
	}
	return lost
}

// IsRecorded reports whether the record knows a session, or can't be read.
func (svc *Service) IsRecorded(ctx context.Context, run identity.UUID) (known bool) {
	err := svc.Record.View(ctx, func(view accounting.View) (err error) {
		_, known, err = recorded(view, run)
		return err
	})
	return known || err != nil
}

// askSite returns nil if the site that made a run's UUID has the run, or may soon be back.
func (svc *Service) askSite(ctx context.Context, s *store.Session, run identity.UUID, accepted bool) *Loss {
	sites := svc.Sites()
	at := slices.IndexFunc(sites, func(known site.Site) bool {
		return (known.IsRecorded || known.Alive) && known.Node.Tag() == run.Owner() // a node takes jobs before the log has taken it in
	})
	if at < 0 {
		return &Loss{"its site was taken out of the federation", true}
	}
	peer, made := sites[at], store.MadeAt(run)
	if !peer.Alive {
		if svc.Now().Sub(max(made, scheduling.InstantOf(peer.Since))) < scheduling.SpanOf(svc.Sessions.Takeover) {
			return nil
		}
		return &Loss{Reason: string(peer.Node) + " is unreachable"}
	}
	if age := svc.Now().Sub(made); age <= unheard || !accepted && age < scheduling.SpanOf(svc.Sessions.Takeover) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, PeerTimeout)
	defer cancel()
	there, err := svc.Network.Session(ctx, svc.AbsentOwner(s), peer.Node, run)
	if !accepted && fanout.NeedsToken(err) {
		return &Loss{string(peer.Node) + " hasn't confirmed the job: " + err.Error(), true}
	}
	if accepted && (fanout.HasNone(err) || err == nil && IsOffer(there.Phase)) {
		return &Loss{string(peer.Node) + " has lost its store, or was restored from a backup", true}
	}
	return nil
}

// IsOffer reports whether a phase is that of a session which was never accepted.
func IsOffer(phase ivoa.SessionPhase) bool { return !store.Accepted(&store.Session{Phase: phase}) }

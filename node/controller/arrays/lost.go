package arrays

import (
	"context"
	"slices"

	"starling/accounting"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// No node takes over a run whose site was lost before it recorded the run. Only the array knows of it, and makes it
// again. If the site returns, the log closes the later of the two.

// A loss says why a run that isn't on record is given up.
type loss struct {
	reason string
	final  bool // its site will never report it
}

// lossOf returns nil unless a run or a predecessor is lost. Only a node with a majority can tell.
func (svc *Service) lossOf(ctx context.Context, s *store.Session, run identity.UUID) *loss {
	if !s.Custody.Kept || svc.Network == nil || run.Owner() == svc.Name.Tag() || !svc.Enabled(feature.Outcomes) ||
		!svc.InSync() || svc.isRecorded(ctx, run) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*patience)
	defer cancel()
	lost := svc.askSite(ctx, s, run)
	if lost == nil || svc.Strong(ctx) != nil || svc.isRecorded(ctx, run) {
		return nil
	}
	return lost
}

func (svc *Service) isRecorded(ctx context.Context, run identity.UUID) (known bool) {
	err := svc.Record.View(ctx, func(view accounting.View) (err error) {
		_, known, err = recorded(view, run)
		return err
	})
	return known || err != nil
}

// askSite returns nil if the site that made a run's UUID has the run, or may soon be back.
func (svc *Service) askSite(ctx context.Context, s *store.Session, run identity.UUID) *loss {
	sites := svc.Record.Sites()
	at := slices.IndexFunc(sites, func(site accounting.NodeName) bool { return identity.NodeName(site).Tag() == run.Owner() })
	if at < 0 {
		return &loss{"its site was taken out of the federation", true}
	}
	peer, made := svc.Peer(identity.NodeName(sites[at])), store.MadeAt(run)
	if !peer.Alive {
		if svc.Now().Sub(max(made, scheduling.InstantOf(peer.Since))) < scheduling.SpanOf(svc.Sessions.Takeover) {
			return nil
		}
		return &loss{reason: string(peer.Node) + " is unreachable"}
	}
	accepted := s.Array != nil && (svc.hasRun(s.ID, run) || slices.Contains(s.Array.AfterEach, run)) ||
		slices.ContainsFunc(store.DeferredOf(s).After, func(id identity.JobID) bool { return id.Session == run }) // else it is an offer
	if !accepted || svc.Now().Sub(made) <= unheard {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	there, err := svc.Network.Session(ctx, svc.absent(s), peer.Node, run)
	if fanout.HasNone(err) || err == nil && isOffer(there.Phase) {
		return &loss{string(peer.Node) + " has lost its store, or was restored from a backup", true}
	}
	return nil
}

func isOffer(phase ivoa.SessionPhase) bool { return !store.Accepted(&store.Session{Phase: phase}) }

func keyOfReplacement(run identity.UUID) string { return "run in place of " + run.String() }

// usableKey replaces an idempotency key that is bound to an offer of a lost site, which would be asked for a day. It also
// returns the offer to which the usable key is bound, if any.
func (svc *Service) usableKey(ctx context.Context, s *store.Session, key string) (string, identity.UUID, error) {
	for {
		var offer, next identity.UUID
		if err := svc.Store.View(func(tx *store.Tx) error {
			offer = tx.Key(s.Array.For.User, key)
			next = tx.Key(s.Array.For.User, keyOfReplacement(offer))
			return nil
		}); err != nil || offer.IsZero() {
			return key, offer, err
		}
		if next.IsZero() {
			switch lost := svc.lossOf(ctx, s, offer); {
			case lost == nil || s.NoRestart && !lost.final:
				return key, offer, nil
			case s.NoRestart:
				return "", offer, unusable{problem.New(problem.CodeConflict, "%s, and it must not run twice", lost.reason)}
			}
		}
		key = keyOfReplacement(offer)
	}
}

// replaceLost makes a run again if it is lost. One that can't be made again waits for its site, like any job that
// can't move, and fails if the site will never report it.
func (svc *Service) replaceLost(ctx context.Context, s *store.Session, run store.Run) {
	lost := svc.lossOf(ctx, s, run.ID)
	if lost == nil {
		return
	}
	end := func(phase ivoa.SessionPhase, why string) {
		if lost.final {
			svc.Engine.Decide(func(tx *engine.Tx) { svc.ended(tx, s.ID, run.ID, phase, ": "+lost.reason+why) })
		}
	}
	switch counted, phase, found := svc.madeBefore(ctx, s, run.Name); {
	case found: // another run counts, or a closing has deleted all else of this one
		svc.Engine.Decide(func(tx *engine.Tx) {
			if svc.replace(tx, s.ID, run, counted, ""); phase != "" {
				svc.ended(tx, s.ID, counted.ID, phase, "")
			}
		})
	case store.Terminal(s.Phase):
		end(ivoa.SessionCancelled, "")
	case s.NoRestart:
		end(ivoa.SessionFailed, ", and it must not run twice")
	case !s.Held:
		if why := svc.makeAgain(ctx, s, run, lost.reason); why != "" {
			end(ivoa.SessionFailed, ", and it can't be made again: "+why)
		}
	}
}

// makeAgain returns a reason if the run can never be made, or all sites have refused it for sessions.lapse.
func (svc *Service) makeAgain(ctx context.Context, s *store.Session, run store.Run, reason string) (hopeless string) {
	var made store.Run
	request, err := svc.requestWithItems(ctx, s)
	if err == nil {
		made, err = svc.accept(ctx, s, request, run.Name, keyOfReplacement(run.ID))
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		now := arrayOf(tx, s.ID)
		switch {
		case now == nil || ctx.Err() != nil:
		case err == nil:
			svc.replace(tx, s.ID, run, made, reason)
		case now.Array.Refused == 0:
			change(tx, now, func(s *store.Session, a *store.Array) {
				a.Refused = tx.Now()
				store.Tell(s, tx.Now(), ivoa.LevelWarn, "job {session} is lost, since {loss}, and can't be made again at present: {reason}",
					"session", run.ID.String(), "loss", reason, "reason", reasonOf(err))
			})
		case whyNever(s, err) != "" || tx.Now().Sub(now.Array.Refused) >= scheduling.SpanOf(svc.Sessions.Lapse):
			hopeless = reasonOf(err)
		}
	})
	return hopeless
}

// replace has an array follow another run for the same name, and says so if there is a reason.
func (svc *Service) replace(tx *engine.Tx, id identity.UUID, was, is store.Run, reason string) {
	s, _ := svc.findRun(tx, id, was.ID)
	if s == nil || was.ID == is.ID {
		return
	}
	change(tx, s, func(s *store.Session, a *store.Array) {
		svc.dropRun(tx, s, was.ID)
		svc.putRun(tx, s, is)
		if a.Refused = 0; reason != "" {
			store.Tell(s, tx.Now(), ivoa.LevelWarn, "job {lost} is made again as {session}: {reason}, and the record doesn't have it",
				"lost", was.ID.String(), "session", is.ID.String(), "reason", reason)
		}
	})
}

// lossEvery is how often an array looks for lost runs.
const lossEvery = 10 * scheduling.Second

// replaceAllLost calls replaceLost for the runs at other sites, if that is due. It also looks for held runs in the
// record, since their turn doesn't come: a site that was cut off may have submitted them.
func (svc *Service) replaceAllLost(ctx context.Context, id identity.UUID) {
	var runs []store.Run
	var held store.Ranges
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := arrayOf(tx, id); s != nil && svc.stateOf(tx, s).lossCheck <= tx.Now() {
			runs, held = svc.active(tx, s).remote.list(), s.Array.Held
			svc.stateOf(tx, s).lossCheck = tx.Now().Add(lossEvery * scheduling.Span(1+len(runs)/sweptPerSecond))
		}
	})
	for from, to := range held.All {
		for position := from; position < to; position++ {
			svc.countRecorded(ctx, id, position)
		}
	}
	for _, run := range runs {
		var s *store.Session
		if svc.Engine.Decide(func(tx *engine.Tx) { s, _ = svc.findRun(tx, id, run.ID) }); s != nil {
			svc.replaceLost(ctx, s, run)
		}
	}
}

package dependencies

import (
	"context"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/refusals"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// Placer gives a deferred job to the site with the best offer. It calls here if that is this site, or if the job can't move.
type Placer func(ctx context.Context, s *store.Session, here func() error) error

// placeIfDue places a deferred job that has nothing more to wait for.
func (svc *Service) placeIfDue(ctx context.Context, id identity.UUID) {
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) {
		if live := tx.Session(id); store.Placeable(live) && svc.stateOf(tx, live).pausedUntil <= tx.Now() {
			s = live
		}
	})
	if s == nil {
		return
	}
	err := svc.Placer(ctx, s, func() error { return svc.admission.PlaceHere(ctx, s) })
	if ctx.Err() != nil {
		return
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := tx.Session(id); store.Placeable(s) {
			svc.notPlaced(tx, s, err)
		}
	})
}

// notPlaced fails a job that can never start, or that all sites have refused for sessions.lapse. Any other is tried again.
func (svc *Service) notPlaced(tx *engine.Tx, s *store.Session, why error) {
	now, t := tx.Now(), svc.stateOf(tx, s)
	if why == nil || problem.Is(why, problem.CodePending) { // no refusal: it has changed meanwhile, or a look-up goes on
		t.pausedUntil = now.Add(refusals.MinPause)
		return
	}
	s = tx.Change(s, func(s *store.Session) {
		d := store.EditDeferred(s)
		d.Bid = identity.UUID{}
		switch never := refusals.WhyNever(s, why); {
		case never != "":
			store.FailUnstarted(s, now, "the job can't start: {reason}", "reason", never)
		case d.RanOutOf != "" && !refusals.IsOutage(why) && !offers.IsTemporary(why):
			store.FailUnstarted(s, now, "the job ran out of {resource}, and no site takes it with more: {reason}", "resource", d.RanOutOf, "reason", refusals.Reason(why))
		case d.Refused == 0:
			d.Refused = now
			m := ivoa.NewMessage(now.Time(), ivoa.LevelWarn, store.MessageDeferred, "the job can't start at present: {reason}", "reason", refusals.Reason(why))
			s.Messages = store.RestateMessage(s.Messages, m)
			store.Note(s, store.Step{At: now, Message: m.Text})
		case refusals.LacksMajority(why) || refusals.IsTooEarly(why): // neither a partition nor an earlier step fails a job, however long it lasts
			d.Refused = max(d.Refused, now.Add(-refusals.OutagePause))
		case now.Sub(d.Refused) >= scheduling.SpanOf(svc.Sessions.Lapse):
			store.FailUnstarted(s, now, "the job couldn't start for {time}, and is given up: {reason}", "time", svc.Sessions.Lapse.String(), "reason", refusals.Reason(why))
		}
	})
	t.pausedUntil = now.Add(refusals.PauseAfter(why, now.Sub(s.Deferred.Refused)))
}

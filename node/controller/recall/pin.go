package recall

import (
	"context"
	"errors"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/data/catalogue"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// Data are asked for with a lifetime, since users often may not release them. It rests on the session's
// planned end, which moves while the session is queued, held or extended. So it is renewed.

const (
	// keeping is for how much longer than their session data are asked for.
	keeping = scheduling.Day
	// renewalMargin is how long before their lifetime ends they are asked for again, and renewalPause how
	// long after a failure.
	renewalMargin = keeping / 2
	renewalPause  = 30 * scheduling.Minute
)

// pin asks a service to bring data, and to keep them until after the session's end.
func (svc *Service) pin(ctx context.Context, by catalogue.Bringer, s *store.Session, d ivoa.DataResource, b store.Bringing, as catalogue.Tokens) (store.Bringing, error) {
	now := svc.Now()
	lifetime := max(s.Plan.End.Sub(now), store.SpanOf(s)) + keeping
	job, err := by.Bring(ctx, d, catalogue.Destination{Element: b.Element, Session: s.ID, Seconds: int64(lifetime / scheduling.Second)}, as)
	if err == nil {
		b.Job, b.Until = job, now.Add(lifetime)
		b.Renew = b.Until.Add(-renewalMargin)
	}
	return b, err
}

// renew has data kept for longer. If that fails, the user is told, and it is tried again. The session
// goes on: data that nothing keeps are deleted only when their room is needed.
func (svc *Service) renew(ctx context.Context, s *store.Session, b store.Bringing, as catalogue.Tokens) {
	by, found := svc.Catalogues.BringerCalled(b.Catalogue)
	asked, err := svc.RequestOf(s)
	if !found {
		err = errors.New("this site no longer uses that catalogue")
	}
	if err == nil {
		b, err = svc.pin(ctx, by.Catalogue.(catalogue.Bringer), s, asked.Data[b.Data], b, as)
	}
	if errors.Is(ctx.Err(), context.Canceled) { // the node is stopping
		return
	}
	if err != nil {
		b.Renew = svc.Now().Add(renewalPause)
	}
	svc.log(s, svc.note(s, b))
	svc.live(s, func(tx *engine.Tx, s *store.Session) {
		tx.Change(s, func(s *store.Session) {
			if s.Messages = store.WithoutMessage(s.Messages, notKept); err != nil {
				store.Tell(s, tx.Now(), ivoa.LevelWarn, notKept, "catalogue", b.Catalogue, "element", b.Element,
					"end", ivoa.FormatInstant(b.Until.Time()), "reason", text.Line(err.Error(), mostSaid))
			}
		})
	})
}

const notKept = "{catalogue} keeps its data at {element} only until {end}, and the job fails if they are deleted before it has read them: {reason}"

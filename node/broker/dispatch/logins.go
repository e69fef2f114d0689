package dispatch

import (
	"context"
	"errors"
	"slices"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/engine"
	"starling/node/localusers"
	"starling/node/store"
	"starling/scheduling"
)

// The pauses between the starts of a job whose login can't be found. Each start leaves an entry in the history.
const (
	loginPause    = 15 * scheduling.Second
	maxLoginPause = 15 * scheduling.Minute
)

// queueOf returns where a job goes, and under which login. If it needs one and has none, its attempt has ended, and the
// error is errWithheld.
func (svc *Service) queueOf(ctx context.Context, s *store.Session) (despatch.Queue, error) {
	if !slices.Contains(s.Data, despatch.KindLogin) {
		return s.Queue, nil
	}
	queue, err := svc.QueueOf(ctx, s)
	if err == nil && queue.Login == "" {
		err = errors.New("no longer runs jobs under their users' logins")
	}
	if err != nil {
		svc.awaitLogin(s, err)
		return queue, errWithheld
	}
	return queue, nil
}

// awaitLogin has a job wait until the map works again. One whose user has no login waits for sessions.lapse, since that may
// be an operator's mistake.
func (svc *Service) awaitLogin(s *store.Session, why error) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		a := svc.state(tx).attempts[s.Attempt.Ref]
		if a == nil {
			return
		}
		live := tx.Session(a.Session)
		var waited scheduling.Span
		for n := range live.Unheard {
			waited += backoff.Delay(loginPause, maxLoginPause, n)
		}
		mayPass := errors.Is(why, localusers.ErrUnavailable) || waited < scheduling.SpanOf(svc.Sessions.Lapse)
		again := mayPass && !store.Terminal(live.Phase) && a.Stop == nil
		if again {
			tx.Change(live, excuseUnheard)
		}
		a.stall(tx, "couldn't start: "+string(svc.Name)+" "+why.Error(), again, backoff.Delay(loginPause, maxLoginPause, live.Unheard))
	})
}

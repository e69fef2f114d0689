package dispatch

import (
	"starling/api/despatch"
	"starling/node/booking"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// matcher finds work for executors that ask for it.
type matcher struct{ *Service }

// maxLooks bounds how many sessions one poll looks at that turn out to have to
// wait, or to have failed.
const maxLooks = 64

// next takes the session that is due and that has waited longest of those that
// an executor can run, and opens an attempt at it. It returns nil where there is none:
// reasons says why.
func (svc *matcher) next(tx *engine.Tx, e *booking.Executor) *store.Session {
	p := e.Pool
	for range maxLooks {
		first, found := p.Oldest(e, tx.Now())
		if !found {
			return nil
		}
		if s := svc.onTime(tx, p, tx.Session(first.ID)); s != nil {
			return svc.open(tx, e, s)
		}
		// Wherever it is now, it isn't due: a poll looks at it once.
		p.Queue.Postpone(first.ID)
	}
	svc.serve(tx, p)
	return nil
}

// nextOfAny is next, also of what other pools have, where an executor's own has nothing.
func (svc *matcher) nextOfAny(tx *engine.Tx, e *booking.Executor) *store.Session {
	if s := svc.next(tx, e); s != nil {
		return s
	}
	if s := svc.booking.Adopt(tx, e); s != nil && store.AwaitsData(s) {
		booking.Brought{Service: svc.booking}.Delay(tx, s)
	} else if s != nil {
		return svc.open(tx, e, s)
	}
	return nil
}

// reasons counts why an executor gets none of the sessions of its pool, of all
// that may come to it some time: those that are booked for later, or for which
// others must end first, are not-yet, and outside-window while it doesn't work.
func (svc *matcher) reasons(e *booking.Executor, now scheduling.Instant) despatch.Reasons {
	p, later := e.Pool, despatch.ReasonNotYet
	if !p.Working(now) {
		later = despatch.ReasonOutsideWindow
	}
	reasons := despatch.Reasons{}
	count := func(why string, n int) {
		if n > 0 {
			reasons[why] += n
		}
	}
	for _, l := range p.Queue.Lines {
		if why := e.Unable(l); why != "" {
			count(why, l.All)
			continue
		}
		count(despatch.ReasonVetoed, l.Vetoed)
		count(later, l.All-l.Vetoed)
	}
	return reasons
}

// serve puts it on the agenda to give what is due in a pool to those who wait
// for it. Whoever makes something due goes on with its decision first; what many
// make due at once is given in one go.
func (svc *matcher) serve(tx *engine.Tx, p *booking.Pool) {
	if p.Queue.Due > 0 {
		svc.handAround(tx)
	}
	if p.Serving || len(p.Waiters) == 0 || p.Queue.Due == 0 {
		return
	}
	p.Serving = true
	tx.At(tx.Now(), func(tx *engine.Tx) {
		p.Serving = false
		if svc.booking.Pools(tx)[p.ID] == p {
			svc.give(tx, p)
		}
	})
}

// aroundEvery is how often what is due is offered to polls of other pools.
const aroundEvery = scheduling.Second

// handAround gives what has been due for a while, and nobody of its own pool came for, to
// polls that wait in others; again and again, while there is anything.
func (svc *matcher) handAround(tx *engine.Tx) {
	if svc.state(tx).around {
		return
	}
	svc.state(tx).around = true
	tx.At(tx.Now().Add(aroundEvery), func(tx *engine.Tx) {
		svc.state(tx).around = false
		if !svc.booking.Calling(tx) {
			return
		}
		for _, p := range svc.booking.Idle(tx) {
			svc.give(tx, p)
		}
		svc.handAround(tx)
	})
}

// give hands out what is due in a pool, to those who have waited longest. Nobody
// is woken for whom there is nothing, and no executor is asked twice.
func (svc *matcher) give(tx *engine.Tx, p *booking.Pool) {
	nothing := map[*booking.Executor]bool{}
	rest := p.Waiters[:0]
	for _, w := range p.Waiters {
		if !nothing[w.Executor] {
			if s := svc.nextOfAny(tx, w.Executor); s != nil {
				w.Given <- booking.Handover{Session: s, Ticket: tx.Ticket()}
				continue
			}
			nothing[w.Executor] = true
		}
		rest = append(rest, w)
	}
	clear(p.Waiters[len(rest):])
	p.Waiters = rest
}

package load

import (
	"context"
	"fmt"
	"slices"
	"time"

	"starling/federation/backoff"
	"starling/federation/identity"
)

// Loss is a site that was killed for good.
type Loss struct {
	Site string
	At   time.Duration
	// Ended are the accepted sessions that had ended there. No other site lists them.
	Ended map[string]bool
}

// Made reports whether the lost site made a UUID.
func (l Loss) Made(id string) bool { return l.Site != "" && madeBy(l.Site, id) }

func madeBy(site, id string) bool {
	uuid, err := identity.ParseUUID(id)
	return err == nil && uuid.Owner() == identity.NodeName(site).Tag()
}

func (l *Load) number(site string) int {
	return slices.IndexFunc(l.Sites, func(s Site) bool { return s.Name == site })
}

// Lose says that a site is about to be killed for good, so that nobody waits for it.
func (l *Load) Lose(site string) {
	loss := Loss{Site: site, At: l.Now()}
	l.loss.Store(&loss)
	l.journal.note(func(r *Record) { r.Loss = loss })
}

func (l *Load) isLost(site int) bool {
	loss := l.loss.Load()
	return loss != nil && loss.Site == l.Sites[site].Name
}

// Occupy has a site accept some sessions that take several seconds, and returns them.
func (l *Load) Occupy(ctx context.Context, site string, count int) (sessions []string, err error) {
	draw := l.draw(3, l.number(site))
	for len(sessions) < count {
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%s has accepted %d of %d sessions: %w", site, len(sessions), count, context.Cause(ctx))
		}
		who := user(0) // who has no hard limit
		offers := l.ask(draw, who, work{Seconds: 8, Undisturbed: true})
		if i := slices.IndexFunc(offers, func(id string) bool { return madeBy(site, id) }); i >= 0 &&
			l.change(Accept, who, offers[i], "ACCEPTED", l.from(l.number(site))).Outcome == Acknowledged {
			sessions = append(sessions, offers[i])
		} else if len(offers) > 0 {
			l.change(Reject, who, offers[0], "REJECTED", l.anywhere(draw))
		}
	}
	return sessions, nil
}

// AwaitAttempts waits until each of some sessions has an attempt in a site's history, in one of the phases if any are given.
func (l *Load) AwaitAttempts(ctx context.Context, site string, sessions []string, phases ...string) error {
	type attempt struct {
		Node, Phase string
		Failure     any
	}
	for _, id := range sessions {
		var attempts []attempt
		for found := false; !found; {
			l.do(ctx, request{
				kind: Look, who: Operator, method: "GET", path: "/history?session=" + id, sites: []int{l.number(site)},
				read: func(_ *Op, body []byte) {
					attempts = decode[struct{ History []attempt }](body).History
					found = slices.ContainsFunc(attempts, func(a attempt) bool {
						return len(phases) == 0 || slices.Contains(phases, a.Phase)
					})
				},
			})
			if !found && !backoff.Sleep(ctx, 250*time.Millisecond) {
				return fmt.Errorf("%s knows no attempt %v of session %s, only %+v; %s: %w", site, phases, id, attempts, l.describe(site, id), context.Cause(ctx))
			}
		}
	}
	return nil
}

// describe tells what a site says of a session, for the message of a failure.
func (l *Load) describe(site, id string) string {
	_, body, err := l.send(l.working, l.number(site), request{who: Operator, method: "GET", path: "/sessions/" + id})
	if err != nil {
		return "it can't be read: " + err.Error()
	}
	s := decode[session](body)
	return fmt.Sprintf("it is %s, and says %+v", s.Phase, s.Meta.Messages)
}

// cancelAgain repeats the last cancels of a lost site, which may have died with it before they reached the log. It also
// cancels what users with a hard limit had there: if that is used up, their sessions rightly wait.
func (l *Load) cancelAgain() {
	loss := l.loss.Load()
	if loss == nil {
		return
	}
	var cancels []*Op
	l.journal.note(func(r *Record) {
		cancels = slices.DeleteFunc(slices.Clone(r.Ops), func(o *Op) bool {
			const longest = 30 * time.Second // from an accept to the end
			again := o.Kind == Cancel && o.Return > loss.At-Unreplicated
			unpaid := (o.Kind == Accept || o.Kind == Direct) && hasHardLimit(o.Who) && o.Return > loss.At-longest
			return !loss.Made(o.Object) || !again && !unpaid
		})
	})
	for _, o := range cancels {
		l.change(Cancel, Operator, o.Object, "CANCELLED", l.from(0))
	}
}

// Unreplicated bounds how long before its death a site may have done what never reached the log.
const Unreplicated = 5 * time.Second

package batch

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"starling/federation/backoff"
)

// news is what the system has told last of all jobs.
type news struct {
	asked   time.Time         // when it was asked, by our clock; zero: it has never answered
	jobs    map[string]Status // as they were then, by name
	trouble error             // why there is nothing newer; nil: it answers
	since   time.Time         // when that began
	next    chan struct{}     // closed when there is more to know
}

// poller asks the system how all jobs are, with one question, and tells whoever follows one.
type poller struct {
	system System
	timing Timing
	log    *slog.Logger
	soon   chan struct{} // has a token when something is about to change

	mu        sync.Mutex
	last      *news
	followers int
}

func newPoller(o Options) *poller {
	return &poller{system: o.System, timing: o.Timing, log: o.Logger, soon: make(chan struct{}, 1), last: &news{next: make(chan struct{})}}
}

// latest is what is known now.
func (p *poller) latest() *news {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last
}

// follow has the system asked often until the function that it returns is called.
func (p *poller) follow() (leave func()) {
	p.count(1)
	p.hurry()
	return func() { p.count(-1) }
}

func (p *poller) count(more int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.followers += more
}

// hurry has the system asked soon.
func (p *poller) hurry() {
	select {
	case p.soon <- struct{}{}:
	default:
	}
}

// run asks until ctx is done.
func (p *poller) run(ctx context.Context) {
	eager, away := time.Now(), backoff.Backoff{Min: p.timing.Soon, Max: p.timing.Away}
	for {
		asked := time.Now()
		answering, cancel := context.WithTimeout(ctx, p.timing.Answer)
		jobs, err := p.system.List(answering)
		cancel()
		if ctx.Err() != nil {
			return
		}
		pause := p.pause(asked.Sub(eager))
		if err != nil {
			p.tell(asked, nil, err)
			pause = away.Next()
		} else {
			p.tell(asked, jobs, nil)
			away.Reset()
		}
		for timer := time.NewTimer(pause); ; {
			select {
			case <-timer.C:
			case <-p.soon:
				if eager = time.Now(); err == nil {
					timer.Reset(max(0, p.timing.Soon-time.Since(asked)))
				}
				continue
			case <-ctx.Done():
				timer.Stop()
				return
			}
			break
		}
	}
}

// pause is how long to wait before the next question: the longer, the longer nothing was
// about to change.
func (p *poller) pause(quiet time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.followers == 0 {
		return p.timing.Idle
	}
	return min(max(quiet/2, p.timing.Soon), p.timing.Poll)
}

// tell hands out an answer, or that there is none.
func (p *poller) tell(asked time.Time, jobs map[string]Status, trouble error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.last
	now := &news{asked: asked, jobs: jobs, trouble: trouble, next: make(chan struct{})}
	if trouble != nil {
		now.asked, now.jobs, now.since = before.asked, before.jobs, cmp.Or(before.since, asked)
	}
	switch {
	case trouble != nil && before.trouble == nil:
		p.log.Warn("the batch system doesn't say how its jobs are; it is asked again", "error", trouble)
	case trouble == nil && before.trouble != nil:
		p.log.Info("the batch system answers again")
	}
	p.last = now
	close(before.next)
}

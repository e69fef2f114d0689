package foreign

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/identity"
)

const (
	probeEvery     = 15 * time.Second
	probeDownEvery = 2 * time.Second
	// A broker that was too slow for one request is left out of the next ones, for a time that doubles.
	minPause, maxPause = 15 * time.Second, 5 * time.Minute
	// maxUnwanted bounds the offers that wait to be rejected. Any others expire at the broker.
	maxUnwanted = 1000
)

// Health is what is known of whether a broker answers.
type Health struct {
	Trouble error     // why it isn't asked at present; nil: it is
	Heard   time.Time // its last answer; zero: none yet
}

type health struct {
	mu          sync.Mutex
	heard       time.Time
	down        error // of the last probe
	slow        error
	timeouts    int // in a row
	pausedUntil time.Time
}

// Health says whether the broker is worth waiting for.
func (b *Broker) Health() Health {
	h := &b.health
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.down == nil && b.Now().Before(h.pausedUntil) {
		return Health{Trouble: h.slow, Heard: h.heard}
	}
	return Health{Trouble: h.down, Heard: h.heard}
}

func (h *health) answered(now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.heard, h.down, h.timeouts, h.pausedUntil = now, nil, 0, time.Time{}
}

func (h *health) timedOut(now time.Time, why error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if now.Before(h.pausedUntil) { // requests that waited together count once
		return
	}
	h.slow, h.pausedUntil = why, now.Add(backoff.Delay(minPause, maxPause, h.timeouts))
	h.timeouts++
}

func (h *health) probed(now time.Time, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.down != nil && err == nil { // it was down rather than slow, and is back
		h.timeouts, h.pausedUntil = 0, time.Time{}
	}
	if h.down = err; err == nil {
		h.heard = now
	}
}

// probe rejects a session that can't exist, since the API has no call for a broker's health.
// A GET wouldn't test the credentials: the reference wants them only for POSTs.
func (b *Broker) probe(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, b.Timeout)
	defer cancel()
	_, _, err := b.call(limited, "/sessions/00000000-0000-4000-8000-000000000000", ivoa.SetPhase(ivoa.SessionRejected))
	switch {
	case HasStatus(err, http.StatusNotFound):
		err = nil
	case err != nil && errors.Is(limited.Err(), context.DeadlineExceeded):
		err = b.tooSlow()
	}
	b.health.probed(b.Now(), err)
	return err
}

// Release has an offer rejected in the background, so that the broker holds nothing for it.
func (b *Broker) Release(offer identity.UUID) {
	select {
	case b.unwanted <- offer:
	default:
	}
}

// Run probes the broker and rejects released offers, until ctx ends.
func (b *Broker) Run(ctx context.Context) {
	defer b.client.CloseIdleConnections()
	var rejecting sync.WaitGroup
	defer rejecting.Wait()
	rejecting.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case id := <-b.unwanted:
				_ = b.SetPhase(ctx, id, ivoa.SessionRejected) // if that fails, the offer expires
			}
		}
	})
	for {
		pause := probeEvery
		if b.probe(ctx) != nil {
			pause = probeDownEvery
		}
		if !backoff.Sleep(ctx, pause) {
			return
		}
	}
}

package arrays

import (
	"cmp"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/node/broker/admission"
	"starling/node/config"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

// logOfVersion is a record of which only the version is asked.
type logOfVersion struct {
	site.Record
	version feature.Feature
}

func (l logOfVersion) SharedVersion() int { return int(l.version) }

// Promises 10 and 15: an array keeps enough runs in the queues, and no more. Promise 13: until an upgrade is finalised,
// it keeps to what an older node can take over.
func TestHowManyRunsAnArraySubmits(t *testing.T) {
	for name, c := range map[string]struct {
		running, waiting int
		held, released   int // of the waiting and of the running ones
		atOnce           int
		slow             bool
		version          feature.Feature // of the log; 0: the newest
		want             int
	}{
		"the first":                        {want: 1},
		"enough wait":                      {waiting: minWaiting},
		"one of them is held":              {waiting: minWaiting, held: 1, want: 1},
		"one that was held has started":    {running: 1, released: 1, waiting: minWaiting},
		"wide":                             {running: 32, waiting: 40, want: 3},
		"wide, and three wait for two":     {running: 32, waiting: 48},
		"near its own limit":               {running: 32, atOnce: 33, want: 1},
		"far":                              {running: 1, slow: true, want: minWaiting},
		"far and wide":                     {running: 32, waiting: 8, slow: true, want: 40},
		"far, beside older sites":          {running: 32, slow: true, version: feature.AutomaticOffers - 1, want: 16},
		"unfinalised: one at a time":       {running: 32, slow: true, version: feature.PendingRuns - 1, want: 1},
		"unfinalised: at the former limit": {running: admission.FormerMaxActive, version: feature.PendingRuns - 1},
	} {
		record := logOfVersion{version: cmp.Or(c.version, feature.AutomaticOffers)}
		svc := &Service{Node: site.New(site.Options{Record: record, Offers: config.Default(true).Offers, Logger: slog.New(slog.DiscardHandler)}, 0)}
		s := &store.Session{Phase: ivoa.SessionRunning, Array: &store.Array{Total: 1000}}
		for i := range c.running + c.waiting {
			s.Array.Running = append(s.Array.Running, store.Run{ID: [16]byte{byte(i), byte(i >> 8)}, Queued: i >= c.running})
		}
		svc.Engine.Decide(func(tx *engine.Tx) {
			svc.Reset(tx)
			svc.stateOf(tx, s).indices.AtOnce = c.atOnce
			svc.stateOf(tx, s).slow = c.slow
			active := svc.active(tx, s)
			for _, run := range s.Array.Running[c.running-c.released : c.running+c.held] {
				active.aside.keepIf(true, run)
				svc.track(tx, s, run)
			}
			room, _ := svc.room(tx, s)
			assert.Equal(t, c.want, room, name)
		})
	}
}

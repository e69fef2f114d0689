// Package site has what all parts of a node's broker share: what it is made of, the engine
// that makes its decisions, and what it counts.
package site

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/store"
	"starling/node/strikes"
	"starling/scheduling"
)

// Node is what the parts of one node share.
type Node struct {
	Options
	Engine *engine.Engine
	Log    *slog.Logger
	Mint   store.Mint
	Counts *counts
	Hub    *engine.Hub
	// LocalNames is nil unless the users of the node's own key have a prefix.
	LocalNames atomic.Pointer[store.LocalNames]
	// CancelOrphans is set by the service for arrays. It stops the runs of an ended array without the array's own work,
	// which a bug may stop (promises 7 and 31).
	CancelOrphans func(array identity.UUID)

	terms       atomic.Pointer[Terms]
	lists       Claims
	quarantined quarantined
	loggedWaits *lru.Cache[waitKey, string]
	tokens      accessTokens
	inSyncUntil atomic.Int64 // a scheduling.Instant

	sharedOutage atomic.Value // of shared.Outage
}

// New completes options. The first UUIDs are newer than a time.
func New(options Options, highWater scheduling.Instant) *Node {
	if options.Now == nil {
		options.Now = SteadyClock(time.Now)
	}
	if options.Policy == nil {
		options.Policy = new(policy.Policy)
	}
	if options.Strikes == nil {
		options.Strikes = new(strikes.Book)
	}
	node := &Node{
		Options: options,
		Log:     options.Logger, Mint: store.NewMint(options.Name, highWater),
		Counts: newCounts(options.Metrics, options.Policy.Rules()), Hub: engine.NewHub(),
	}
	node.Engine = engine.New(engine.Options{
		Store: options.Store, Outbox: options.Outbox, Log: options.Logger, Now: options.Now, Metrics: options.Metrics, Blame: node.noteExit,
		Strict: testing.Testing(), // not an option of the node, so that no test can forget it
	})
	if options.Faults != nil {
		node.Engine.OnCrash(options.Faults.Exit)
	}
	node.quarantined.jobs = map[identity.UUID]map[any]func(){}
	node.tokens.last, _ = lru.New[tokenKey, accessToken](maxAccessTokens) // whose only error is a size below 1
	node.loggedWaits, _ = lru.New[waitKey, string](maxLoggedWaits)
	node.SetTerms(Terms{options.Policy, options.Costs, options.Capacity, options.Scheduling})
	return node
}

// SteadyClock returns a wall clock as it was at the call, carried on by the
// monotonic one, so that a clock that is set expires nothing and starts nothing
// early.
func SteadyClock(wall func() time.Time) func() time.Time {
	said, start := wall().Round(0), time.Now()
	return func() time.Time { return said.Add(time.Since(start)) }
}

// Package billing says what sessions cost and whether it can be paid for: it weighs
// estimates against the limits of those who pay, spends what the record entrusts the node
// with, and charges what was used.
package billing

import (
	"sync"
	"sync/atomic"
	"time"

	"starling/accounting"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

// Service does the billing of a node.
type Service struct {
	*site.Node
	memory engine.State[state]
	rates  *Rates
	// poolName is the name of the executor whose own a pool is, "" for the node's.
	poolName func(*engine.Tx, identity.UUID) string
	// inheritedHolds counts the holds against inherited limits, and recordedHolds those known to be in the record.
	inheritedHolds, recordedHolds atomic.Int64
	// tariffs caches the cost models of accepted jobs by their hashes.
	tariffs sync.Map
}

type state struct {
	// allowances are what the node may spend of accounts with a hard limit.
	allowances map[accounting.BudgetID]store.Allowance
	returning  bool // a timer is set to return the idle ones
	// recordedTariffs are those that this run of the node has put on record.
	recordedTariffs []accounting.TariffHash
	// storedTariff is the last one that it has written to the store.
	storedTariff accounting.TariffHash
}

// New returns a service that knows of no allowances yet.
func New(node *site.Node) *Service {
	return &Service{Node: node, rates: &Rates{Costs: node.Costs, Site: node.Name}}
}

// NamePools says how pools are called. It is called before the first decision.
func (svc *Service) NamePools(name func(*engine.Tx, identity.UUID) string) { svc.poolName = name }

func (svc *Service) state(tx *engine.Tx) *state { return svc.memory.In(tx) }

// Restore takes up the allowances that the store has.
func (svc *Service) Restore(tx *engine.Tx, allowances map[accounting.BudgetID]store.Allowance) {
	*svc.state(tx) = state{allowances: allowances}
	svc.scheduleReturn(tx)
	svc.inheritedHolds.Add(1) // the outbox may have some
}

// RatesAt is what an hour costs at present, for other nodes to compare with theirs.
func (svc *Service) RatesAt(now time.Time) []digest.Rate { return svc.rates.At(now) }

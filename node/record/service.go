// Package record reads the history and the ledger for a node's clients, and carries out
// what operators and accountants order of the ledger.
package record

import (
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

// Service reads the record.
type Service struct {
	*site.Node
	audit   *audit.Service
	billing *billing.Service
	// Notify sends a mail once a transaction is durable.
	Notify func(*engine.Tx, *store.Notification)
}

// New returns a service.
func New(node *site.Node, audit *audit.Service, billing *billing.Service) *Service {
	return &Service{Node: node, audit: audit, billing: billing}
}

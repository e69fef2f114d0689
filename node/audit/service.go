// Package audit puts on record who did what at a node, and who was refused.
//
// What was allowed is recorded in the decision that does it, so that neither is there
// without the other. What changes nothing by itself, a refusal or a look at what is
// another's, is gathered: the same again within a minute is one record with a count, so
// that nobody can fill the log.
package audit

import (
	"context"
	"time"

	"starling/federation/backoff"
	"starling/node/site"
	"starling/node/worker"
)

// Service writes the audit trail.
type Service struct {
	*site.Node
	notes notes
}

// New returns a service; Run writes what it gathers.
func New(node *site.Node) *Service {
	svc := &Service{Node: node, notes: notes{open: map[noteKey]*noted{}, perUser: map[string]int{}}}
	svc.notes.writer = site.NewWorker(node, func(context.Context, struct{}) error { return svc.writeNotes(false) }, worker.Options[struct{}]{
		Name: "audit", Retry: backoff.Backoff{Min: time.Second, Max: 5 * time.Second},
	})
	return svc
}

// Package retention decides what a node keeps: it closes periods into signed archives, expires ended sessions and
// audit records, and has the record compressed. It deletes nothing that an operator hasn't asked for.
package retention

import (
	"context"
	"errors"
	"sync"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/federation/backoff"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/space"
	"starling/node/engine"
	"starling/node/filestore"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

// Service closes periods, and does a node's housekeeping.
type Service struct {
	*site.Node
	audit   *audit.Service
	billing *billing.Service
	stores  *filestore.Service
	space   *space.Service
	worker  *worker.Worker[task]

	mu   sync.Mutex
	jobs map[accounting.Period]*job

	// Of the worker alone.
	manifests    map[string]int     // signatures that each archive's directory is known to have
	trimmed      bool               // the outbox keeps nothing any more
	expireAt     scheduling.Instant // when sessions are looked at next
	provenanceAt scheduling.Instant // and provenance
	auditFrom    accounting.Instant // before which this node has no audit records
}

// A task is a key of the worker. They run one at a time, since both write to the archives.
type task int

const (
	housekeeping task = iota
	archiving
)

// New returns a service. Run does its work.
func New(
	node *site.Node, audit *audit.Service, billing *billing.Service, stores *filestore.Service, space *space.Service,
) *Service {
	svc := &Service{
		Node: node, audit: audit, billing: billing, stores: stores, space: space,
		jobs: map[accounting.Period]*job{}, manifests: map[string]int{},
	}
	svc.worker = site.NewWorker(node, svc.do, worker.Options[task]{
		Name: "retention", MaxCalls: 1, Retry: backoff.Backoff{Min: retryAfter, Max: retryAfter},
	})
	return svc
}

const (
	// gatherFor is how long housekeeping waits after a change of the record. Rows wait for so long to be compressed.
	gatherFor = 5 * time.Second
	// idlePause is how often it runs without one, for what expires.
	idlePause = time.Minute
	// retryAfter is the pause after an error, such as a full disk.
	retryAfter = time.Minute
	// countFrom is from how many attempts on statements get running totals. Below it, adding up their lines is as fast.
	countFrom = 1000
)

// Run does the work until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	svc.compressIfFinal()
	defer svc.Record.Subscribe(svc.soon)()
	svc.soon()
	svc.worker.Run(ctx)
}

func (svc *Service) soon() { svc.worker.AddAfter(housekeeping, gatherFor) }

func (svc *Service) compressIfFinal() {
	if svc.Enabled(feature.Closing) {
		svc.Store.Compress()
	}
}

func (svc *Service) do(ctx context.Context, t task) error {
	if t == archiving {
		svc.runJobs(ctx)
		svc.worker.Add(housekeeping)
		return nil
	}
	svc.compressIfFinal()
	err := errors.Join(svc.followClosings(ctx), svc.followErasures(ctx), svc.countLines(ctx), svc.expireAudit(ctx), svc.expireSessions(ctx),
		svc.takeRequests(ctx), svc.expireRequests(ctx), svc.expireProvenance(ctx), svc.Record.Tidy(ctx))
	if err != nil && ctx.Err() == nil {
		svc.Log.Warn("housekeeping is interrupted, and goes on in a minute", "error", err)
	}
	svc.worker.AddAfter(housekeeping, idlePause)
	return err
}

// mayWrite reports whether commands of version 5 would reach the log now. One that can't would hold up
// all behind it.
func (svc *Service) mayWrite() (may, leads bool) {
	status := svc.Record.Status()
	may = status.Leader != "" && status.Error == "" && svc.Enabled(feature.Closing) && svc.Engine.Writable() == nil
	return may, may && status.Leader == status.Node
}

// leads reports whether this node sends the commands that any node could.
func (svc *Service) leads() bool {
	_, leads := svc.mayWrite()
	return leads
}

// commit records commands, and waits until this node's copy has them.
func (svc *Service) commit(ctx context.Context, commands ...accounting.Command) error {
	if err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		tx.Record(commands...)
		return nil
	}); err != nil {
		return err
	}
	return svc.billing.CatchUp(ctx, site.RecordPatience)
}

// write changes the session store.
func (svc *Service) write(ctx context.Context, change func(*store.Tx) error) error {
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		tx.Store(change)
		return nil
	})
}

// countLines gives the statements running totals, if they have none yet.
func (svc *Service) countLines(ctx context.Context) error {
	for {
		var counted bool
		if err := svc.Record.View(ctx, func(view accounting.View) error {
			counted = ledger.LinesCounted(view) || len(ledger.Openings(view, ledger.Opening{}, countFrom)) < countFrom
			return nil
		}); err != nil || counted || !svc.leads() {
			return err
		}
		if err := svc.commit(ctx, accounting.CountLines{}); err != nil {
			return err
		}
	}
}

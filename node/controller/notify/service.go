// Package notify tells users by mail or webhook that their sessions have started or ended, and by mail that
// files in their homes expire.
// node/DESIGN.md gives the reasons.
package notify

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"starling/federation/backoff"
	"starling/federation/outbound"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

// Service sends the notifications of this node's sessions.
type Service struct {
	*site.Node
	client   *http.Client
	worker   *worker.Worker[destination]
	overflow *worker.Worker[*store.Notification] // drops those beyond maxPending
	backlog  *worker.Worker[destination]         // runs while a queue's head backs off
	queues   queues
	outcomes *prometheus.CounterVec
}

// webhookTimeout bounds one POST. Chat services answer within three seconds.
const webhookTimeout = 20 * time.Second

// New returns a service. Run does its work.
func New(node *site.Node) *Service {
	options := node.Outbound
	options.Redirects, options.Whole = 0, webhookTimeout
	svc := &Service{
		Node: node, client: outbound.New(options), queues: queues{perHour: node.Mail.PerHour, users: map[string]*user{}},
		outcomes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "starling_notifications_total", Help: "Attempts to notify users, by channel (mail, webhook) and outcome (delivered, retried, dropped).",
		}, []string{"via", "outcome"}),
	}
	// A redirect is an answer like any other: the URL is a secret, and the body is for nobody else.
	svc.client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	if node.Metrics != nil {
		node.Metrics.MustRegister(svc.outcomes)
	}
	svc.worker = site.NewWorker(node, svc.deliverNext, worker.Options[destination]{
		Name: "notify", Retry: backoff.Backoff{Min: firstRetry, Max: lastRetry, Jitter: true},
		MaxPerGroup: maxConnections, Group: func(d destination) string { return d.user },
	})
	svc.overflow = site.NewWorker(node, func(ctx context.Context, n *store.Notification) error {
		svc.drop(ctx, n, errTooMany)
		return nil
	}, worker.Options[*store.Notification]{MaxCalls: 1})
	svc.backlog = site.NewWorker(node, svc.reportBacklog, worker.Options[destination]{MaxCalls: 1})
	for _, n := range svc.stored() {
		svc.enqueue(n)
	}
	return svc
}

// enqueue doesn't wait, since the store's writer calls it.
func (svc *Service) enqueue(n *store.Notification) {
	if svc.queues.add(n) {
		svc.worker.Add(destination{n.User, n.To})
		svc.backlog.Add(destination{n.User, n.To})
	} else {
		svc.overflow.Add(n)
	}
}

// Run sends what was stored before the start, and then what comes, until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	defer svc.client.CloseIdleConnections()
	var others sync.WaitGroup
	defer others.Wait()
	others.Go(func() { svc.backlog.Run(ctx) })
	others.Go(func() { svc.overflow.Run(ctx) })
	svc.worker.Run(ctx)
}

// stored reads the notifications that an earlier process has left, oldest first.
func (svc *Service) stored() (all []*store.Notification) {
	if err := svc.Store.View(func(disk *store.Tx) (err error) {
		all, err = disk.Notifications()
		return err
	}); err != nil {
		svc.Log.Error("some notifications can't be read, and aren't sent", "error", err)
	}
	// One transaction may start and end a session. Descending ids then put "start" before "end".
	slices.SortFunc(all, func(a, b *store.Notification) int {
		return cmp.Or(cmp.Compare(a.At, b.At), store.CompareUUIDs(a.Session, b.Session), cmp.Compare(b.ID, a.ID))
	})
	return all
}

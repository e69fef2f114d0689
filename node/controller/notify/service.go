// Package notify tells users by mail or webhook that their sessions have started or ended.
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

	"starling/federation/outbound"
	"starling/node/site"
	"starling/node/store"
)

// Service sends the notifications of this node's sessions.
type Service struct {
	*site.Node
	client   *http.Client
	inbox    inbox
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
		Node: node, client: outbound.New(options), inbox: inbox{wake: make(chan struct{}, 1)}, queues: queues{perHour: node.Mail.PerHour, users: map[string]*user{}},
		outcomes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "starling_notifications_total", Help: "Attempts to notify users, by channel (mail, webhook) and outcome (delivered, retried, dropped).",
		}, []string{"via", "outcome"}),
	}
	// A redirect is an answer like any other: the URL is a secret, and the body is for nobody else.
	svc.client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	if node.Metrics != nil {
		node.Metrics.MustRegister(svc.outcomes)
	}
	return svc
}

// Run sends what was stored before the start, and then what comes, until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	defer svc.client.CloseIdleConnections()
	var senders sync.WaitGroup
	defer senders.Wait()
	for batch := svc.stored(); ; batch = svc.inbox.take() {
		for _, n := range batch {
			switch q, err := svc.queues.add(n); {
			case err != nil:
				svc.drop(ctx, n, err)
			case q != nil:
				senders.Go(func() { svc.drain(ctx, q) })
			}
		}
		svc.queues.forgetIdle(svc.Now().Time())
		select {
		case <-ctx.Done():
			return
		case <-svc.inbox.wake:
		}
	}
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

// inbox passes notifications from the store's writer, which must not wait, to Run.
type inbox struct {
	mu      sync.Mutex
	waiting []*store.Notification
	wake    chan struct{}
}

func (in *inbox) add(n *store.Notification) {
	in.mu.Lock()
	in.waiting = append(in.waiting, n)
	in.mu.Unlock()
	select {
	case in.wake <- struct{}{}:
	default:
	}
}

func (in *inbox) take() []*store.Notification {
	in.mu.Lock()
	defer in.mu.Unlock()
	taken := in.waiting
	in.waiting = nil
	return taken
}

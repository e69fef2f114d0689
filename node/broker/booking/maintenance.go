package booking

import (
	"context"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/audit"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// MaintenanceOrders is what a node does for its operators and users.
type MaintenanceOrders interface {
	Drain(ctx context.Context, caller identity.Caller, order wire.Closure) (wire.Drained, error)
	Resume(ctx context.Context, caller identity.Caller, executor string) error
	Closures(ctx context.Context, caller identity.Caller) []wire.Closure
	Planned() []string
	Resize(ctx context.Context, caller identity.Caller, order wire.Resize) (wire.Resized, error)
}

// Maintenance takes executors, or the whole node, out of service for a time: no new work begins,
// what is booked then is moved, and what runs goes on unless it is to be stopped.
type Maintenance struct {
	*site.Node
	audit   *audit.Service
	booking *Service
}

func NewMaintenance(node *site.Node, audit *audit.Service, booking *Service) *Maintenance {
	return &Maintenance{Node: node, audit: audit, booking: booking}
}

// Bounds of what is kept.
const (
	maxClosures  = 100
	maxReason    = 500         // bytes
	maxStopAfter = 365 * 86400 // seconds
)

// Drain has an executor, or the whole node, take no new work for a time. The same again
// replaces what was ordered before.
func (svc *Maintenance) Drain(ctx context.Context, caller identity.Caller, order wire.Closure) (answer wire.Drained, err error) {
	if err := svc.audit.Permit(ctx, caller, audit.ActionDrain, AuditObject(svc.Name, order.Executor)); err != nil {
		return answer, err
	}
	if len(order.Reason) > maxReason {
		return answer, &problem.Problem{Code: problem.CodeInvalid, Field: "/reason", Detail: "the reason is too long; at most 500 bytes are allowed"}
	}
	order.Reason = text.Line(order.Reason, maxReason)
	err = svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		c := store.Closure{From: tx.Now(), Reason: order.Reason, By: caller.User}
		if order.From.After(c.From.Time()) {
			c.From = scheduling.InstantOf(order.From)
		}
		if !order.To.IsZero() {
			c.To = scheduling.InstantOf(order.To)
		}
		if c.To != 0 && c.To <= c.From {
			return &problem.Problem{Code: problem.CodeInvalid, Field: "/to", Detail: "it ends at " + ivoa.FormatInstant(order.To) + ", before it begins"}
		}
		if c.StopAt, err = stopAt(order, c); err != nil {
			return err
		}
		if c.Executor, err = svc.named(tx, order.Executor); err != nil {
			return err
		}
		rest := otherClosures(svc.booking.Closures(tx), c.Executor)
		if len(rest) >= maxClosures {
			return problem.New(problem.CodeLimit, "%d closures are planned already, which is the limit; end some with starling resume", len(rest))
		}
		running := svc.booking.RunningInto(tx, c)
		svc.booking.PutClosures(tx, append(rest, c))
		answer = wire.Drained{Closure: closureView(tx, svc.booking, c), Running: []wire.RunningSession{}}
		for _, s := range running {
			answer.Running = append(answer.Running, wire.RunningSession{UUID: s.ID.String(), User: string(s.Owners.User.ID), Name: s.Name, Ends: s.Plan.End.Time()})
		}
		return nil
	})
	return answer, err
}

// stopAt is when an order has running sessions stopped; 0: never.
func stopAt(order wire.Closure, c store.Closure) (scheduling.Instant, error) {
	invalid := func(detail string) error {
		return &problem.Problem{Code: problem.CodeInvalid, Field: "/stopAfterSeconds", Detail: detail}
	}
	switch after := order.StopAfterSeconds; {
	case !order.Stop && after != 0:
		return 0, invalid("a delay (--after) works only together with --stop")
	case !order.Stop:
		return 0, nil
	case after < 0 || after > maxStopAfter:
		return 0, invalid("the delay before jobs are stopped must be between 0 and 365 days")
	}
	at := c.From.Add(scheduling.Span(order.StopAfterSeconds) * scheduling.Second)
	if !c.Covers(at) {
		return 0, invalid("the drain ends before jobs would be stopped")
	}
	return at, nil
}

// Resume has an executor, or the node, take work again.
func (svc *Maintenance) Resume(ctx context.Context, caller identity.Caller, executor string) error {
	if err := svc.audit.Permit(ctx, caller, audit.ActionDrain, AuditObject(svc.Name, executor)); err != nil {
		return err
	}
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		id, err := svc.named(tx, executor)
		if err != nil {
			return err
		}
		all := svc.booking.Closures(tx)
		rest := otherClosures(all, id)
		if len(rest) == len(all) {
			return problem.New(problem.CodeNotFound, "%s takes work already", nameOr(executor, "the node"))
		}
		svc.booking.PutClosures(tx, rest)
		return nil
	})
}

// Closures lists what is ordered, for everybody: it concerns their work.
func (svc *Maintenance) Closures(_ context.Context, _ identity.Caller) (list []wire.Closure) {
	list = []wire.Closure{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, c := range svc.booking.Closures(tx) {
			list = append(list, closureView(tx, svc.booking, c))
		}
	})
	return list
}

// Planned says, in words for people, when no new work will begin.
func (svc *Maintenance) Planned() (list []string) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, c := range svc.booking.Closures(tx) {
			if c.From > tx.Now() {
				list = append(list, svc.booking.ClosureMessage(c, svc.booking.PoolName(tx, c.Executor), tx.Now(), ivoa.LevelInfo).Text)
			}
		}
	})
	return list
}

// ClosuresOf lists what is ordered for an executor, and for the whole node.
func ClosuresOf(tx *engine.Tx, svc *Service, executor identity.UUID) (list []wire.Closure) {
	for _, c := range svc.Closures(tx) {
		if c.Executor.IsZero() || c.Executor == executor {
			list = append(list, closureView(tx, svc, c))
		}
	}
	return list
}

func closureView(tx *engine.Tx, svc *Service, c store.Closure) wire.Closure {
	view := wire.Closure{Executor: svc.PoolName(tx, c.Executor), From: c.From.Time(), Reason: c.Reason, By: c.By}
	if c.To != 0 {
		view.To = c.To.Time()
	}
	if c.StopAt != 0 {
		view.Stop, view.StopAfterSeconds = true, int64(c.StopAt.Sub(c.From)/scheduling.Second)
	}
	return view
}

// named finds an executor by its name or UUID; "" is the whole node.
func (svc *Maintenance) named(tx *engine.Tx, name string) (id identity.UUID, err error) {
	if name == "" {
		return id, nil
	}
	var known []string
	var found []identity.UUID
	for _, e := range svc.booking.Executors(tx) {
		known = append(known, e.Registration.Name)
		if e.Registration.Name == name || strings.EqualFold(e.ID.String(), name) {
			found = append(found, e.ID)
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return id, problem.New(problem.CodeConflict, "%d executors are called %.100q: give the UUID of one, which `starling executors -o json` shows", len(found), name)
	}
	slices.Sort(known)
	return id, problem.New(problem.CodeNotFound, "no executor is called %.100q; the executors are: %s", name, strings.Join(slices.Compact(known), ", "))
}

// otherClosures leaves out the closures of an executor, or the node's own.
func otherClosures(list []store.Closure, executor identity.UUID) []store.Closure {
	return slices.DeleteFunc(list, func(c store.Closure) bool { return c.Executor == executor })
}

// AuditObject is what the audit trail calls an executor, or the whole node if that is "".
func AuditObject(node identity.NodeName, executor string) string {
	if executor == "" {
		return "node:" + string(node)
	}
	return "executor:" + text.Line(executor, 100)
}

func nameOr(name, other string) string {
	if name == "" {
		return other
	}
	return name
}

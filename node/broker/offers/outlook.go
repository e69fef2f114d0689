package offers

import (
	"cmp"
	"context"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/store"
	"starling/scheduling"
)

// maxEstimateWait is how long an answer waits for the estimates of batch systems. A peer that asks gives up after
// placement.deadline, so it is never more than half of that.
const maxEstimateWait = time.Second

// askBatchSystems has the executors that could run a request say when it would start.
func (q *Inquiry) askBatchSystems(ctx context.Context) {
	svc := q.svc
	if len(q.Objections) > 0 || !q.mayOffer(svc.Name) || !svc.dispatch.AnyEstimates() {
		return
	}
	type pending struct {
		least, most func(context.Context) despatch.Estimate
	}
	asked := map[identity.UUID]pending{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, p := range svc.booking.Pools(tx) {
			e := p.Able(&q.Parsed, tx.Now())
			if e == nil || !e.Registration.Estimates || !p.Timeline.Machines.Hold(q.PerMachine().Min) {
				continue
			}
			most := p.Timeline.Largest(q.Demand)
			asked[e.ID] = pending{svc.dispatch.Estimate(e.ID, q.shape(e, q.Demand.Min)), svc.dispatch.Estimate(e.ID, q.shape(e, most))}
		}
	})
	ctx, cancel := context.WithTimeout(ctx, min(maxEstimateWait, cmp.Or(svc.Placement.Deadline/2, maxEstimateWait)))
	defer cancel()
	q.outlooks = map[identity.UUID]scheduling.Outlook{}
	for id, p := range asked {
		least, most := p.least(ctx), p.most(ctx)
		outlook := scheduling.Outlook{Refusal: least.Refusal, Away: least.Away, Larger: scheduling.Forever}
		if !least.Start.IsZero() {
			outlook.Start = scheduling.InstantOf(least.Start)
		}
		if !most.Start.IsZero() {
			outlook.Larger = scheduling.InstantOf(most.Start)
		}
		q.outlooks[id] = outlook
	}
}

// shape is the request at some size, as an executor would get it.
func (q *Inquiry) shape(e *booking.Executor, size scheduling.Resources) despatch.Shape {
	shape := despatch.Shape{
		Resources: despatch.Capacity(size.Per(q.Demand.Machines)), Machines: q.Demand.Machines, Attributes: request.Selected(e.Registration, q.NeedsAt(e.Registration)),
		WalltimeSeconds: q.Demand.Duration.Duration().Seconds(),
	}
	start := q.svc.Now().Time()
	if wanted := q.Demand.Start.Earliest.Time().Truncate(time.Minute); wanted.After(start) {
		start, shape.NotBefore = wanted, wanted.UTC()
	}
	if q.decision != nil && q.decision.Judged() {
		shape.Queue = q.decision.Offer(policy.Offer{Start: start, End: start.Add(q.Demand.Duration.Duration()), Size: size}).Queue
	}
	shape.Queue = shape.Queue.Or(q.login)
	return shape
}

// BatchRefusal says why the batch system at which a job is booked would never run it for another duration; "" if it
// would, or doesn't say.
func (svc *Service) BatchRefusal(ctx context.Context, s *store.Session) string {
	queue, err := svc.QueueOf(ctx, s)
	if err != nil { // its start says so
		return ""
	}
	var await func(context.Context) despatch.Estimate
	svc.Engine.Decide(func(tx *engine.Tx) {
		if e := svc.booking.Executors(tx)[s.Plan.Pool]; e != nil && e.Registration.Estimates {
			await = svc.dispatch.Estimate(e.ID, despatch.Shape{
				Resources: despatch.Capacity(s.Plan.PerMachine()), Machines: s.Plan.Machines,
				Attributes: request.Selected(e.Registration, s.Data), Queue: queue, WalltimeSeconds: s.Plan.Duration.Duration().Seconds(),
			})
		}
	})
	if await == nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, maxEstimateWait)
	defer cancel()
	if estimate := await(ctx); !estimate.Away {
		return estimate.Refusal
	}
	return ""
}

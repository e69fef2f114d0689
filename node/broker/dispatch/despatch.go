package dispatch

import (
	"context"
	"time"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/federation/tracing"
	"starling/node/audit"
	"starling/node/broker/booking"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/workflow"
	"starling/scheduling"
)

// MaxWait bounds how long a poll or a report is held back.
const MaxWait = 60 * time.Second

// Despatch gives an executor the next session that is due for it, waiting for
// one as long as its patience lasts. Where there is none it returns the reasons.
//
// When it returns a despatch, the history entry is open and durable.
func (svc *Service) Despatch(ctx context.Context, caller identity.Caller, id identity.UUID, patience time.Duration) (*despatch.Despatch, despatch.Reasons, error) {
	until := time.Now().Add(min(patience, MaxWait))
	if !svc.InSync() {
		if err := svc.awaitRecord(ctx, caller, id); err != nil {
			return nil, nil, err
		}
		if !svc.InSync() && time.Until(until) > site.GateTimeout/2 { // the next poll keeps the gate open
			until = time.Now().Add(site.GateTimeout / 2)
		}
	}
	for {
		if err := svc.Engine.Writable(); err != nil {
			return nil, nil, err
		}
		given, waiting, reasons, err := svc.poll(caller, id, time.Until(until))
		if err != nil || reasons != nil {
			return nil, reasons, err
		}
		if given.Session == nil {
			if given = svc.awaitTurn(ctx, waiting, time.Until(until)); given.Session == nil {
				if ctx.Err() != nil {
					return nil, nil, ctx.Err()
				}
				continue
			}
		}
		if d, err := svc.handOver(ctx, given); err != errWithheld {
			return d, nil, err
		}
	}
}

// awaitRecord holds an executor's poll at the gate.
func (svc *Service) awaitRecord(ctx context.Context, caller identity.Caller, id identity.UUID) (err error) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		var e *booking.Executor
		if e, err = svc.executorFor(tx, caller, id); err == nil {
			e.Heard(tx.Now())
		}
	})
	if err != nil {
		return err
	}
	return svc.gate.Wait(ctx, svc.Node)
}

// poll gives an executor a session that is due. Where there is none it has to wait its
// turn; one that has no patience left is told why.
func (svc *Service) poll(caller identity.Caller, id identity.UUID, left time.Duration) (given booking.Handover, waiting *booking.Waiter, reasons despatch.Reasons, err error) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		var e *booking.Executor
		if e, err = svc.executorFor(tx, caller, id); err != nil {
			return
		}
		e.Heard(tx.Now())
		if invited, found := svc.nextInvited(tx, e); found {
			given = invited
			return
		}
		if e.Left != 0 {
			reasons = despatch.Reasons{despatch.ReasonSignedOff: 1}
			return
		}
		if !svc.gate.Open(svc.Node) || svc.booking.Stopping(tx) {
			reasons = svc.whyNoWork(tx, e)
			return
		}
		if s := svc.next(tx, e); s != nil {
			given = booking.Handover{Session: s, Ticket: tx.Ticket()}
			return
		}
		if left <= 0 {
			reasons = svc.whyNoWork(tx, e)
			return
		}
		waiting = e.Pool.Wait(tx, e)
	})
	return given, waiting, reasons, err
}

// awaitTurn waits until a poll is given something; nothing: it has to look again.
func (svc *Service) awaitTurn(ctx context.Context, w *booking.Waiter, patience time.Duration) booking.Handover {
	timeout := time.NewTimer(patience)
	defer timeout.Stop()
	select {
	case given := <-w.Given:
		return given
	case <-timeout.C:
	case <-ctx.Done():
	}
	left := false
	svc.Engine.Decide(func(tx *engine.Tx) {
		if left = w.Executor.Pool.Leave(tx, w); left && ctx.Err() != nil {
			svc.hungUp(tx, w.Executor)
		}
	})
	if left {
		return booking.Handover{}
	}
	return <-w.Given // it was given something, or let go, at this very moment
}

// open starts an attempt at a session: its history entry, lease and fence.
func (svc *Service) open(tx *engine.Tx, e *booking.Executor, s *store.Session) *store.Session {
	now := tx.Now()
	p, members := e.Pool, svc.newMembers(tx, s)
	s = tx.Change(s, func(s *store.Session) {
		s.Fence++
		countAttempt(s)
		s.Attempt = store.Attempt{Ref: svc.Mint.New(now), Number: s.Attempt.Number + 1, Fence: s.Fence, Executor: e.ID, Started: now,
			Protocol: e.Registration.Protocol, Checkpoints: e.Registration.Checkpoints, RemovesUploads: s.Kind == ivoa.KindWorkflow,
			Shared: e.Registration.Shared != nil}
		if s.Attempt.Members = members; s.Plan.Machines > 0 {
			s.Attempt.Checkpoints = false
		}
		s.Progress, s.ExitCode, s.Connectors = nil, nil, nil
		s.Storage = store.KeptFrom(s, now)
		store.Fire(s, store.EventDespatch, now)
	})
	a := svc.NewAttempt(s, now, svc.LeaseOf(e))
	svc.Begin(tx, p, e, s, a)
	a.invite(tx)
	a.beginTrial(tx, s)
	ref, kept := s.Attempt.Ref, a.Kept(e, s)
	tx.Store(func(disk *store.Tx) error {
		if err := disk.DeleteFiles(kept.Session); err != nil { // of the attempt before
			return err
		}
		return disk.PutAttempt(ref, kept)
	})
	tx.Record(accounting.OpenAttempt{
		Ref: accounting.Ref(ref.String()), Session: accounting.SessionID(s.ID.String()), Attempt: s.Attempt.Number,
		Node: accounting.NodeName(svc.Name), Executor: accounting.ExecutorID(e.ID.String()), ExecutorName: e.Registration.Name,
		Owners: audit.OwnersOf(s), Period: svc.billing.Period(s), Time: accounting.Instant(tx.Now()), Trace: accounting.Trace(s.Accepted),
		Name: text.Line(s.Name, mostNamed), Size: accounting.Size{Cores: s.Plan.Cores, Memory: s.Plan.Memory, GPUs: s.Plan.GPUs},
		Epoch: s.Custody.Epoch, Eligible: eligible(s, tx.Now()),
	})
	return s
}

// eligible is since when a session has waited for its first attempt; 0 for a later one.
func eligible(s *store.Session, now scheduling.Instant) accounting.Instant {
	if s.Attempt.Number > 1 {
		return 0
	}
	return accounting.Instant(min(max(s.Created, s.Arrived, s.Plan.Earliest), now))
}

// mostNamed is how much of a session's name is recorded, in bytes.
const mostNamed = 200

// Begin counts an attempt in, and sets timers for the ends of its lease and of its slot.
func (svc *Service) Begin(tx *engine.Tx, p *booking.Pool, e *booking.Executor, s *store.Session, a *Attempt) {
	svc.state(tx).attempts[a.Ref] = a
	a.occupy(tx, s, inUse(s))
	if e != nil {
		e.Running++
	}
	a.beginMembers(tx, s)
	a.watchLease(tx)
	a.watchSlot(tx, s)
}

// LeaseOf is how long an executor may keep silent: what it asked for, within the
// node's bounds.
func (svc *Service) LeaseOf(e *booking.Executor) scheduling.Span {
	if e == nil || e.Registration.LeaseSeconds <= 0 {
		return svc.booking.Lease()
	}
	limits := svc.Sessions
	return min(max(scheduling.Span(e.Registration.LeaseSeconds)*scheduling.Second, scheduling.SpanOf(limits.LeaseMin)), scheduling.SpanOf(limits.LeaseMax))
}

// handOver waits until an attempt is durable and says what to do. An executor
// that has hung up meanwhile won't do it: the session waits for another. Of one for
// whose data there are no tokens the error is errWithheld.
func (svc *Service) handOver(ctx context.Context, h booking.Handover) (*despatch.Despatch, error) {
	s := h.Session
	ctx, span := svc.Tracer.Resume(ctx, s.Accepted, s.Span, "despatch")
	defer span.End()
	span.Tell(tracing.Session, s.ID.String())
	span.Tell(tracing.Attempt, s.Attempt.Ref.String())
	span.Count(tracing.Try, s.Attempt.Number)
	if err := engine.Wait(ctx, h.Ticket); err != nil {
		return nil, err
	}
	asked, err := svc.RequestOf(s)
	if err != nil {
		svc.giveUp(s.Attempt.Ref, "couldn't start: its request can't be read")
		return nil, err
	}
	queue, err := svc.queueOf(ctx, s)
	if err != nil {
		return nil, err
	}
	var start *workflow.Start
	if w, is := asked.Executable.(*ivoa.Workflow); is {
		if start, err = svc.startEngine(s, w); err != nil {
			svc.giveUp(s.Attempt.Ref, "couldn't start: "+err.Error())
			return nil, err
		}
	}
	if err := svc.chooseLocalFiles(ctx, h, asked); err != nil {
		return nil, err
	}
	secrets, isNotebook := svc.startNotebook(s, asked)
	sequence, err := request.SequenceOf(s, asked, start)
	if err != nil {
		svc.giveUp(s.Attempt.Ref, "couldn't start: its request can't be turned into actions for the executor")
		return nil, err
	}
	if isNotebook {
		request.CompleteNotebook(sequence, secrets)
	}
	if sequence, err = svc.routeInputs(s, asked, sequence); problem.Is(err, problem.CodeUnavailable) {
		svc.withhold(s.Attempt.Ref, "couldn't start: "+problem.Reason(err), true)
		return nil, errWithheld
	} else if err != nil {
		svc.giveUp(s.Attempt.Ref, "couldn't start: "+err.Error())
		return nil, err
	}
	if err := svc.authorise(ctx, s, asked, sequence); err != nil {
		return nil, err
	}
	if err := svc.mount(ctx, s, sequence); err != nil {
		return nil, err
	}
	lease, attributes, err := svc.leaseNow(ctx, s, h.Rank)
	if err != nil {
		return nil, err
	}
	svc.Counts.Despatched(svc.Now().Sub(s.Plan.Start))
	d := &despatch.Despatch{
		HistoryRef: s.Attempt.Ref.String(), Fence: s.Fence, Attempt: s.Attempt.Number,
		Lease:           lease,
		Session:         despatch.SessionRef{UUID: s.ID.String(), URL: site.SessionPath(s.ID), PartOf: asked.PartOf},
		Identification:  audit.Identification(audit.OwnersOf(s)),
		Resources:       despatch.Capacity(s.Plan.PerMachine()),
		Attributes:      attributes,
		Queue:           queue,
		WalltimeSeconds: walltimeOf(s),
		RunAfterSeconds: runAfter(s, asked, svc.Now()).Duration().Seconds(),
		GraceSeconds:    svc.Sessions.Grace.Seconds(),
		Trace:           s.Accepted,
		Span:            span.ID(),
		Storage:         request.DespatchedStorage(s),
		Sequence:        sequence,
		Delivered:       append(delivered(asked), request.KeptInputs(asked)...),
		Tracked:         request.Tracked(s, asked),
		Joins:           request.Joins(asked),
		Shared:          s.Attempt.Shared,
		Checkpoint:      svc.checkpointOf(s),
		Gang:            request.GangOf(asked),
	}
	machines := uint32(d.Machines())
	d.Serial = svc.serial.Add(machines) - machines
	if d.Gang != nil {
		svc.address(d, s, h.Rank)
	}
	return d, nil
}

// runAfter is how long a session's program must still wait. The session is despatched earlier by the time that its
// inputs are expected to take, and they may arrive much sooner.
func runAfter(s *store.Session, asked *ivoa.ExecutionRequest, now scheduling.Instant) scheduling.Span {
	namesStart := asked.Schedule != nil && asked.Schedule.Requested != nil && asked.Schedule.Requested.Start != ""
	isTimed := namesStart || s.Times.Timing.Kind != "" || s.TimeBound || s.Plan.Label == string(scheduling.LabelCheaper)
	if !isTimed || s.Plan.Preparing == 0 {
		return 0
	}
	return max(0, min(s.Plan.Earliest, s.Plan.Start).Add(s.Plan.Preparing).Sub(now))
}

// leaseNow is the lease that an executor gets with its despatch; none, if it has hung up
// or the attempt was ended before it could be told; and which of the executor's attributes the
// session needs.
func (svc *Service) leaseNow(ctx context.Context, s *store.Session, rank int) (lease despatch.Lease, attributes map[string][]string, err error) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		a := svc.state(tx).attempts[s.Attempt.Ref]
		switch err = ctx.Err(); {
		case a == nil && err == nil:
			err = problem.New(problem.CodeConflict, "the attempt was ended before it could be handed over; ask for another")
		case a == nil:
		case err != nil && rank > 0:
			a.lose(tx, "is lost: the executor of one of its machines disconnected before it received the despatch")
		case err != nil:
			a.takeBack(tx)
		default:
			lease = a.Renew(tx.Now())
			if e := svc.booking.Executors(tx)[a.Executor]; e != nil {
				attributes = request.Selected(e.Registration, s.Data)
			}
		}
	})
	return lease, attributes, err
}

package dispatch

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"starling/accounting"
	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// A session on the machines of several executors has one attempt, which belongs to the executor of machine 0. Each
// other executor is a member: it gets the same work under a ref of its own, and keeps a lease, but what it reports
// isn't recorded. Its logs and results travel to machine 0. A member that fails has the attempt stopped, and the
// attempt ends only after all members have, so that no booking is freed while a program still runs in it.

// member is a store.Member in progress.
type member struct {
	attempt *Attempt
	store.Member
	rank    int
	span    scheduling.Span
	lease   scheduling.Instant
	waiting int // reports that are being held back
	stop    *despatch.Stop
	stopped chan struct{} // closed when stop is set, or the member has ended
	ended   chan struct{}
}

// membersTimeout is how long a completion waits for the members to end before its executor is told to send it again.
const membersTimeout = 20 * time.Second

// newMembers chooses the executors for the other machines of a session that starts.
func (svc *Service) newMembers(tx *engine.Tx, s *store.Session) (members []store.Member) {
	for _, e := range svc.booking.MemberExecutors(tx, s) {
		members = append(members, store.Member{Ref: svc.Mint.New(tx.Now()), Executor: e.ID})
	}
	return members
}

// beginMembers counts in the members that haven't ended, with fresh leases.
func (a *Attempt) beginMembers(tx *engine.Tx, s *store.Session) {
	for i, stored := range s.Attempt.Members {
		e := a.svc.booking.Executors(tx)[stored.Executor]
		if stored.Ended || e == nil {
			continue
		}
		m := &member{attempt: a, Member: stored, rank: i + 1, span: a.svc.LeaseOf(e), stopped: make(chan struct{}), ended: make(chan struct{})}
		a.members, a.svc.state(tx).members[m.Ref] = append(a.members, m), m
		e.Running++
		m.renew(tx.Now())
		m.watchLease(tx)
	}
	if a.Stop != nil {
		a.stopMembers(*a.Stop)
	}
}

// invite has the members of a new attempt despatched. The key is never stored: a member that hasn't got its work when
// the node restarts loses its lease, and the session is tried again.
func (a *Attempt) invite(tx *engine.Tx) {
	if len(a.members) == 0 {
		return
	}
	executors, invited := a.svc.booking.Executors(tx), a.svc.state(tx).invited
	a.key, a.hosts = identity.NewSecret(rand.Text()), []string{addressOf(executors[a.Executor])}
	for _, m := range a.members {
		a.hosts = append(a.hosts, addressOf(executors[m.Executor]))
		invited[m.Executor] = append(invited[m.Executor], m)
	}
	for _, m := range a.members {
		// Later, since the caller may be going through the waiting polls.
		tx.At(tx.Now(), executors[m.Executor].Pool.Scatter)
	}
}

func addressOf(e *booking.Executor) string {
	if f := e.Registration.Fabric; f != nil {
		return f.Address
	}
	return ""
}

// nextInvited returns the work of a member that an executor hasn't got yet, if there is any.
func (svc *Service) nextInvited(tx *engine.Tx, e *booking.Executor) (h booking.Handover, found bool) {
	waiting := svc.state(tx).invited[e.ID]
	if len(waiting) == 0 {
		return h, false
	}
	m := waiting[0]
	m.uninvite(tx)
	m.renew(tx.Now())
	return booking.Handover{Session: tx.Session(m.attempt.Session), Ticket: tx.Ticket(), Rank: m.rank}, true
}

// uninvite reports whether the member's executor was still to get its work.
func (m *member) uninvite(tx *engine.Tx) bool {
	invited := m.attempt.svc.state(tx).invited
	i := slices.Index(invited[m.Executor], m)
	if i < 0 {
		return false
	}
	if invited[m.Executor] = slices.Delete(invited[m.Executor], i, i+1); len(invited[m.Executor]) == 0 {
		delete(invited, m.Executor)
	}
	return true
}

// address makes a despatch that of one machine.
func (svc *Service) address(d *despatch.Despatch, s *store.Session, rank int) {
	d.Checkpoint, d.Gang.Rank = nil, rank
	svc.Engine.Decide(func(tx *engine.Tx) {
		if a := svc.state(tx).attempts[s.Attempt.Ref]; a != nil {
			d.Gang.Hosts, d.Gang.Key = a.hosts, despatch.NewToken(a.key)
		}
		if rank > 0 {
			span := svc.LeaseOf(svc.booking.Executors(tx)[s.Attempt.Members[rank-1].Executor])
			d.Lease = despatch.Lease{Seconds: int(span / scheduling.Second), Expires: tx.Now().Add(span).Time()}
		}
	})
	if rank > 0 { // machine 0 keeps the time, and saves the results
		d.HistoryRef, d.WalltimeSeconds = s.Attempt.Members[rank-1].Ref.String(), 0
		d.Sequence = slices.DeleteFunc(d.Sequence, func(a despatch.Action) bool { return a.Kind == despatch.ActionSave })
	}
}

func (m *member) renew(now scheduling.Instant) despatch.Lease {
	m.lease = now.Add(m.span)
	return despatch.Lease{Seconds: int(m.span / scheduling.Second), Expires: m.lease.Time()}
}

func (m *member) watchLease(tx *engine.Tx) {
	svc, ref := m.attempt.svc, m.Ref
	tx.At(m.lease, func(tx *engine.Tx) {
		m := svc.state(tx).members[ref]
		if m == nil {
			return
		}
		if m.waiting > 0 {
			m.renew(tx.Now())
		}
		switch now := tx.Now(); {
		case m.stop != nil && now > scheduling.InstantOf(m.stop.Deadline).Add(maxSilence):
			m.lose(tx, "it was told to stop and never confirmed it")
		case now < m.lease:
			m.watchLease(tx)
		default:
			m.lose(tx, "the executor sent no report before its lease expired")
		}
	})
}

func (m *member) lose(tx *engine.Tx, why string) {
	m.end(tx, 0, &despatch.Failure{Code: despatch.CodeLost, Message: "it is lost: " + why, Retry: true})
}

// end stores that a member has ended. The first failure stops the attempt.
func (m *member) end(tx *engine.Tx, cpu accounting.Amount, failure *despatch.Failure) {
	a := m.attempt
	s := tx.Session(a.Session)
	if failure != nil && s.Attempt.Stop == "" {
		name := a.svc.booking.Executors(tx)[m.Executor].Registration.Name
		failure.Message = despatch.Clip(fmt.Sprintf("machine %d (%s): %s", m.rank, name, failure.Message), despatch.MaxText)
		m.Failure = failure
	}
	m.Ended, m.CPU = true, cpu
	s = tx.Change(s, func(s *store.Session) {
		s.Attempt.Members = slices.Clone(s.Attempt.Members)
		if s.Attempt.Members[m.rank-1] = m.Member; m.Failure != nil {
			s.Attempt.Stop = despatch.StopMachineFailed
			store.Fire(s, store.EventStop, tx.Now())
		}
	})
	m.dismiss(tx)
	if m.Failure != nil {
		a.orderDurably(tx, despatch.Stop{Reason: despatch.StopMachineFailed, Message: m.Failure.Message, Deadline: a.StopBy(s)})
	}
}

// dismiss forgets a member. Its further reports are refused, so its executor kills what still runs.
func (m *member) dismiss(tx *engine.Tx) {
	a := m.attempt
	m.uninvite(tx)
	delete(a.svc.state(tx).members, m.Ref)
	a.members = slices.DeleteFunc(slices.Clone(a.members), func(other *member) bool { return other == m })
	a.svc.booking.Executors(tx)[m.Executor].Running--
	m.letGo()
	close(m.ended)
}

func (m *member) letGo() {
	select {
	case <-m.stopped:
	default:
		close(m.stopped)
	}
}

func (a *Attempt) stopMembers(stop despatch.Stop) {
	a.membersStopped = true
	for _, m := range a.members {
		if m.stop == nil {
			m.stop = &stop
			m.letGo()
		}
	}
}

// reportMember is Report for a member: it renews the lease, and waits for an order to stop.
func (svc *Service) reportMember(ctx context.Context, caller identity.Caller, ref identity.UUID, report despatch.Updates, patience time.Duration) (answer despatch.UpdatesAnswer, is bool, err error) {
	var m *member
	svc.Engine.Decide(func(tx *engine.Tx) {
		if m, err = svc.memberFor(tx, caller, ref, report.Fence); m != nil {
			m.waiting++
		}
	})
	if m == nil {
		return answer, err != nil, err
	}
	timer := time.NewTimer(min(patience, MaxWait, m.span.Duration()/2))
	defer timer.Stop()
	select {
	case <-m.stopped:
	case <-timer.C:
	case <-ctx.Done():
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		m.waiting--
		answer = despatch.UpdatesAnswer{Accepted: len(report.Updates), Stop: m.stop, Lease: m.renew(tx.Now())}
	})
	return answer, true, nil
}

// completeMember is Complete for a member. It returns the attempt's entry in the history, as far as it is known.
func (svc *Service) completeMember(ctx context.Context, caller identity.Caller, ref identity.UUID, c despatch.Completion, used []accounting.Quantity) (entry accounting.HistoryEntry, is bool, err error) {
	ticket := svc.Engine.Decide(func(tx *engine.Tx) {
		var m *member
		if m, err = svc.memberFor(tx, caller, ref, c.Fence); m == nil {
			return
		}
		var cpu accounting.Amount
		if i := indexOfCPU(used); i >= 0 {
			cpu = used[i].Amount
		}
		failure := &despatch.Failure{Code: despatch.CodeLost, Message: "its executor says " + string(c.Outcome)}
		if achieved(c) || m.stop != nil && c.Outcome == despatch.Abandoned {
			failure = nil
		} else if c.Failure != nil {
			*failure, m.Cause = *c.Failure, c.Cause
		}
		m.end(tx, cpu, failure)
		a := m.attempt
		entry, is = svc.entryOf(tx, tx.Session(a.Session), a, accounting.CompleteAttempt{Ref: accounting.Ref(a.Ref.String()), Outcome: accounting.Phase(c.Outcome)}), true
	})
	if !is {
		return entry, err != nil, err
	}
	return entry, true, engine.Wait(ctx, ticket)
}

func indexOfCPU(used []accounting.Quantity) int {
	return slices.IndexFunc(used, func(q accounting.Quantity) bool { return q.Name == accounting.CPUSeconds })
}

// awaitMembers stops the members of an attempt whose completion has come, and waits until they have ended.
func (svc *Service) awaitMembers(ctx context.Context, caller identity.Caller, ref identity.UUID, fence uint64) error {
	var a *Attempt
	var members []*member
	svc.Engine.Decide(func(tx *engine.Tx) {
		if a, _ = svc.attemptFor(tx, caller, ref, fence); a == nil || len(a.members) == 0 { // Complete says what is wrong
			return
		}
		for _, m := range a.members {
			if m.uninvite(tx) {
				m.end(tx, 0, nil)
			}
		}
		a.stopMembers(despatch.Stop{Reason: despatch.StopMachineFailed, Message: "machine 0 has ended", Deadline: a.StopBy(tx.Session(a.Session))})
		if members = a.members; len(members) > 0 {
			a.Waiting++
		}
	})
	if len(members) == 0 {
		return nil
	}
	defer a.heard()
	ctx, cancel := context.WithTimeout(ctx, membersTimeout)
	defer cancel()
	for _, m := range members {
		select {
		case <-m.ended:
		case <-ctx.Done():
			return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: time.Second, Detail: fmt.Sprintf("machine %d of the job hasn't stopped yet; send the completion again", m.rank)}
		}
	}
	return nil
}

// withMembers amends a completion by what the members have reported. Machine 0 only sees that another machine is
// gone; the member knows why.
func withMembers(s *store.Session, c *despatch.Completion, command *accounting.CompleteAttempt) {
	if i := indexOfCPU(command.Resources); i >= 0 {
		for _, m := range s.Attempt.Members {
			command.Resources[i].Amount = max(command.Resources[i].Amount, command.Resources[i].Amount+m.CPU) // unless it overflows
		}
	}
	if m := s.Attempt.FailedMember(); m != nil && !achieved(*c) {
		c.Outcome, c.Failure, c.ExitCode, c.Cause = despatch.Failed, m.Failure, nil, m.Cause
		command.Outcome, command.ExitCode = accounting.Phase(c.Outcome), nil
		command.Failure = &accounting.Failure{Code: m.Failure.Code, Message: m.Failure.Message}
	}
}

// loseMembersBut ends the members that an executor was given and doesn't hold.
func (svc *Service) loseMembersBut(tx *engine.Tx, held map[string]bool, e *booking.Executor) {
	for ref, m := range svc.state(tx).members {
		if m.Executor == e.ID && !held[ref.String()] && !slices.Contains(svc.state(tx).invited[e.ID], m) {
			m.lose(tx, "its executor was restarted, or never got the work")
		}
	}
}

// checkFabric refuses a fabric that makes no sense.
func checkFabric(f *despatch.Fabric) error {
	if f == nil || len(f.Machines) <= maxMachines && f.Network == "" && f.Address == "" {
		return nil
	}
	if _, err := netip.ParseAddr(f.Address); err != nil || len(f.Machines) > 0 || f.Network == "" || len(f.Network) > maxTrouble {
		return &problem.Problem{Code: problem.CodeInvalid, Field: "/fabric", Detail: fmt.Sprintf(
			"a fabric must have either up to %d machine sizes, or a network of at most %d bytes and an IP address", maxMachines, maxTrouble)}
	}
	return nil
}

// Package mobility moves sessions between sites: waiting ones to a site that can start them sooner, and all away from
// a site that is lost. The record decides who has a session (accounting.Custody); DESIGN.md gives the reasons.
package mobility

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"starling/accounting"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/node/broker/admission"
	"starling/node/broker/booking"
	"starling/node/broker/dispatch"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/node/worker"
)

// Service moves the sessions of one node.
type Service struct {
	*site.Node
	booking    *booking.Service
	dispatch   *dispatch.Service
	offers     *offers.Service
	sessions   *sessions.Service
	admission  *admission.Service
	waiting    engine.State[waiting]
	placing    site.Claims
	removed    sync.Map // the names of nodes that an operator has taken out here, while the log can't record that
	rebalancer *worker.Worker[struct{}]
}

// New returns a service. Run does its work.
func New(node *site.Node, booking *booking.Service, dispatch *dispatch.Service, offers *offers.Service, sessions *sessions.Service, admission *admission.Service) *Service {
	svc := &Service{Node: node, booking: booking, dispatch: dispatch, offers: offers, sessions: sessions, admission: admission}
	svc.rebalancer = svc.newTask("rebalance", rebalancePause, svc.rebalance)
	return svc
}

// Reset forgets the waiting sessions, before they are read anew.
func (svc *Service) Reset(tx *engine.Tx) { *svc.waiting.In(tx) = waiting{} }

// Changed keeps the record up to date with a session. It is called for every change of one.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	if !is.Custody.Kept {
		return
	}
	svc.waiting.In(tx).update(was, is)
	if mayMove(is) {
		svc.rebalancer.AddAfter(struct{}{}, rebalancePause) // most have started by then
	}
	switch {
	case !store.ChangedJob(was, is):
	case was.In(store.StageOffered):
		svc.Keep(tx, is, svc.booking.OpenSets(tx)[is.OfferSet].Origin)
	case store.Terminal(is.Phase):
		svc.End(tx, is)
	case store.PortableChanged(was, is):
		svc.Keep(tx, is, nil)
	}
}

func sessionID(id identity.UUID) accounting.SessionID { return accounting.SessionID(id.String()) }

const noLeader = "the log has no leader"

// noOffer is the cause for the log when other sites have been asked in vain.
func noOffer(v verdict.Verdict) string { return "no offer: " + string(cmp.Or(v.Cause, "error")) }

// The least time between two rounds of each task.
const (
	noticesPause   = 200 * time.Millisecond
	rebalancePause = time.Second
	takeoverPause  = time.Second
)

// Run moves sessions until ctx ends. The tasks run apart, since each may wait for a slow peer.
func (svc *Service) Run(ctx context.Context) {
	if svc.Network == nil || svc.Record.SharedVersion() == 0 {
		return
	}
	var tasks sync.WaitGroup
	defer tasks.Wait()
	tasks.Go(func() { svc.keepInSync(ctx) })
	tasks.Go(func() { svc.rebalancer.Run(ctx) })
	tasks.Go(func() { svc.FollowRecord(ctx, svc.newTask("moves", noticesPause, (&inbox{Service: svc}).read)) })
	tasks.Go(func() { svc.FollowRecord(ctx, svc.newSilenceTask()) })
	tasks.Go(func() { svc.FollowRecord(ctx, svc.newTask("takeover", takeoverPause, (&takeover{Service: svc}).look)) })
}

// newTask returns a worker that repeats a round for as long as that has something to watch.
func (svc *Service) newTask(name string, pause time.Duration, round func(context.Context) (again bool, err error)) (w *worker.Worker[struct{}]) {
	w = site.NewWorker(svc.Node, func(ctx context.Context, key struct{}) error {
		again, err := round(ctx)
		if err != nil && ctx.Err() == nil {
			svc.Log.Warn("sessions can't be moved at present", "task", name, "error", err)
		}
		if again {
			w.Add(key)
		}
		return err
	}, worker.Options[struct{}]{Name: name, Pause: pause, Retry: backoff.Backoff{Min: pause, Max: 30 * time.Second}})
	return w
}

// unlessPanicked lets a round go on with the next job after one job's panic.
func unlessPanicked(err error) error {
	if errors.Is(err, site.ErrPanicked) {
		return nil
	}
	return err
}

// record writes commands and waits until they are durable here.
func (svc *Service) record(ctx context.Context, commands ...accounting.Command) error {
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		tx.Record(commands...)
		return nil
	})
}

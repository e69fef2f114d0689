package sessions

import (
	"cmp"
	"context"
	"slices"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/broker/offers"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// GiveUp ends this node's copy of a session that another node has, or is about to have. Its program is stopped.
func (svc *Service) GiveUp(tx *engine.Tx, s *store.Session, why string) {
	svc.stop(tx, s, func(s *store.Session) {
		s.Custody.Gone = true
		store.Fire(s, store.EventMove, tx.Now())
		if s.Array != nil { // its runs go on
			a := *s.Array
			svc.Submitter.ForgetRuns(tx, s)
			a.Running, a.RunRows, s.Array = nil, 0, &a
		}
	}, "{reason}", "reason", why)
}

// Close ends a session in the phase in which the record has closed it.
func (svc *Service) Close(tx *engine.Tx, s *store.Session, epoch int, phase ivoa.SessionPhase, why string) {
	svc.stop(tx, s, func(s *store.Session) {
		store.Overrule(s, phase, tx.Now())
		s.Custody.Epoch, s.Trail[len(s.Trail)-1].Seq = epoch, uint64(epoch)*store.StepsPerEpoch+1
	}, "{reason}", "reason", why)
}

// Arrival is a session that the record has given to this node.
type Arrival struct {
	Described *store.Session // store.Portable, in its new epoch
	Attempts  int            // on record so far
	News      string         // how it came here
	// Replaces is the other node's offer set for which this one has made offers; they are given back.
	Replaces identity.UUID
	// Submitted is store.OfferSet.Submitted.
	Submitted []byte
}

// Adopt asks this site for a session that has moved here, and accepts the best offer under the session's own UUID.
// The site judges it as it would a new request. A NO is a *problem.Problem with the code CodeRefused.
func (svc *Service) Adopt(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, how offers.Asking, in Arrival) error {
	q, set, offered, err := svc.askHere(ctx, caller, req, how, in.Replaces)
	if err != nil {
		return err
	}
	defer svc.booking.Retract(set.ID)
	if len(offered) == 0 {
		return &problem.Problem{Code: problem.CodeRefused, Detail: offers.FirstError(set.Messages), Verdict: set.Verdict}
	}
	best := slices.IndexFunc(offered, func(s *store.Session) bool { return store.Affordable(in.Described, s.Costs) && !store.WantsToken(s) })
	if best < 0 {
		return problem.New(problem.CodeRefused, "%s costs more than the accepted price, or needs a token", svc.Name)
	}
	return svc.billing.Funded(ctx, q.Owners, func(f billing.Funds) error {
		return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
			offer := tx.Session(offered[best].ID)
			if offer == nil || tx.Session(in.Described.ID) != nil {
				return problem.New(problem.CodeUnavailable, "its offer has expired, or its earlier attempt here hasn't stopped yet")
			}
			return svc.adopt(tx, caller, offer, in, f, q.Rates)
		})
	})
}

func (svc *Service) adopt(tx *engine.Tx, caller identity.Caller, offer *store.Session, in Arrival, f billing.Funds, rates []accounting.ExchangeRate) error {
	now, set := tx.Now(), *svc.booking.OpenSets(tx)[offer.OfferSet]
	paid, err := svc.takeOffer(tx, offer, f)
	if err != nil {
		return err
	}
	s := store.MovedTo(offer, in.Described)
	s.Times.Hold = svc.Mint.New(now) // its first hold was voided
	s.Attempt.Number, s.Fence = in.Attempts, uint64(in.Attempts)
	takePlan(s, paid.plan, caller, now)
	paid.Apply(s, now)
	Arrive(s, in.News, tx)
	takeUnits(s, rates, now)
	if s.Held {
		s.Plan.Queued, s.Plan.Unreserved = true, true
	}
	booking.ResumePause(s, now)
	set.Offers = append(slices.Clone(set.Offers), s.ID) // so that the request stays
	set.Submitted = in.Submitted
	tx.PutOfferSet(&set)
	tx.Add(s)
	svc.Keep(tx, s, nil)
	svc.bookTaken(tx, s, paid)
	if array, run := tx.Session(s.Part.Of), tx.Session(s.ID); array.In(store.StageEnded) && array.Array != nil && run.In(store.Active) {
		svc.CancelPart(tx, run) // it has come for the cores of the cancelled runs
	}
	return nil
}

// askHere gets this site's offers for a session that exists already. It first gives back those that it holds for
// another node's offer set.
func (svc *Service) askHere(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, how offers.Asking, replaces identity.UUID) (*offers.Inquiry, *store.OfferSet, []*store.Session, error) {
	how.Purpose = offers.ToPlace
	q, err := svc.offers.Inquire(ctx, caller, req, nil, how)
	if err != nil {
		return nil, nil, nil, err
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		if set := svc.booking.OpenSets(tx)[svc.booking.SetsForPeers(tx)[replaces]]; set != nil {
			svc.booking.CloseOffers(tx, set, identity.UUID{}, store.EventReject)
		}
	})
	set, offered, err := svc.offers.Answer(ctx, caller, q, nil)
	return q, set, offered, err
}

// takenOffer is the payment for an offer whose slot goes to a session that exists already.
type takenOffer struct {
	booking.Payment
	plan   store.Plan
	shared bool // its owner's other offers had the same room, and must be held again
}

// takeOffer checks that an offer can be paid for, and frees its slot for bookTaken.
func (svc *Service) takeOffer(tx *engine.Tx, offer *store.Session, f billing.Funds) (takenOffer, error) {
	plan := offer.Plan.StartingAt(max(offer.Plan.Start, tx.Now()))
	paid, err := svc.booking.Admit(tx, offer, plan, f)
	if err != nil {
		return takenOffer{}, err
	}
	p, set := svc.booking.Pools(tx)[offer.Plan.Pool], svc.booking.OpenSets(tx)[offer.OfferSet]
	shared := p.SharesRoom(set, offer) && p.Accept(tx, offer, plan) == nil
	if shared {
		svc.booking.Unbook(tx, offer)
	}
	svc.booking.CloseOffers(tx, set, identity.UUID{}, store.EventReject)
	return takenOffer{paid, plan, shared}, nil
}

// bookTaken places the hold of a session that has taken an offer, and books it.
func (svc *Service) bookTaken(tx *engine.Tx, s *store.Session, paid takenOffer) {
	now := tx.Now()
	paid.Record(tx, s)
	p := svc.booking.Pools(tx)[s.Plan.Pool]
	if why, waits := p.PendingReason(tx, s, now); waits {
		s = tx.Change(s, func(s *store.Session) { s.Waits(why) })
	}
	if svc.booking.Book(tx, s) != nil {
		s = svc.booking.Place(tx, s, now)
	}
	if paid.shared {
		p.HoldRest(tx, string(s.Owners.User.ID), nil)
	}
	if s.Live() {
		svc.booking.Accepted(tx, s)
	}
}

// Arrive begins the trail of a session at a node that it has moved to.
func Arrive(s *store.Session, news string, tx *engine.Tx) {
	s.Trail = []store.Step{{Seq: uint64(s.Custody.Epoch)*store.StepsPerEpoch + 1, At: cmp.Or(s.Created, tx.Now()), Phase: ivoa.SessionAccepted}}
	store.Fire(s, store.EventAdmit, tx.Now())
	store.RestoreWaits(s)
	if s.Terms.News != "" {
		s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(tx.Now().Time(), ivoa.LevelInfo, store.MessageAttempt, "{change}", "change", s.Terms.News))
	}
	m := ivoa.NewMessage(tx.Now().Time(), ivoa.LevelInfo, store.MessageMoved, "{move}", "move", news)
	s.Messages = store.AppendMessage(s.Messages, m)
	store.Note(s, store.Step{At: tx.Now(), Message: m.Text})
}

package sessions

import (
	"context"
	"errors"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/documents"
	"starling/node/broker/offers"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// Direct asks and accepts the best offer in one step, here or at another node. With a
// key, the same caller's same key again, at this node, is answered with the session
// that the first made; where that was offered and never accepted, it is tried again. Where the answer is NO the error is a *problem.Problem that carries it.
func (svc *Service) Direct(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	return svc.Once(ctx, caller, key, func() (*ivoa.Session, error) { return svc.AcceptBest(ctx, caller, req, notices, key, how) })
}

// AcceptBest is Direct within Once.
func (svc *Service) AcceptBest(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	for round := 1; round < maxRounds && svc.Network != nil; round++ {
		if s, err := directly(ctx, svc, caller, ivoa.Clone(req), notices, key, how); !wasWithdrawn(err) {
			return s, err
		}
	}
	return directly(ctx, svc, caller, req, notices, key, how)
}

// ErrWouldWait is the error of a direct request that was to start at once, and has only later offers.
var ErrWouldWait = errors.New("no site would start the job at once")

var errArrayEnded = errors.New("the run's array has ended")

func hasEnded(s *store.Session) bool { return s == nil || store.Terminal(s.Phase) }

// maxRounds is how often a direct request asks for offers. Another job of the same user can displace a peer's offer
// before it is accepted.
const maxRounds = 4

func wasWithdrawn(err error) bool {
	refused, is := errors.AsType[*problem.Problem](err)
	return is && refused.Session != nil && refused.Session.Phase == ivoa.SessionExpired
}

// Once makes a session, unless the same caller's same key has made one before.
func (svc *Service) Once(ctx context.Context, caller identity.Caller, key string, make func() (*ivoa.Session, error)) (*ivoa.Session, error) {
	release := svc.claims.Claim(caller.User, key)
	defer release()
	done, err := svc.madeBefore(ctx, caller, key)
	if err != nil {
		return done, err
	}
	if done == nil {
		return make()
	}
	done.Repeated = true
	return done, nil
}

func directly(ctx context.Context, svc *Service, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (made *ivoa.Session, err error) {
	how.Purpose, how.Estimate = max(how.Purpose, offers.ToAccept), false
	q, err := svc.offers.Inquire(ctx, caller, req, notices, how)
	if err != nil {
		return nil, err
	}
	svc.offers.AskOthers(ctx, caller, q)
	var accepted *store.Session
	var refused error
	set, _, err := svc.offers.Answer(ctx, caller, q, func(tx *engine.Tx, set *store.OfferSet, sessions []*store.Session) {
		if !set.Yes() {
			return
		}
		if !how.Array.IsZero() && hasEnded(tx.Session(how.Array)) { // while the other sites were asked
			refused = errArrayEnded
			return
		}
		if how.OnlyAtOnce && q.BestWaits {
			refused = ErrWouldWait
			return
		}
		offers := ranking(set)
		svc.Remember(tx, caller, key, offers[0].id)
		if offers[0].elsewhere != nil || svc.needsTokens(sessions[0]) { // which are to be had only without the lock
			return
		}
		did := audit.Event{Caller: caller, Action: audit.ActionDirect, Object: audit.Object("session", sessions[0].ID), Rule: audit.RuleOwner}
		accepted, refused = svc.accept(tx, did, sessions[0], q.Funds, Acceptance{key: key})
	})
	if err != nil {
		return nil, err
	}
	svc.Counts.Asked(set.Yes())
	if !set.Yes() {
		return nil, SaysNo(set, q.Request)
	}
	defer func() {
		if err != nil { // nobody chooses among these offers, and they would hold their cores until they expire
			svc.Engine.Decide(func(tx *engine.Tx) { svc.offers.RejectAll(tx, caller, set) })
			_ = svc.Engine.Settle(ctx) // a retry with the same key reads them from the store
			return
		}
		made.NoOfferWarnings = !slices.ContainsFunc(set.Messages, func(m ivoa.Message) bool { return m.Level == ivoa.LevelWarn || m.Level == ivoa.LevelError })
	}()
	var missing *billing.Lacking
	switch {
	case accepted != nil:
		return documents.ViewSession(accepted, q.Request), nil
	case errors.As(refused, &missing):
		return svc.Update(ctx, caller, ranking(set)[0].id, ivoa.SetPhase(ivoa.SessionAccepted), key)
	case refused != nil:
		return nil, refused
	}
	taken, err := svc.takeBest(ctx, caller, ranking(set), key)
	if err == nil {
		taken.OfferSet = set.ID.String() // another node has put it in one of its own
	}
	return taken, err
}

// SaysNo is the NO to a direct request.
func SaysNo(set *store.OfferSet, request *ivoa.ExecutionRequest) error {
	return &problem.Problem{Code: problem.CodeRefused, Detail: "there is no offer: the messages say why", Offers: documents.ViewOfferSet(set, request, nil, nil), Verdict: set.Verdict}
}

// Remember remembers which session a caller's idempotency key is for.
func (svc *Service) Remember(tx *engine.Tx, caller identity.Caller, key string, session identity.UUID) {
	if key != "" {
		tx.Store(func(disk *store.Tx) error { return disk.PutKey(caller.User, key, session) })
	}
}

// sessionOfKey returns the zero id for a key that the caller hasn't used.
func (svc *Service) sessionOfKey(caller identity.Caller, key string) (id identity.UUID, err error) {
	if len(key) > maxKey {
		return id, problem.New(problem.CodeInvalid, "an Idempotency-Key must be at most %d bytes long", maxKey)
	}
	err = svc.Store.View(func(tx *store.Tx) error {
		id = tx.Key(caller.User, key)
		return nil
	})
	return id, err
}

// withKey lists the job that a repeated submission would return. Unlike madeBefore, it accepts no offer that was left open.
func (svc *Service) withKey(ctx context.Context, caller identity.Caller, key string) (SessionPage, error) {
	id, err := svc.sessionOfKey(caller, key)
	if err != nil || id.IsZero() {
		return SessionPage{}, err
	}
	made, err := svc.Anywhere(ctx, caller, id)
	switch {
	case problem.Is(err, problem.CodeNotFound):
		return SessionPage{}, nil
	case err != nil, slices.Contains([]ivoa.SessionPhase{ivoa.SessionOffered, ivoa.SessionExpired, ivoa.SessionRejected}, made.Phase):
		return SessionPage{}, err
	}
	return SessionPage{Sessions: []*ivoa.Session{made}}, nil
}

// madeBefore finds the session that an idempotency key has made before; nil where there
// is none, or none that was ever accepted.
func (svc *Service) madeBefore(ctx context.Context, caller identity.Caller, key string) (*ivoa.Session, error) {
	if key == "" {
		return nil, nil
	}
	id, err := svc.sessionOfKey(caller, key)
	if err != nil || id.IsZero() {
		return nil, err
	}
	if at := svc.Locate(ctx, id); at.Node != svc.Name && !at.Lost {
		return svc.takeAgain(ctx, caller, id, key)
	}
	made, err := svc.Session(ctx, caller, id)
	var gone *problem.Problem
	if errors.As(err, &gone) && gone.Code == problem.CodeNotFound { // only what was never accepted is forgotten
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	switch made.Phase {
	case ivoa.SessionOffered: // it was broken off before it was answered
		return svc.Update(ctx, caller, id, ivoa.SetPhase(ivoa.SessionAccepted), key)
	case ivoa.SessionExpired, ivoa.SessionRejected: // and can't be had any more
		return nil, nil
	}
	return made, nil
}

// Ask answers a request with offers, which are held until they expire, or with
// NO and the reasons. Other nodes are asked as well, unless it is one of them that
// asks. The answer is durable. Notices are what the decoder had to say of the
// request. The error is a *problem.Problem where the request makes no sense at all, or
// nothing can be written.
func (svc *Service) Ask(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, how offers.Asking) (*ivoa.OfferSet, error) {
	q, err := svc.offers.Inquire(ctx, caller, req, notices, how)
	if err != nil {
		return nil, err
	}
	svc.offers.AskOthers(ctx, caller, q)
	set, sessions, err := svc.offers.Answer(ctx, caller, q, nil)
	if err != nil {
		return nil, err
	}
	svc.Counts.Asked(set.Yes())
	if !q.Asked.Set.IsZero() && ctx.Err() != nil { // the node that asked waits no longer, so that nobody will hear of it
		svc.booking.Retract(set.ID)
		return nil, ctx.Err()
	}
	return documents.ViewOfferSet(set, q.Request, sessions, q.Others.Sessions(set)), nil
}

// maxKey bounds idempotency keys, in bytes.
const maxKey = 255

package recall

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/request"
	"starling/node/credentials"
	"starling/node/data/catalogue"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

const (
	// patience is how long a service may take to answer.
	patience = time.Minute
	// The pauses between two looks: a twentieth of the time that it has taken.
	shortest = 5 * scheduling.Second
	longest  = 5 * scheduling.Minute
	// silence is how long a service may not answer before a session is given up:
	// one that fails on a Saturday is back on Monday.
	silence = 2 * scheduling.Day
	// settling is how long a catalogue may take to tell where data are that have come.
	settling = scheduling.Hour
	// mostSaid is how much is told of what a service says, in bytes.
	mostSaid = 300
)

var errNowhere = errors.New("it has not provided the files' URLs yet")

// look does what is due for a session.
func (svc *Service) look(ctx context.Context, id identity.UUID) error {
	s := svc.session(id)
	if s == nil {
		return nil
	}
	as := svc.tokensOf(s)
	for _, b := range s.Bringing {
		brief, cancel := context.WithTimeout(ctx, patience)
		switch {
		case store.Terminal(s.Phase):
			svc.release(brief, s, b, as)
		case b.Renew > 0 && b.Renew <= svc.Now():
			svc.renew(brief, s, b, as)
		case !b.Here && b.Next <= svc.Now():
			svc.proceed(ctx, s, b, as)
		}
		cancel()
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := tx.Session(id); s != nil && ctx.Err() == nil {
			if at := next(s); at > 0 || store.Terminal(s.Phase) && len(s.Bringing) > 0 {
				svc.worker.AddAfter(id, max(at.Sub(tx.Now()), 1).Duration())
			}
		}
	})
	return nil
}

// session is one as it is stored, if something is to be brought for it.
func (svc *Service) session(id identity.UUID) (s *store.Session) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if found := tx.Session(id); found != nil && len(found.Bringing) > 0 {
			s = found
		}
	})
	return s
}

// tokensOf gets the tokens with which services are asked for a session, once for all of them. What
// replaces them is kept before any is used.
func (svc *Service) tokensOf(s *store.Session) catalogue.Tokens {
	var tokens credentials.Tokens
	var err error
	var once sync.Once
	return func(ctx context.Context, service string) (identity.Secret, error) {
		if len(s.BringTokens) == 0 && s.TokensOf.IsZero() || svc.Credentials == nil {
			return identity.Secret{}, nil
		}
		once.Do(func() {
			if !s.TokensOf.IsZero() {
				tokens, err = svc.dispatch.Tokens(ctx, s)
				return
			}
			tokens, err = svc.FreshTokens(ctx, s.ID)
		})
		return tokens.ForService(service), err
	}
}

// FreshTokens gets a session's own tokens for the services, if it has any. It serves one caller at a time, since the
// issuer may replace the refresh tokens.
func (svc *Service) FreshTokens(ctx context.Context, id identity.UUID) (credentials.Tokens, error) {
	defer svc.claims.Claim("tokens", id.String())()
	s := svc.session(id)
	if s == nil || len(s.BringTokens) == 0 || svc.Credentials == nil {
		return credentials.Tokens{}, nil
	}
	tokens, replaced, err := svc.Credentials.Fresh(context.WithoutCancel(ctx), id, s.BringTokens)
	if replaced != nil {
		err = errors.Join(err, svc.change(id, func(s *store.Session) { s.BringTokens = replaced }))
	}
	return tokens, err
}

// change changes a session durably, if it still is there.
func (svc *Service) change(id identity.UUID, edit func(*store.Session)) error {
	return svc.Engine.Decide(func(tx *engine.Tx) {
		if s := tx.Session(id); s != nil {
			tx.Change(s, func(s *store.Session) { s.Bringing = slices.Clone(s.Bringing); edit(s) })
		}
	}).Wait()
}

// note changes what is written down of a piece of data.
func (svc *Service) note(s *store.Session, b store.Bringing) error {
	return svc.change(s.ID, func(s *store.Session) {
		if i := slices.IndexFunc(s.Bringing, func(o store.Bringing) bool { return o.Data == b.Data }); i >= 0 {
			s.Bringing[i] = b
		}
	})
}

// proceed asks for a piece of data, or how far it is.
func (svc *Service) proceed(ctx context.Context, s *store.Session, b store.Bringing, as catalogue.Tokens) {
	now := svc.Now()
	by, found := svc.Catalogues.BringerCalled(b.Catalogue)
	if !found {
		svc.lose(s, b, "this site no longer uses that catalogue")
		return
	}
	bringer := by.Catalogue.(catalogue.Bringer)
	asked, err := svc.RequestOf(s)
	if err != nil {
		svc.lose(s, b, "the request can't be read")
		return
	}
	d := asked.Data[b.Data]
	brief, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if b.Job == "" {
		if b, err = svc.pin(brief, bringer, s, d, b, as); err == nil {
			b.Since, b.Next, b.Silent = now, now.Add(shortest), 0
			svc.log(s, svc.note(s, b))
			return
		}
	}
	var p catalogue.Progress
	if err == nil {
		p, err = bringer.Look(brief, b.Job, as)
	}
	if err == nil && p.Done && len(p.Files) == 0 {
		listing, cancel := context.WithTimeout(ctx, catalogue.MaxLookUp) // a large dataset takes minutes
		defer cancel()
		p.Files, err = catalogue.LookUp(listing, bringer, d, as)
	}
	p.Message = text.Line(p.Message, mostSaid)
	switch {
	case err != nil:
		svc.failed(ctx, s, b, err)
	case p.Failed:
		svc.lose(s, b, cmp.Or(p.Message, "it has given up"))
	case p.Done && svc.arrived(s, b, asked, p.Files):
	case p.Done:
		b.Part = 1
		svc.failed(ctx, s, b, errNowhere)
	default:
		b.Part, b.Silent = min(max(p.Part, 0), 1), 0
		b.Next = now.Add(min(max(now.Sub(b.Since)/20, shortest), longest))
		svc.log(s, svc.note(s, b))
		svc.live(s, func(tx *engine.Tx, s *store.Session) { svc.booking.DataProgress(tx, s, b.Catalogue, b.Part, p.Message) })
	}
}

// live does something with a session that hasn't ended meanwhile.
func (svc *Service) live(s *store.Session, do func(*engine.Tx, *store.Session)) {
	svc.log(s, svc.Engine.Decide(func(tx *engine.Tx) {
		if s := tx.Session(s.ID); s.In(store.Active) {
			do(tx, s)
		}
	}).Wait())
}

func (svc *Service) lose(s *store.Session, b store.Bringing, why string) {
	svc.live(s, func(tx *engine.Tx, s *store.Session) { svc.booking.DataLost(tx, s, b.Catalogue, why) })
}

// failed has a service asked again later that can't be asked now, unless there is no use in it.
func (svc *Service) failed(ctx context.Context, s *store.Session, b store.Bringing, err error) {
	if errors.Is(ctx.Err(), context.Canceled) { // the node is stopping
		return
	}
	now, token := svc.Now(), new(credentials.Error)
	b.Silent = cmp.Or(b.Silent, now)
	why := text.Line(err.Error(), mostSaid)
	if errors.Is(err, catalogue.ErrUnknown) || errors.As(err, &token) && !token.Passing() || now.Sub(b.Silent) > silence || err == errNowhere && now.Sub(b.Silent) > settling {
		svc.lose(s, b, why)
		return
	}
	if err != errNowhere {
		why = "it can't be queried at present: " + why
	}
	b.Next = now.Add(min(max(now.Sub(b.Silent), shortest), longest))
	svc.log(s, svc.note(s, b))
	svc.live(s, func(tx *engine.Tx, s *store.Session) {
		svc.booking.DataProgress(tx, s, b.Catalogue, b.Part, why)
	})
}

// arrived notes where data are that have come; false: they can't be read there yet.
func (svc *Service) arrived(s *store.Session, b store.Bringing, asked *ivoa.ExecutionRequest, files []ivoa.FoundFile) bool {
	found, err := svc.Shorten(string(s.Owners.User.ID), &ivoa.Found{Catalogue: b.Catalogue, Asked: ivoa.At(svc.Now().Time()), Files: files})
	if err != nil {
		svc.lose(s, b, err.Error())
		return true
	}
	staging, there := request.Arrived(asked.Data[b.Data], s.Staging[b.Data], *found)
	if !there {
		return false
	}
	encoded, err := ivoa.Encode(ivoa.JSON, asked)
	if err != nil {
		svc.log(s, err)
		return false
	}
	encoded = slices.Clone(encoded)
	b.Part, b.Here, b.Silent = 1, true, 0
	svc.live(s, func(tx *engine.Tx, s *store.Session) {
		tx.Store(func(disk *store.Tx) error {
			set, err := disk.OfferSet(s.OfferSet)
			if err != nil || set == nil {
				return err
			}
			set.Request = encoded
			return disk.PutOfferSet(set)
		})
		s = tx.Change(s, func(s *store.Session) {
			s.Bringing, s.Staging = slices.Clone(s.Bringing), slices.Clone(s.Staging)
			s.Staging[b.Data] = staging
			for i := range s.Bringing {
				if s.Bringing[i].Data == b.Data {
					s.Bringing[i] = b
				}
			}
			store.Fire(s, store.EventRecalled, tx.Now())
		})
		if !store.AwaitsData(s) {
			svc.booking.DataArrived(tx, s)
		}
	})
	return true
}

// release tells a service that data aren't needed any longer, unless another session needs them.
func (svc *Service) release(ctx context.Context, s *store.Session, b store.Bringing, as catalogue.Tokens) {
	defer svc.claims.Claim("", b.Catalogue+" "+b.Job)() // else two that end at once leave it to each other
	var others bool
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, o := range tx.Resident() {
			others = others || o.ID != s.ID && slices.ContainsFunc(o.Bringing, func(other store.Bringing) bool {
				return other.Job == b.Job && other.Catalogue == b.Catalogue
			})
		}
	})
	by, found := svc.Catalogues.BringerCalled(b.Catalogue)
	if found && b.Job != "" && !others {
		if err := by.Catalogue.(catalogue.Bringer).Release(ctx, b.Job, as); err != nil {
			if errors.Is(ctx.Err(), context.Canceled) {
				return
			}
			// They go by themselves when their time is over.
			svc.Log.InfoContext(ctx, "data that were brought for a session can't be released", "session", s.ID.String(), "catalogue", b.Catalogue, "error", err)
		}
	}
	svc.log(s, svc.change(s.ID, func(s *store.Session) {
		s.Bringing = slices.DeleteFunc(s.Bringing, func(o store.Bringing) bool { return o.Data == b.Data })
		if len(s.Bringing) == 0 {
			s.Bringing, s.BringTokens = nil, nil
		}
	}))
}

func (svc *Service) log(s *store.Session, err error) {
	if err != nil {
		svc.Log.Warn("what becomes of data that are brought for a session can't be written", "session", s.ID.String(), "error", err)
	}
}

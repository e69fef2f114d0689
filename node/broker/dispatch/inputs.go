package dispatch

import (
	"context"
	"slices"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/request"
	"starling/node/credentials"
	"starling/node/data/cache"
	"starling/node/data/catalogue"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/verdict"
	"starling/node/worker"
	"starling/scheduling/bandwidth"
)

// How long a signed URL is good: data may have to wait for others of their session, and come more
// slowly than was estimated. When it is over, the session is tried again, with another.
const (
	signedFor = 24 * time.Hour
	slower    = 10 // times
)

// Route says how the executor of an attempt gets its files.
type Route struct {
	svc     *Service
	session *store.Session
	model   *bandwidth.Model
	lists   bool // it reads listings
	relays  bool // it can read from the site's cache
}

// RouteOf returns the route of a session's present attempt.
func (svc *Service) RouteOf(s *store.Session) Route {
	r := Route{svc: svc, session: s}
	svc.Engine.Decide(func(tx *engine.Tx) {
		r.model = svc.state(tx).transfers
		if e := svc.booking.Executors(tx)[s.Attempt.Executor]; e != nil {
			r.lists = slices.Contains(e.Registration.Kinds, despatch.KindListing)
			r.relays = svc.Cache != nil && slices.Contains(e.Registration.Schemes, despatch.SchemeSent)
		}
	})
	return r
}

// Stage is what the executor is told of an input, but for tokens. It reads from this node what the site's
// cache takes, and gets signed URLs, never keys, for what is read with the site's own keys.
func (r Route) Stage(in request.Input) (stage despatch.Stage, err error) {
	ref := r.session.Attempt.Ref
	if stage = in.Stage; r.svc.Sessions.WorkLinks {
		stage.WorkLinks = ""
	}
	if in.Shared.Node != "" {
		parts, err := r.svc.stores.Locate(r.session, in.Shared)
		if err != nil {
			return stage, err
		}
		if parts != nil {
			if stage.File != "" && len(parts) == 1 && parts[0].At == in.Shared.Name() { // the request renames it
				parts[0].At = stage.File
			}
			stage.InPlace = &despatch.InPlace{Root: r.svc.Shared.Directory, Parts: parts}
		}
	}
	if stage.InPlace != nil {
		stage.InPlace.Bytes = in.Size
	}
	if r.relays && in.Source != "" && r.far(in.Source) && r.svc.Cache.Takes(cache.WantOf(stage)) {
		request.ByNode(&stage, ref, in.ID)
	}
	if r.lists {
		action, position := request.SplitInput(in.ID)
		stage.Listing = request.ListingPath(ref, action, position)
	} else {
		stage.Replicas = nil
	}
	good := signedFor + slower*r.session.Plan.Preparing.Duration()
	if !stage.Here && stage.Location != "" {
		stage.Location, err = r.svc.Catalogues.Sign(stage.Location, good)
	}
	for i := 0; i < len(stage.Replicas) && err == nil; i++ {
		stage.Replicas[i].Location, err = r.svc.Catalogues.Sign(stage.Replicas[i].Location, good)
	}
	return stage, err
}

func (r Route) far(source string) bool {
	return source == bandwidth.Cache || r.model.Local(source) == ""
}

// routeInputs completes the actions that stage a request's data. An executor that reads no listings gets
// an action for each file.
func (svc *Service) routeInputs(s *store.Session, asked *ivoa.ExecutionRequest, sequence []despatch.Action) (routed []despatch.Action, err error) {
	if len(asked.Data) == 0 {
		return sequence, nil
	}
	route, inputs := svc.RouteOf(s), request.InputsOf(s, asked, request.DirectoriesOf(svc.Node))
	for _, action := range sequence {
		if n, _ := request.Staged(s, action.ID); n == 0 || n > len(asked.Data) || action.Stage == nil {
			routed = append(routed, action)
			continue
		}
		if action.Stage.Files > 0 && route.lists {
			action.Stage.Listing = request.ListingPath(s.Attempt.Ref, action.ID, 0)
			routed = append(routed, action)
			continue
		}
		files, _, err := inputs.Page(action.ID, 0, catalogue.MaxInline, nil)
		if err != nil {
			return nil, err
		}
		for _, in := range files {
			stage, err := route.Stage(in)
			if err != nil {
				return nil, err
			}
			routed = append(routed, despatch.Action{ID: in.ID, Kind: despatch.ActionStageData, Stage: &stage})
		}
	}
	return routed, nil
}

// parallelTokens is how many files get their tokens from a catalogue at a time.
const parallelTokens = 16

// Authorise gives files the tokens that their servers want. The error is a *credentials.Error.
func Authorise(ctx context.Context, stages []*despatch.Stage, tokens credentials.Tokens, storage *StorageTokens) error {
	all, ctx := worker.WithContext(ctx)
	all.SetLimit(parallelTokens)
	for _, stage := range stages {
		all.Try(func() error { return authoriseFile(ctx, stage, tokens, storage) })
	}
	return all.Wait()
}

// authoriseFile fails only if none of a file's copies can have its token.
func authoriseFile(ctx context.Context, stage *despatch.Stage, tokens credentials.Tokens, storage *StorageTokens) error {
	if stage.Kind == ivoa.KindSimpleData { // no catalogue knows it, even if it lies beside a dataset
		stage.Authorization = authorization(tokens.For(stage.Location))
		return nil
	}
	t, found, err := storage.For(ctx, tokens, stage.Location)
	stage.Authorization = authorization(t, found)
	for i, r := range stage.Replicas {
		t, found, failed := storage.For(ctx, tokens, r.Location)
		if stage.Replicas[i].Authorization = authorization(t, found); failed == nil {
			err = nil
		}
	}
	return err
}

func authorization(t credentials.Token, found bool) *despatch.Authorization {
	if !found {
		return nil
	}
	return &despatch.Authorization{Scheme: despatch.SchemeBearer, Token: despatch.NewToken(t.Secret), Expires: t.Expires}
}

// DataTokens gets the tokens for a session's data, for the node itself; none, if they want none.
func DataTokens(ctx context.Context, svc *Service, s *store.Session) (credentials.Tokens, error) {
	if !store.WantsToken(s) {
		return credentials.Tokens{}, nil
	}
	return svc.freshTokens(ctx, s)
}

// NoteInputObstacle notes why a file that a session's attempt has asked for can only come later. A request that an
// order to stop has cut short shows nothing of that.
func (svc *Service) NoteInputObstacle(s *store.Session, obstacle verdict.Verdict) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if a := svc.state(tx).attempts[s.Attempt.Ref]; a != nil && a.Stop == nil && !a.membersStopped {
			a.inputObstacle = obstacle
		}
	})
}

func (a *Attempt) lacksInput() bool { return !a.inputObstacle.IsPlaced() }

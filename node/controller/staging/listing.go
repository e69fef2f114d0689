package staging

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/broker/dispatch"
	"starling/node/broker/request"
	"starling/node/credentials"
	"starling/node/problem"
	"starling/node/store"
)

// pageFiles is how many files a page of a listing has. Each may come with several tokens of 8 KiB.
const pageFiles = 200

// Listing returns a page of the files that an attempt fetches, from the one with an id on.
func (svc *Service) Listing(ctx context.Context, caller identity.Caller, ref identity.UUID, first string) (page despatch.Listing, err error) {
	s, err := dispatch.SessionFor(svc.dispatch, caller, ref)
	if err != nil {
		return page, err
	}
	p, err := svc.planOf(s)
	if err != nil {
		return page, err
	}
	inputs, next, err := svc.inputs(ctx, s, p, first, pageFiles)
	if err != nil {
		return page, err
	}
	tokens, err := svc.tokensOf(ctx, s, p)
	if err != nil {
		return page, notCached(err)
	}
	route := svc.dispatch.RouteOf(s)
	stages := make([]*despatch.Stage, len(inputs))
	page.Files = make([]despatch.Stage, len(inputs))
	for i, in := range inputs {
		stage, err := route.Stage(in)
		if problem.Is(err, problem.CodeUnavailable) {
			return page, err
		}
		if err != nil {
			return page, problem.New(problem.CodeGone, "%v", err)
		}
		page.Files[i], stages[i] = stage, &page.Files[i]
	}
	if err := dispatch.Authorise(ctx, stages, tokens, p.storage); err != nil {
		if failure := new(credentials.Error); errors.As(err, &failure) && !failure.Passing() {
			return page, problem.New(problem.CodeGone, "%v", err)
		}
		return page, notCached(err)
	}
	if action, _ := request.SplitInput(first); next > 0 {
		page.Next = request.ListingPath(s.Attempt.Ref, action, next)
	}
	return page, nil
}

// inputs reads up to limit files of an attempt, from the one with an id on.
func (svc *Service) inputs(ctx context.Context, s *store.Session, p *plan, first string, limit int) ([]request.Input, int64, error) {
	action, from := request.SplitInput(first)
	var list io.ReadSeeker
	if upload, listed := request.ListOf(s, action); listed {
		file, err := svc.openSent(ctx, s, upload)
		if err != nil {
			return nil, 0, err
		}
		defer file.Close()
		list = file
	}
	inputs, next, err := p.inputs.Page(action, from, limit, list)
	if errors.Is(err, request.ErrNoInput) || err == nil && len(inputs) == 0 {
		return nil, 0, noInput(first)
	}
	if err != nil {
		return nil, 0, problem.New(problem.CodeGone, "the files of the dataset can't be listed: %v", err)
	}
	return inputs, next, nil
}

func noInput(action string) error {
	return problem.New(problem.CodeNotFound, "this attempt has no action %q that fetches a file from its node", action)
}

// plans are those of the attempts that have asked last: an executor may ask for thousands of files.
type plans struct {
	planning sync.Mutex
	latest   *simplelru.LRU[identity.UUID, *plan]
}

const maxPlans = 64

func newPlans() plans {
	latest, _ := simplelru.NewLRU[identity.UUID, *plan](maxPlans, nil) // which is more than 0
	return plans{latest: latest}
}

// plan is what an attempt fetches, and with which tokens.
type plan struct {
	inputs  *request.Inputs
	storage *dispatch.StorageTokens
	mu      sync.Mutex
	tokens  *credentials.Tokens // nil: not asked for yet
}

func (svc *Service) planOf(s *store.Session) (*plan, error) {
	svc.planning.Lock()
	defer svc.planning.Unlock()
	if p, known := svc.latest.Get(s.Attempt.Ref); known {
		return p, nil
	}
	asked, err := svc.node.RequestOf(s)
	if err != nil {
		return nil, err
	}
	p := &plan{inputs: request.InputsOf(s, asked, request.DirectoriesOf(svc.node)), storage: dispatch.NewStorageTokens(svc.node.Credentials, svc.node.Catalogues, asked.Data)}
	svc.latest.Add(s.Attempt.Ref, p)
	return p, nil
}

// tokensOf returns the tokens of an attempt, and asks the issuer only when one has expired.
func (svc *Service) tokensOf(ctx context.Context, s *store.Session, p *plan) (credentials.Tokens, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tokens == nil || p.tokens.Expired(time.Now()) { // by the machine's clock, as whoever fetches goes by it
		fresh, err := dispatch.DataTokens(ctx, svc.dispatch, s)
		if err != nil {
			return fresh, err
		}
		p.tokens = &fresh
	}
	return *p.tokens, nil
}

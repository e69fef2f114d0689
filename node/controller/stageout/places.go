package stageout

import (
	"context"
	"sync"

	"starling/accounting"
)

// places are for the sessions whose results are sent at a time. One user has a quarter of them at
// most: her servers may take all the time that they want, and nobody else waits for them.
type places struct {
	all   chan struct{}
	mu    sync.Mutex
	users map[accounting.OwnerID]*share
}

// share is what one user has of the places.
type share struct {
	taken chan struct{}
	of    int // sessions that have a place or wait for one
}

func newPlaces(n int) *places {
	return &places{all: make(chan struct{}, max(1, n)), users: map[accounting.OwnerID]*share{}}
}

// with does something once there is a place for a user's session, unless ctx ends before.
func (p *places) with(ctx context.Context, user accounting.OwnerID, do func()) {
	own := p.enter(user)
	defer p.leave(user)
	for _, place := range []chan struct{}{own.taken, p.all} {
		select {
		case <-ctx.Done():
			return
		case place <- struct{}{}:
			defer func() { <-place }()
		}
	}
	do()
}

func (p *places) enter(user accounting.OwnerID) *share {
	p.mu.Lock()
	defer p.mu.Unlock()
	own := p.users[user]
	if own == nil {
		own = &share{taken: make(chan struct{}, max(1, cap(p.all)/4))}
		p.users[user] = own
	}
	own.of++
	return own
}

func (p *places) leave(user accounting.OwnerID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.users[user].of--; p.users[user].of == 0 {
		delete(p.users, user)
	}
}

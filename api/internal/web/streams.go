package web

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"starling/node/problem"
)

// Streams counts what stays open for long, so that it can be bounded and ended: all,
// and those of one user, or of whatever else they are counted by.
type Streams struct {
	limit, PerUser int
	ended          context.Context
	End            context.CancelFunc

	mu     sync.Mutex
	total  int
	ofUser map[string]int
}

func NewStreams(limit, perUser int) *Streams {
	s := &Streams{limit: limit, PerUser: perUser, ofUser: make(map[string]int)}
	s.ended, s.End = context.WithCancel(context.Background())
	return s
}

// Enter takes a place for a user's stream, or says why there is none. The
// caller leaves when the stream ends.
func (s *Streams) Enter(user string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ofUser[user] >= s.PerUser {
		return &Fault{Status: http.StatusTooManyRequests, Code: "limit", Retry: 10 * time.Second,
			Detail: fmt.Sprintf("you have %d streams open, which is all that one user may have; close some", s.PerUser)}
	}
	if s.total >= s.limit {
		return &Fault{Status: http.StatusServiceUnavailable, Code: "unavailable", Retry: 10 * time.Second,
			OfNode: true, Detail: problem.ThisNode + " can't open more streams at the moment; try again later"}
	}
	s.total++
	s.ofUser[user]++
	return nil
}

func (s *Streams) Leave(user string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.total--
	if s.ofUser[user]--; s.ofUser[user] == 0 {
		delete(s.ofUser, user)
	}
}

func (s *Streams) Open() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.total
}

// Until returns a context that also ends when the server stops. The caller
// calls done.
func (s *Streams) Until(ctx context.Context) (_ context.Context, done func()) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.ended, cancel)
	return ctx, func() { stop(); cancel() }
}

// Stopping reports whether the server has been told to end its streams.
func (s *Streams) Stopping() bool { return s.ended.Err() != nil }

package worker

import (
	"context"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// A Group runs functions side by side, like an errgroup.Group. But a panic in one of them is raised in the goroutine that
// waits, where a worker or a server recovers from it. The zero value is ready for use.
type Group struct {
	group    errgroup.Group
	cancel   context.CancelCauseFunc // may be nil
	failed   atomic.Pointer[error]
	panicked atomic.Pointer[Panic]
}

// WithContext returns a group, and a context that ends with the group's first error or panic, or when Wait returns.
func WithContext(ctx context.Context) (*Group, context.Context) {
	ctx, cancel := context.WithCancelCause(ctx)
	return &Group{cancel: cancel}, ctx
}

// SetLimit has Go and Try wait while so many functions are running.
func (g *Group) SetLimit(n int) { g.group.SetLimit(n) }

// Go calls a function in a new goroutine.
func (g *Group) Go(do func()) {
	g.Try(func() error {
		do()
		return nil
	})
}

// Try is Go for a function that can fail.
func (g *Group) Try(do func() error) {
	g.group.Go(func() error {
		var err error
		if p := Catch(func() { err = do() }); p != nil {
			g.panicked.CompareAndSwap(nil, p)
			g.stop(nil)
		}
		if err != nil {
			g.failed.CompareAndSwap(nil, &err) // before the others fail because their context has ended
			g.stop(err)
		}
		return nil
	})
}

// Wait waits for all functions. It then raises the first panic, or returns the first error.
func (g *Group) Wait() error {
	_ = g.group.Wait() // its functions return nil
	g.stop(nil)
	if p := g.panicked.Load(); p != nil {
		panic(p)
	}
	if err := g.failed.Load(); err != nil {
		return *err
	}
	return nil
}

func (g *Group) stop(cause error) {
	if g.cancel != nil {
		g.cancel(cause)
	}
}

package client

import (
	"context"
	"sync"
)

// InOrder calls work for up to limit items at a time, so that their round trips overlap, and use for each result in the
// order of the items, in the caller's goroutine. The first error of use ends it. No work outlasts it.
func InOrder[I, T any](ctx context.Context, items []I, limit int, work func(context.Context, I) T, use func(I, T) error) error {
	var working sync.WaitGroup
	defer working.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var coming []chan T
	for i, item := range items {
		for len(coming) < limit && i+len(coming) < len(items) {
			next, result := items[i+len(coming)], make(chan T, 1)
			coming = append(coming, result)
			working.Go(func() { result <- work(ctx, next) })
		}
		if err := use(item, <-coming[0]); err != nil {
			return err
		}
		coming = coming[1:]
	}
	return nil
}

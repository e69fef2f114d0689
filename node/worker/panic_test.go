package worker

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func plantedFault() { panic("planted") }

func TestAPanicEndsOnlyItsCallWhichIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var bad, good atomic.Int64
		panics := make(chan *Panic, 10)
		w := New(func(_ context.Context, key string) error {
			if key == "good" {
				good.Add(1)
			} else if bad.Add(1) < 3 {
				plantedFault()
			}
			return nil
		}, Options[string]{MaxCalls: 1, OnPanic: func(p *Panic) { panics <- p }})
		w.Add("bad")
		w.Add("good")
		go w.Run(t.Context())

		synctest.Wait()
		assert.Equal(t, []int64{1, 1}, []int64{bad.Load(), good.Load()}, "the key backs off, and the next has its turn")
		time.Sleep(time.Minute)
		assert.EqualValues(t, 3, bad.Load())
		require.Len(t, panics, 2)
		assert.Contains(t, string((<-panics).Stack), "plantedFault")
	})
}

func TestAGroupRaisesAChildsPanicInItsParentOnceAllHaveEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ended atomic.Bool
		p := Catch(func() {
			var outer Group
			outer.Go(func() {
				var inner Group
				inner.Go(plantedFault)
				inner.Wait()
			})
			outer.Go(func() { time.Sleep(time.Hour); ended.Store(true) })
			outer.Wait()
		})
		require.NotNil(t, p)
		assert.Equal(t, "planted", p.Value)
		assert.Contains(t, string(p.Stack), "plantedFault")
		assert.True(t, ended.Load())
	})
}

func TestAnErrorOrAPanicEndsTheContextOfAGroup(t *testing.T) {
	down := errors.New("down")
	group, ctx := WithContext(t.Context())
	group.Go(func() { <-ctx.Done() })
	group.Try(func() error { return down })
	assert.Equal(t, down, group.Wait())

	group, ctx = WithContext(t.Context())
	group.Try(func() error { return down })
	group.Go(func() { <-ctx.Done(); plantedFault() })
	assert.NotNil(t, Catch(func() { group.Wait() }), "an earlier error hides no panic")

	group, ctx = WithContext(t.Context())
	group.Go(func() { <-ctx.Done() })
	group.Go(plantedFault)
	assert.NotNil(t, Catch(func() { group.Wait() }))
}

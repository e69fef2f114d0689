package backoff

import (
	"context"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestDelaysDoubleUpToTheLimitAndStartAgain(t *testing.T) {
	b := Backoff{Min: 1, Max: 5}
	assert.Equal(t, []time.Duration{1, 2, 4, 5, 5}, []time.Duration{b.Next(), b.Next(), b.Next(), b.Next(), b.Peek()})
	b.Reset()
	assert.Equal(t, time.Duration(1), b.Next())
}

func TestDelaysDoNotOverflow(t *testing.T) {
	for _, n := range []int{34, 63, 64, math.MaxInt} {
		assert.Equal(t, time.Duration(math.MaxInt64), Delay(time.Second, math.MaxInt64, n), n)
	}
	assert.Zero(t, Delay(0, time.Second, 100))
}

func TestJitterTakesAtMostHalf(t *testing.T) {
	b := Backoff{Min: time.Second, Max: time.Second, Jitter: true}
	seen := map[time.Duration]bool{}
	for range 100 {
		d := b.Next()
		seen[d] = true
		assert.True(t, d >= time.Second/2 && d <= time.Second, d)
	}
	assert.Greater(t, len(seen), 1)
}

func TestSleepEndsWithTheContextOrWhenWoken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		wake := make(chan struct{}, 1)
		wake <- struct{}{}
		b := Backoff{Min: 2 * time.Second, Max: time.Hour}
		assert.True(t, SleepOrWake(ctx, time.Hour, wake))
		assert.True(t, b.Wait(ctx))
		assert.False(t, b.Wait(ctx))
		assert.Equal(t, 3*time.Second, time.Since(began))
	})
}

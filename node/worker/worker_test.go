package worker

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/backoff"
)

// Each call takes 10 s. "a@3" is key a at second 3, and "a@3+5" adds it then with a delay of 5 s.
func TestWhenKeysAreCalled(t *testing.T) {
	retry := Options[string]{Retry: backoff.Backoff{Min: 10 * time.Second, Max: 25 * time.Second}}
	for claim, tt := range map[string]struct {
		options           Options[string]
		adds, fails, want string
	}{
		"keys run side by side":                 {adds: "a@0 b@0", want: "a@0 b@0"},
		"adds during a call make one more call": {adds: "a@0 a@1 a@2", want: "a@0 a@10"},
		"a delay outlasts the running call":     {adds: "a@0 a@1+30", want: "a@0 a@31"},
		"the earliest time serves all":          {adds: "a@0+50 a@1+20 a@2+90 b@3+50 b@4", want: "b@4 a@21"},
		"a queued key keeps its place":          {options: Options[string]{MaxCalls: 1}, adds: "c@0 b@0 a@0 b@1", want: "c@0 b@10 a@20"},
		"a busy key lets others in":             {options: Options[string]{MaxCalls: 1}, adds: "a@0 a@1 b@2", want: "a@0 b@10 a@20"},
		"a pause gathers adds":                  {options: Options[string]{Pause: 5 * time.Second}, adds: "a@0 a@11 a@12 a@40", want: "a@0 a@15 a@40"},
		"back-off doubles up to its limit":      {options: retry, adds: "a@0", fails: "a@0 a@20 a@50", want: "a@0 a@20 a@50 a@85"},
		"an add doesn't shorten the back-off":   {options: retry, adds: "a@0 a@5 a@15", fails: "a@0", want: "a@0 a@20"},
		"a success resets the back-off":         {options: retry, adds: "a@0 a@25", fails: "a@0 a@30", want: "a@0 a@20 a@30 a@50"},
		"back-off takes no place":               {options: Options[string]{MaxCalls: 1}, adds: "a@0 b@0", fails: "a@0", want: "a@0 b@10 a@20"},
		"a full group delays no other": {
			options: Options[string]{MaxCalls: 2, MaxPerGroup: 1, Group: func(key string) string { return key[:1] }},
			adds:    "a1@0 a2@0 a3@0 b@1 c@2", want: "a1@0 b@1 c@10 a2@11 a3@21",
		},
	} {
		t.Run(claim, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var mu sync.Mutex
				var calls []string
				start := time.Now()
				w := New(func(_ context.Context, key string) error {
					call := fmt.Sprintf("%s@%g", key, time.Since(start).Seconds())
					time.Sleep(10 * time.Second)
					mu.Lock()
					defer mu.Unlock()
					if calls = append(calls, call); strings.Contains(tt.fails+" ", call+" ") {
						return errors.New("down")
					}
					return nil
				}, tt.options)
				go w.Run(t.Context())
				for add := range strings.FieldsSeq(tt.adds) {
					var at, delay time.Duration
					key, when, _ := strings.Cut(add, "@")
					_, err := fmt.Sscanf(when+"+0", "%d+%d", &at, &delay)
					require.NoError(t, err)
					time.Sleep(at*time.Second - time.Since(start))
					w.AddAfter(key, delay*time.Second)
				}
				time.Sleep(time.Hour)
				synctest.Wait()
				assert.ElementsMatch(t, strings.Fields(tt.want), calls)
				assert.Zero(t, len(w.items)+len(w.queue.groups)+w.delayed.Len(), "an idle worker keeps nothing")
			})
		})
	}
}

func TestRunWaitsForItsCallsAndBeginsNoMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ended []int
		w := New(func(ctx context.Context, key int) error {
			<-ctx.Done()
			time.Sleep(time.Second)
			ended = append(ended, key)
			return nil
		}, Options[int]{MaxCalls: 1})
		w.Add(1)
		w.Add(2)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		w.Run(ctx)
		assert.Equal(t, []int{1}, ended)
	})
}

func TestEachWorkerHasItsMetrics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		registry := prometheus.NewPedanticRegistry()
		do := func(ctx context.Context, key int) error {
			if backoff.Sleep(ctx, 10*time.Second); key == 0 {
				return errors.New("down")
			}
			return nil
		}
		New(do, Options[int]{Name: "idle", Metrics: registry})
		w := New(do, Options[int]{Name: "busy", Metrics: registry, MaxCalls: 1})
		for key := range 5 {
			w.Add(key)
		}
		go w.Run(t.Context())
		time.Sleep(25 * time.Second)

		families, err := registry.Gather()
		require.NoError(t, err)
		got := map[string][]float64{} // of busy, and of idle
		for _, family := range families {
			name := strings.TrimPrefix(family.GetName(), "starling_worker_")
			for _, m := range family.Metric {
				got[name] = append(got[name], m.GetGauge().GetValue()+m.GetCounter().GetValue())
			}
		}
		assert.Equal(t, map[string][]float64{
			"queued": {3, 0}, "running": {1, 0}, "calls_total": {2, 0}, "failures_total": {1, 0}, "seconds_total": {20, 0},
		}, got)
	})
}

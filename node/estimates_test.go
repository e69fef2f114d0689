package node

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
)

// estimating lends a batch system that others fill until a time, and that answers shapes with a function.
func (w *world) estimating(until time.Time, answer func(despatch.Shape) despatch.Estimate) identity.UUID {
	e := w.lend(w.expecting(until), func(r *despatch.Registration) { r.Elsewhere, r.Estimates = true, true })
	ctx, cancel := context.WithCancel(context.Background())
	var polling sync.WaitGroup
	w.t.Cleanup(func() { cancel(); polling.Wait() })
	polling.Go(func() {
		for estimates := []despatch.Estimate(nil); ctx.Err() == nil; {
			shapes, err := w.Dispatch.Estimates(ctx, robot, e, estimates, time.Minute)
			if !assert.NoError(w.t, err) {
				return
			}
			estimates = nil
			for _, shape := range shapes {
				estimate := answer(shape)
				estimate.ID = shape.ID
				estimates = append(estimates, estimate)
			}
		}
	})
	synctest.Wait()
	return e
}

func TestTheEstimateOfABatchSystemReplacesWhatItExpects(t *testing.T) {
	const never = 400 * 24 * time.Hour
	for name, c := range map[string]struct{ expected, estimated time.Duration }{
		"later":              {time.Second, 2 * time.Hour},
		"earlier":            {5 * time.Hour, 2 * time.Hour},
		"at once":            {5 * time.Hour, 0},
		"others stay unseen": {never, 2 * time.Hour},
		"beyond the horizon": {time.Second, 100 * 24 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := onlyLent(t)
				now := w.site.Now().Time()
				e := w.estimating(now.Add(c.expected), func(despatch.Shape) despatch.Estimate { return despatch.Estimate{Start: now.Add(c.estimated)} })
				s := w.offer(alice, request(2))
				assert.WithinDuration(t, now.Add(c.estimated), startOf(t, s), time.Second)
				_, err := w.update(alice, s, ivoa.SessionAccepted)
				require.NoError(t, err)
				assert.NotNil(t, w.pollFor(e), "it joins the batch system's queue at once")
			})
		})
	}
}

func TestEstimatesAreCachedByShape(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		now := w.site.Now().Time()
		var asked atomic.Int64
		w.estimating(now.Add(time.Second), func(shape despatch.Shape) despatch.Estimate {
			asked.Add(1)
			return despatch.Estimate{Start: now.Add(time.Duration(shape.Resources.Cores) * time.Hour)}
		})
		for _, cores := range []int64{1, 2, 1, 2} {
			assert.Equal(t, now.Add(time.Duration(cores)*time.Hour), startOf(t, w.offer(alice, request(cores))))
		}
		assert.EqualValues(t, 2, asked.Load())
		time.Sleep(20 * time.Second)
		w.offer(alice, request(1))
		assert.EqualValues(t, 3, asked.Load())
	})
}

func TestABatchSystemThatHangsDelaysOffersOnlyAtFirst(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		free := w.site.Now().Time().Add(time.Hour)
		w.estimating(free, func(despatch.Shape) despatch.Estimate {
			time.Sleep(time.Minute)
			return despatch.Estimate{}
		})
		assert.Equal(t, free, startOf(t, w.offer(alice, request(1))))
		time.Sleep(5 * time.Second)
		before := time.Now()
		w.offer(alice, request(2))
		assert.Zero(t, time.Since(before))
	})
}

func TestPromise9ABatchSystemSaysWhyNot(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		now := w.site.Now().Time()
		w.estimating(now.Add(time.Second), func(shape despatch.Shape) despatch.Estimate {
			if shape.Resources.Cores > 1 {
				return despatch.Estimate{Refusal: "too many\ncores"}
			}
			return despatch.Estimate{Start: now.Add(2 * time.Hour)}
		})
		no := func(req *ivoa.ExecutionRequest) (text string) {
			set := w.askedWith(alice, req, offers.Asking{})
			require.Empty(t, set.Offers)
			for _, m := range set.Meta.Messages {
				text += m.Text + "\n"
			}
			return text
		}
		assert.Contains(t, no(request(2)), "its batch system would refuse the job: too many cores")
		assert.Contains(t, no(request(1, w.startingWithin(time.Hour))), "the estimate is "+ivoa.FormatInstant(now.Add(2*time.Hour)))
		w.lend(func(r *despatch.Registration) { r.MaxWalltimeSeconds = 1 })
		assert.Contains(t, no(request(1)), "but a job here gets at most 1s")
	})
}

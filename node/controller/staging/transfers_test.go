package staging

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/node/data/blob"
	"starling/node/site"
)

type currentRecord struct{ site.Record }

func (currentRecord) Barrier(context.Context) error { return nil }

func TestAnAwaitedFileOvertakesThoseFetchedAheadAndComesOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		svc := New(site.New(site.Options{Record: currentRecord{}}, 0), nil, nil, nil)
		const files = 100
		var fetched atomic.Int32
		transfer := func(i int) *borrowing {
			return &borrowing{file: blob.File{Name: strconv.Itoa(i)}, get: func(context.Context) error {
				time.Sleep(time.Second)
				fetched.Add(1)
				return nil
			}}
		}
		for i := range files {
			svc.begin(transfer(i), false)
		}
		go svc.Run(t.Context())

		began := time.Now()
		assert.NoError(t, svc.await(t.Context(), transfer(files-1)))
		assert.Equal(t, 2*time.Second, time.Since(began))
		time.Sleep(time.Minute)
		assert.EqualValues(t, files, fetched.Load())
	})
}

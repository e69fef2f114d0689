package consensus

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"
	"golang.org/x/sync/errgroup"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/wire"
	"starling/consensus/consensustest"
	"starling/consensus/entries"
	"starling/consensus/outbox"
	"starling/consensus/statedb"
)

func TestWhatIsAppendedIsAppliedOnce(t *testing.T) {
	w := newWorld(t)
	w.openLog()
	w.log.Start(context.Background())
	for n := range 20 {
		w.append(consensustest.Run(n)...)
	}
	w.barrier()
	assert.Equal(t, map[accounting.Phase]int{accounting.Completed: 20}, w.histories())
	assert.Equal(t, accounting.Decimal("20"), w.charged())
	assert.Equal(t, uint64(80), w.log.Status().Applied)
	assert.Zero(t, w.log.Status().Outbox.Depth)
	assert.NoError(t, w.log.Err())
}

// Who goes back to an older program loses nothing: what that one can't read waits, and all
// that comes after it.
func TestARecordOfALaterProgramStopsTheLog(t *testing.T) {
	w := newWorld(t)
	w.openLog()
	w.append(consensustest.Run(1)...)
	require.NoError(t, w.db.Update(func(tx *bbolt.Tx) error {
		_, err := w.outbox.AppendEncoded(tx, []byte(`{"v":99,"type":"later"}`))
		return err
	}))
	w.append(consensustest.Run(3)...)
	w.log.Start(context.Background())
	require.Eventually(t, func() bool { return w.log.Err() != nil }, patience, time.Millisecond)
	assert.ErrorIs(t, w.log.Err(), entries.ErrTooNew)
	rejected, err := w.log.Rejections(10)
	require.NoError(t, err)
	assert.Empty(t, rejected)
	waiting, _, err := w.outbox.Depth()
	require.NoError(t, err)
	assert.GreaterOrEqual(t, waiting, 5)
}

func TestARefusedRecordDoesNotStopTheLog(t *testing.T) {
	w := newWorld(t)
	registry := prometheus.NewRegistry()
	var err error
	w.log, err = OpenLocal(Options{
		Node: "a", Dir: w.dir, Outbox: w.outbox, Log: slog.New(slog.NewTextHandler(io.Discard, nil)), Registerer: registry,
	})
	require.NoError(t, err)
	w.log.Start(context.Background())
	w.append(consensustest.Run(1)...)
	other := consensustest.Complete(1, nil)
	other.Outcome = accounting.Failed
	w.append(other)                                                                              // another completion
	w.append(consensustest.Complete(2, nil))                                                     // of nothing
	w.append(consensustest.Complete(1, consensustest.Run(1)[0].(accounting.PlaceHold).Estimate)) // a duplicate is no refusal
	w.append(consensustest.Run(3)...)
	w.barrier()

	assert.Equal(t, map[accounting.Phase]int{accounting.Completed: 2}, w.histories())
	assert.Equal(t, accounting.Decimal("2"), w.charged())
	rejected, err := w.log.Rejections(10)
	require.NoError(t, err)
	require.Len(t, rejected, 2)
	assert.Contains(t, rejected[0].Reason, "not found")
	assert.Contains(t, rejected[1].Reason, "conflict")
	assert.Equal(t, entries.Sequence(5), rejected[1].Sequence)
	assert.Contains(t, rejected[1].Command, `"outcome":"FAILED"`)
	counters := gather(t, registry)
	assert.Equal(t, 2.0, counters["starling_log_records_rejected_total"])
	assert.Equal(t, 11.0, counters["starling_log_records_applied_total"])
	assert.Contains(t, counters, "starling_outbox_depth")
	w.restart()
	assert.Empty(t, gather(t, registry), "a closed log leaves the registry")
}

// gather is what a registry would show: counters by name, the rest as zero.
func gather(t *testing.T, registry *prometheus.Registry) map[string]float64 {
	families, err := registry.Gather()
	require.NoError(t, err)
	values := make(map[string]float64)
	for _, family := range families {
		values[family.GetName()] = family.GetMetric()[0].GetCounter().GetValue()
	}
	return values
}

func TestACommandOutOfBoundsIsTheAppendersMistake(t *testing.T) {
	w := newWorld(t)
	err := w.db.Update(func(tx *bbolt.Tx) error {
		_, err := w.outbox.Append(tx, accounting.VoidHold{})
		return err
	})
	require.ErrorIs(t, err, accounting.ErrInvalid)
	depth, _, err := w.outbox.Depth()
	require.NoError(t, err)
	assert.Zero(t, depth)
}

func TestAppendsTrimWhatIsApplied(t *testing.T) {
	w := newWorld(t)
	w.openLog()
	stored := func() (n int) {
		require.NoError(t, w.db.View(func(tx *bbolt.Tx) error {
			n = tx.Bucket(outbox.OutboxBucket).Stats().KeyN
			return nil
		}))
		return n
	}
	for n := range 10 {
		w.append(consensustest.Run(n)...)
	}
	assert.Equal(t, 40, stored())
	_, err := w.log.step()
	require.NoError(t, err)
	assert.Equal(t, 40, stored(), "trimming costs no transaction of its own")
	assert.Zero(t, w.log.Status().Outbox.Depth)
	last := w.append(consensustest.Run(10)...)
	assert.Equal(t, entries.Sequence(44), last)
	assert.Equal(t, 4, stored())
	assert.Equal(t, 4, w.log.Status().Outbox.Depth)
}

func TestTheOutboxTellsItsAge(t *testing.T) {
	w := newWorld(t)
	clock := time.Unix(1000, 0)
	w.outbox.Now = func() time.Time { return clock }
	w.append(consensustest.Run(1)...)
	clock = clock.Add(90 * time.Second)
	w.append(consensustest.Run(2)...)
	depth, oldest, err := w.outbox.Depth()
	require.NoError(t, err)
	assert.Equal(t, 8, depth)
	assert.Equal(t, 90*time.Second, oldest)
	w.openLog()
	assert.Equal(t, Status{Node: "a", Role: "leader", Leader: "a", Outbox: wire.OutboxStatus{Depth: 8, OldestSeconds: 90}}, w.log.Status())
	_, err = w.log.step()
	require.NoError(t, err)
	assert.Equal(t, Status{Node: "a", Role: "leader", Leader: "a", Applied: 8, Commit: 8}, w.log.Status())
}

// Many writers, each of whom reads its own write.
func TestABarrierMakesOnesOwnWritesVisible(t *testing.T) {
	w := newWorld(t)
	w.openLog()
	w.log.linger = time.Hour // only a barrier ends it
	w.log.Start(context.Background())
	var group errgroup.Group
	for n := range 16 {
		group.Go(func() error {
			for i := range 5 {
				id := n*100 + i
				err := w.db.Batch(func(tx *bbolt.Tx) error {
					_, err := w.outbox.Append(tx, consensustest.Run(id)...)
					return err
				})
				if err != nil {
					return err
				}
				if err := w.log.Barrier(context.Background()); err != nil {
					return err
				}
				err = w.log.View(context.Background(), func(v accounting.View) error {
					_, err := ledger.History(v, accounting.Everyone(), consensustest.Ref(id))
					return err
				})
				if err != nil {
					return err
				}
			}
			return nil
		})
	}
	require.NoError(t, group.Wait())
	assert.Equal(t, accounting.Decimal("80"), w.charged())
}

func TestAClosedLogSaysSo(t *testing.T) {
	w := newWorld(t)
	w.openLog()
	ctx, cancel := context.WithCancel(context.Background())
	w.log.Start(ctx)
	w.log.Start(ctx) // does nothing
	w.append(consensustest.Run(1)...)
	w.barrier()
	log := w.log
	waiting := make(chan error)
	log.apply = func(entries.StoreID, []entries.Record) (statedb.Outcome, error) { return statedb.Outcome{}, errCrash }
	w.append(consensustest.Run(2)...)
	go func() { waiting <- log.Barrier(context.Background()) }()
	require.NoError(t, log.Close())
	require.ErrorIs(t, <-waiting, entries.ErrClosed)
	require.NoError(t, log.Close())
	cancel()
	assert.ErrorIs(t, log.View(context.Background(), func(accounting.View) error { return nil }), entries.ErrClosed)
	assert.ErrorIs(t, log.Barrier(context.Background()), entries.ErrClosed)
	log.Start(context.Background())
	assert.ErrorIs(t, log.View(ctx, nil), context.Canceled)
}

func TestALogEndsWithItsContext(t *testing.T) {
	w := newWorld(t)
	w.openLog()
	ctx, cancel := context.WithCancel(context.Background())
	w.log.Start(ctx)
	cancel()
	<-w.log.done
	w.append(consensustest.Run(1)...)
	assert.Equal(t, 4, w.log.Status().Outbox.Depth, "it waits for the next start")
	assert.ErrorIs(t, w.log.Barrier(context.Background()), entries.ErrClosed)
}

func TestTheStateOfANodeThatIsDownCanBeInspected(t *testing.T) {
	w := drained(t, 2)
	require.NoError(t, statedb.Inspect(w.dir, func(v accounting.View) error {
		list, _, err := ledger.Histories(v, accounting.HistoryFilter{Caller: accounting.Everyone()}, "", 0)
		assert.Len(t, list, 2)
		return errors.Join(err, ledger.Audit(v))
	}))
	assert.Error(t, statedb.Inspect(t.TempDir(), nil))
}

func TestABarrierOnALogThatNeverStartedEndsWithIt(t *testing.T) {
	w := newWorld(t)
	w.openLog()
	w.append(consensustest.Run(1)...)
	waiting := make(chan error)
	go func() { waiting <- w.log.Barrier(context.Background()) }()
	<-w.log.hurry // it waits now
	require.NoError(t, w.log.Close())
	require.ErrorIs(t, <-waiting, entries.ErrClosed)
}

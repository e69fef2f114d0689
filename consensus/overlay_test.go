package consensus

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"
	"pgregory.net/rapid"

	"starling/accounting"
	"starling/accounting/accountingtest"
	"starling/accounting/ledger"
	"starling/consensus/boltfile"
	"starling/consensus/consensustest"
	"starling/consensus/entries"
	"starling/consensus/outbox"
)

// overlaidBy reads a log with its outbox on top.
func overlaidBy(t require.TestingT, log interface {
	Overlaid(context.Context, func(accounting.View, outbox.Overlay) error) error
}) (dump string, info outbox.Overlay) {
	require.NoError(t, log.Overlaid(context.Background(), func(v accounting.View, o outbox.Overlay) error {
		dump, info = string(accountingtest.Dump(v)), o
		return nil
	}))
	return dump, info
}

// drainSome applies so many records that wait.
func (w *world) drainSome(most int) {
	batch, _, err := w.outbox.After(w.log.applied, most, batchBytes)
	require.NoError(w.t, err)
	if len(batch) == 0 {
		return
	}
	done, err := w.log.apply(w.log.store, batch)
	require.NoError(w.t, err)
	w.log.advance(done.Applied, done.Index)
}

// The outbox over the state reads the same as the state with all of it applied,
// whatever waits, is refused, or is applied in the meantime, here or for others.
func TestAnOverlayReadsAsIfAllWereApplied(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		w := &world{t: t, dir: consensustest.Dir(t), noSync: true}
		w.openStore()
		w.openLog()
		defer w.close()
		var logged, waiting []accounting.Command
		others := entries.Sequence(0)
		some := func(rt *rapid.T) []accounting.Command {
			// Some are refused, since what they are about isn't there, or is there twice.
			return consensustest.Run(rapid.IntRange(0, 5).Draw(rt, "session"))[rapid.IntRange(0, 3).Draw(rt, "first"):]
		}
		read := func(rt *rapid.T) {
			want := accountingtest.NewMap()
			for _, c := range slices.Concat(logged, waiting) {
				if _, err := ledger.Apply(want, c); err != nil {
					require.True(rt, accounting.Refused(err))
				}
			}
			dump, info := overlaidBy(rt, w.log)
			require.Equal(rt, string(accountingtest.Dump(want)), dump)
			require.Equal(rt, len(waiting), info.Pending)
			require.Zero(rt, info.Omitted)
		}
		rt.Repeat(map[string]func(*rapid.T){
			"append": func(rt *rapid.T) {
				commands := some(rt)
				w.append(commands...)
				waiting = append(waiting, commands...)
			},
			"drain": func(rt *rapid.T) {
				most := min(rapid.IntRange(1, 6).Draw(rt, "records"), len(waiting))
				w.drainSome(most)
				w.append() // trims
				logged, waiting = append(logged, waiting[:most]...), waiting[most:]
			},
			"others": func(rt *rapid.T) {
				var batch []entries.Record
				for _, c := range some(rt) {
					data, err := accounting.Encode(c)
					require.NoError(rt, err)
					others++
					batch = append(batch, entries.Record{Sequence: others, Command: data})
					logged = append(logged, c)
				}
				_, err := w.log.apply("another", batch)
				require.NoError(rt, err)
			},
			"read": read,
		})
		read(rt)
	})
}

// What was applied once for a reader is not applied again for the next, as long
// as the state stays as it is.
func TestAnOverlayGoesOnWhereItWas(t *testing.T) {
	w := newWorld(t)
	w.openLog()
	w.append(consensustest.Run(0)...)
	overlaidBy(t, w.log)
	first := w.log.overlays.Newest.Load()
	require.EqualValues(t, 4, first.Last)
	overlaidBy(t, w.log)
	assert.Same(t, first, w.log.overlays.Newest.Load(), "nothing new, nothing done")
	w.append(consensustest.Run(1)...)
	assert.EqualValues(t, 4, first.Last)
	_, info := overlaidBy(t, w.log)
	assert.Equal(t, outbox.Overlay{Pending: 8}, info)
	assert.EqualValues(t, 2, w.log.overlays.Rounds.Load())

	w.log.Start(context.Background())
	w.barrier()
	assert.Nil(t, w.log.overlays.Newest.Load(), "the memory is given back")
	_, info = overlaidBy(t, w.log)
	assert.Equal(t, outbox.Overlay{Index: 8}, info)
	assert.EqualValues(t, 2, w.log.overlays.Rounds.Load(), "nothing waits")
}

// An overlay's memory is bounded: what is over the bound is said to be left out.
func TestAnOverlayThatIsTooLargeIsCutAndSaysSo(t *testing.T) {
	w := newWorld(t)
	w.openLog()
	w.log.overlays.Bytes = 1
	for n := range 100 {
		w.append(consensustest.Run(n)...)
	}
	dump, info := overlaidBy(t, w.log)
	assert.Equal(t, outbox.Overlay{Pending: outbox.OverlayStep, Omitted: 400 - outbox.OverlayStep}, info)
	assert.Contains(t, dump, string(consensustest.Ref(0)))
	again, info := overlaidBy(t, w.log)
	assert.Equal(t, outbox.Overlay{Pending: outbox.OverlayStep, Omitted: 400 - outbox.OverlayStep}, info)
	assert.Equal(t, dump, again)
}

// A reader waits for no more than its share of a large overlay; the readers after
// it see more, until it is whole.
func TestReadersShareTheWorkOfALargeOverlay(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.openLog()
	w.log.overlays.Time, w.log.overlays.Sure = 0, 2*outbox.OverlayStep
	for n := range 100 {
		w.append(consensustest.Run(n)...)
	}
	_, info := overlaidBy(t, w.log)
	require.Equal(t, outbox.Overlay{Pending: 2 * outbox.OverlayStep, Omitted: 400 - 2*outbox.OverlayStep}, info)
	_, info = overlaidBy(t, w.log)
	require.Equal(t, outbox.Overlay{Pending: 400}, info)
}

// Whoever was told that something is committed reads it at once, while the log
// gets on and others read and write.
func TestOwnWritesAreReadWhileTheLogGetsOn(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.openLog()
	w.log.Start(context.Background())
	const writers, sessions = 4, 20
	var all sync.WaitGroup
	for i := range writers {
		all.Go(func() {
			for n := i * sessions; n < (i+1)*sessions; n++ {
				for at, c := range consensustest.Run(n) {
					if !assert.NoError(t, w.db.Update(func(tx *bbolt.Tx) error {
						_, err := w.outbox.Append(tx, c)
						return err
					})) {
						return
					}
					if at == 0 {
						continue
					}
					want := []accounting.Phase{1: accounting.Despatched, 2: accounting.Running, 3: accounting.Completed}[at]
					assert.NoError(t, w.log.Overlaid(context.Background(), func(v accounting.View, o outbox.Overlay) error {
						h, err := ledger.History(v, accounting.Everyone(), consensustest.Ref(n))
						assert.Equal(t, want, h.Phase)
						assert.Zero(t, o.Omitted)
						return err
					}))
				}
				assert.NoError(t, w.log.Overlaid(context.Background(), func(v accounting.View, _ outbox.Overlay) error {
					return ledger.Audit(v)
				}))
			}
		})
	}
	all.Wait()
	w.barrier()
	assert.Equal(t, map[accounting.Phase]int{accounting.Completed: writers * sessions}, w.histories())
}

// Promise 6: a node that is cut off reads its own work, after a restart too, and
// together with what all had before.
func TestANodeThatIsCutOffReadsItsOwnWork(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, 1)
		c.members[0].write(consensustest.Run(0)...)
		for _, m := range c.members {
			c.eventually("all have it", func() error {
				if got := m.record().histories()[accounting.Completed]; got != 1 {
					return fmt.Errorf("%s has %d", m.name, got)
				}
				return nil
			})
		}
		alone := c.members[1]
		c.network.Cut(alone.name)
		alone.write(consensustest.Run(1)...)
		read := func(want int) outbox.Overlay {
			t.Helper()
			var info outbox.Overlay
			require.NoError(t, alone.log.Overlaid(context.Background(), func(v accounting.View, o outbox.Overlay) error {
				info = o
				require.NoError(t, ledger.Audit(v))
				page, _, err := ledger.Histories(v, accounting.HistoryFilter{Caller: accounting.Everyone()}, "", 0)
				require.NoError(t, err)
				require.Len(t, page, want)
				for _, h := range page {
					require.Equal(t, accounting.Completed, h.Phase)
				}
				return nil
			}))
			return info
		}
		require.Equal(t, 4, read(2).Pending)
		alone.kill()
		alone.up(false)
		alone.write(consensustest.Run(2)...)
		require.Equal(t, 8, read(3).Pending, "of this life of the outbox and of the one before")

		c.network.Mend()
		alone.barrier()
		info := read(3)
		require.Zero(t, info.Pending)
		require.Positive(t, info.Index)
		c.check(3)
	})
}

// A state that is broken is not shown under an overlay either.
func TestABrokenStateIsNotOverlaid(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := emptyCluster(t, 1).member()
		m.up(false) // it is let in by nobody, and so applies nothing that would say that all is well
		m.log.note(fromState, boltfile.ErrCorrupt)
		err := m.log.Overlaid(context.Background(), func(accounting.View, outbox.Overlay) error { return nil })
		require.ErrorIs(t, err, boltfile.ErrCorrupt)
	})
}

// BenchmarkOverlaid reads a newest page over an outbox of 100,000 records, of
// which one is new each time.
func BenchmarkOverlaid(b *testing.B) {
	w := newWorld(b)
	w.db.NoSync = true
	w.openLog()
	w.log.overlays.Time = time.Hour
	const sessions = 25_000
	for n := 0; n < sessions; n += 1000 {
		var commands []accounting.Command
		for i := range 1000 {
			commands = append(commands, consensustest.Run(n+i)...)
		}
		w.append(commands...)
	}
	newest := func(v accounting.View, _ outbox.Overlay) error {
		_, _, err := ledger.Histories(v, accounting.HistoryFilter{Caller: accounting.Everyone()}, "", 10)
		return err
	}
	began := time.Now()
	require.NoError(b, w.log.Overlaid(context.Background(), newest))
	took, size := time.Since(began), w.log.overlays.Newest.Load().Layer.Size()
	next := sessions
	for b.Loop() {
		w.append(consensustest.Run(next)[1])
		next++
		require.NoError(b, w.log.Overlaid(context.Background(), newest))
	}
	b.ReportMetric(4*sessions/took.Seconds(), "records/s")
	b.ReportMetric(float64(size)/(4*sessions), "B/record")
}

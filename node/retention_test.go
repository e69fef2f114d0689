package node

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/wire"
	"starling/consensus/consensustest"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/config"
	"starling/node/controller/retention"
	"starling/node/site"
	"starling/node/store"
)

func keeping(t *testing.T, keep config.Retention) func(*site.Options) {
	return func(o *site.Options) {
		o.Archive = site.Archive{Dir: filepath.Join(consensustest.Dir(t), "archive"), Retention: keep}
	}
}

// closePeriod orders it, and returns the period's last part when the node has done all that it can.
func (w *world) closePeriod(order wire.ClosePeriod) wire.Archive {
	w.t.Helper()
	_, err := w.Retention.ClosePeriod(w.t.Context(), operator, order)
	require.NoError(w.t, err)
	time.Sleep(time.Minute)
	synctest.Wait()
	list, err := w.Retention.Archives(w.t.Context(), auditor, order.Period)
	require.NoError(w.t, err)
	return list[len(list)-1]
}

func (w *world) statementOf(caller identity.Caller) accounting.Statement {
	w.t.Helper()
	s, err := w.Record.Statement(w.t.Context(), caller, nil, accounting.StatementFilter{}, "", 0)
	require.NoError(w.t, err)
	return s
}

func TestAClosedPeriodIsInItsArchiveAndItsTotalsStay(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, keeping(t, config.Retention{}))
		order := wire.ClosePeriod{Period: accounting.PeriodAt(time.Now())}
		_, err := w.Retention.ClosePeriod(t.Context(), operator, order)
		assert.ErrorContains(t, err, "no attempt of a period")
		done := w.accepted(alice, request(1))
		w.execute(despatch.Completed)
		running := w.accepted(alice, request(1))
		d := w.await()
		_, err = w.Retention.ClosePeriod(t.Context(), operator, order)
		assert.ErrorContains(t, err, "--early")
		order.Early = true
		for _, caller := range []identity.Caller{alice, auditor} {
			_, err = w.Retention.ClosePeriod(t.Context(), caller, order)
			assert.ErrorContains(t, err, "only operators and accountants")
		}
		before := w.statementOf(alice)

		_, err = w.Retention.ClosePeriod(t.Context(), operator, order)
		require.NoError(t, err)
		time.Sleep(10 * time.Second)
		assert.Empty(t, w.tried(done))
		assert.Len(t, w.tried(running), 1)
		after := w.statementOf(alice)
		assert.Equal(t, before.Totals, after.Totals)
		assert.EqualValues(t, 1, after.Archived)
		w.audit()

		_, err = w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		second := w.closePeriod(order)
		assert.Equal(t, accounting.Closed, second.State)
		verdict, err := retention.Verify(second.Directory, "")
		require.NoError(t, err)
		assert.Equal(t, 2, verdict.Part)
		assert.EqualValues(t, 1, verdict.Seal.Attempts)
		assert.Empty(t, w.statementOf(alice).Sessions)
		assert.Equal(t, 2, w.closePeriod(order).Part, "there is nothing for a third")
		w.audit()
	})
}

func TestNothingIsDeletedWithoutAnArchiveOnTheDisk(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, keeping(t, config.Retention{}))
		require.NoError(t, os.WriteFile(w.options.Archive.Dir, nil, 0o600)) // no directory can be made there
		done := w.accepted(alice, request(1))
		w.execute(despatch.Completed)
		order := wire.ClosePeriod{Period: accounting.PeriodAt(time.Now()), Early: true}
		failed := w.closePeriod(order)
		assert.Equal(t, accounting.Signing, failed.State)
		assert.Contains(t, failed.Error, w.options.Archive.Dir)
		assert.Len(t, w.tried(done), 1)

		require.NoError(t, os.Remove(w.options.Archive.Dir))
		w.crash()
		assert.Equal(t, accounting.Closed, w.closePeriod(order).State)
	})
}

func TestEndedSessionsAndAuditRecordsExpireOnlyIfTheSiteSaysSo(t *testing.T) {
	for _, keep := range []time.Duration{0, time.Hour} {
		inTime(t, func(t *testing.T) {
			w := newWorld(t, keeping(t, config.Retention{Sessions: keep, Audit: keep}))
			kept := func() (ids []string, audited int) {
				page, err := w.Sessions.Sessions(t.Context(), alice, sessions.SessionFilter{}, "", 100)
				require.NoError(t, err)
				for _, s := range page.Sessions {
					ids = append(ids, s.UUID())
				}
				trail, _, err := w.Record.Audit(t.Context(), alice, nil, accounting.AuditFilter{}, "", 0)
				require.NoError(t, err)
				return ids, len(trail)
			}
			done := w.accepted(alice, request(1))
			d := w.execute(despatch.Completed)
			time.Sleep(50 * time.Minute)
			w.register()
			waiting := w.accepted(alice, request(1))
			ids, audited := kept()
			assert.Contains(t, ids, done.UUID())
			assert.Equal(t, 2, audited)

			time.Sleep(15 * time.Minute)
			w.crash()
			ids, audited = kept()
			assert.Contains(t, ids, waiting.UUID())
			assert.Len(t, w.tried(done), 1, "the history stays")
			if keep == 0 {
				assert.Contains(t, ids, done.UUID())
				assert.Equal(t, 2, audited)
				return
			}
			assert.NotContains(t, ids, done.UUID())
			assert.Equal(t, 1, audited)
			require.NoError(t, w.options.Store.View(func(tx *store.Tx) error {
				_, known, err := tx.Attempt(ref(t, d))
				assert.False(t, known)
				return err
			}))
		})
	}
}

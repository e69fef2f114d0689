package node

import (
	"compress/gzip"
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/consensus/consensustest"
	"starling/node/broker/sessions"
)

// Promise 13: testdata/format1 was written by the first release, at the turn of the year
// 2000: alice's sessions done, kept (which left storage), series (of which one execution of
// three is done) and running, bob's waiting and his offer; alice may be charged 100 EUR.
func TestPromise13WhatTheFirstReleaseStoredOpensWhole(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.stop()
		w.dir = consensustest.Dir(t)
		unpack(t, filepath.Join("testdata", "format1"), w.dir)
		time.Sleep(time.Minute)
		w.start()
		w.withKept()
		time.Sleep(time.Second)
		synctest.Wait()

		page, err := w.Sessions.Sessions(context.Background(), operator, sessions.SessionFilter{}, "", 100)
		require.NoError(t, err)
		phases, sessions := map[string]ivoa.SessionPhase{}, map[string]*ivoa.Session{}
		for _, s := range page.Sessions {
			phases[s.Name()], sessions[s.Name()] = s.Phase, s
		}
		assert.Equal(t, map[string]ivoa.SessionPhase{
			"done": ivoa.SessionCompleted, "kept": ivoa.SessionCompleted, "series": ivoa.SessionWaiting,
			"running": ivoa.SessionWaiting, "waiting": ivoa.SessionWaiting, "offered": ivoa.SessionOffered,
		}, phases)
		assert.EqualValues(t, 2, w.booking.KeptGiB(w.tx))
		for name, attempts := range map[string]int{"done": 1, "kept": 1, "series": 1, "running": 1, "waiting": 0} {
			assert.Len(t, w.tried(sessions[name]), attempts, name)
		}
		budget := w.budget(accounting.User("alice"))
		assert.Equal(t, "100", euros(budget.Allocated))
		assert.NotEqual(t, "0", euros(budget.Charged))
		w.audit()

		_, err = w.update(bob, sessions["offered"], ivoa.SessionAccepted)
		require.NoError(t, err)
		time.Sleep(10 * time.Minute) // the silent executor's lease is lost, and all is due
		for w.Unfinished() > 0 {
			w.execute(despatch.Completed)
			synctest.Wait()
		}
		w.audit()
	})
}

// unpack writes what a directory has, gzipped, into another.
func unpack(t *testing.T, from, to string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(from, "*.gz"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, f := range files {
		in, err := os.Open(f)
		require.NoError(t, err)
		plain, err := gzip.NewReader(in)
		require.NoError(t, err)
		text, err := io.ReadAll(plain)
		require.NoError(t, err)
		name := filepath.Base(f)
		require.NoError(t, os.WriteFile(filepath.Join(to, name[:len(name)-len(".gz")]), text, 0o600))
		require.NoError(t, in.Close())
	}
}

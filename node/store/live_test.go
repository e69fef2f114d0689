package store

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/federation/identity"
)

func TestLiveSessionsComeInOrderOrWithAnError(t *testing.T) {
	s, err := Open(Options{Path: filepath.Join(t.TempDir(), "sessions.db")})
	require.NoError(t, err)
	defer s.Close()
	var want, got []identity.UUID
	var last *Ticket
	mint := identity.NewMint("jodrell", 0)
	for i := range (maxBatchesAhead+2)*sessionsPerBatch + 1 {
		id := mint.New(int64(i))
		want = append(want, id)
		last = s.Submit(func(tx *Tx) error { return tx.PutSession(&Session{ID: id, Phase: ivoa.SessionWaiting}) }, nil)
	}
	require.NoError(t, last.Wait())
	list := func(tx *Tx) error {
		return tx.LiveSessions(func(s *Session) error { got = append(got, s.ID); return nil })
	}
	require.NoError(t, s.View(list))
	require.Equal(t, want, got)

	require.NoError(t, s.Submit(func(tx *Tx) error { return tx.Bucket(bucketSessions).Put(want[300][:], []byte("{")) }, nil).Wait())
	require.ErrorIs(t, s.View(list), ErrDamaged)
}

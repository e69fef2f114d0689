package store

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/federation/identity"
)

func TestTokensForPeersAreErasedWhenNothingOfTheirSessionIsLive(t *testing.T) {
	s, err := Open(Options{Path: filepath.Join(t.TempDir(), "sessions.db")})
	require.NoError(t, err)
	defer s.Close()
	mint := identity.NewMint("a", 0)
	job, other := &Session{ID: mint.New(1), Phase: ivoa.SessionCancelled}, mint.New(2)
	job.Attempt.Ref = mint.New(3)
	require.NoError(t, s.Submit(func(tx *Tx) error {
		for _, id := range []identity.UUID{job.ID, other} {
			assert.NoError(t, tx.PutPeerToken(id, "b", []byte("sealed")))
			assert.NoError(t, tx.PutPeerToken(id, "c", []byte("sealed")))
		}
		assert.NoError(t, tx.PutSession(job))
		assert.NotNil(t, tx.PeerToken(job.ID, "b"))
		job.Attempt.Ended = true
		assert.NoError(t, tx.PutSession(job))
		assert.Nil(t, tx.PeerToken(job.ID, "b"))
		assert.Nil(t, tx.PeerToken(job.ID, "c"))
		assert.NotNil(t, tx.PeerToken(other, "b"))
		return nil
	}, nil).Wait())
}

// A release that knows no such tokens leaves them behind.
func TestTokensForPeersOfSessionsThatHaveEndedAreErasedAtTheStart(t *testing.T) {
	options := Options{Path: filepath.Join(t.TempDir(), "sessions.db")}
	s, err := Open(options)
	require.NoError(t, err)
	mint := identity.NewMint("a", 0)
	live, ended := &Session{ID: mint.New(1), Phase: ivoa.SessionWaiting}, mint.New(2)
	require.NoError(t, s.Submit(func(tx *Tx) error {
		return errors.Join(tx.PutSession(live), tx.PutPeerToken(live.ID, "b", []byte("sealed")), tx.PutPeerToken(ended, "b", []byte("sealed")))
	}, nil).Wait())
	require.NoError(t, s.Close())
	s, err = Open(options)
	require.NoError(t, err)
	defer s.Close()
	require.NoError(t, s.View(func(tx *Tx) error {
		assert.NotNil(t, tx.PeerToken(live.ID, "b"))
		assert.Nil(t, tx.PeerToken(ended, "b"))
		return nil
	}))
}

package store

import (
	"bytes"

	"go.etcd.io/bbolt"

	"starling/federation/identity"
)

// PutCredentials keeps what was sealed for a session, until its end: PutSession
// erases it then, so that no way to an end can forget to.
func (tx sessionRows) PutCredentials(session identity.UUID, sealed []byte) error {
	return tx.Bucket(bucketCredentials).Put(session[:], sealed)
}

// Credentials reads what was sealed for a session; nil: nothing. It is the caller's.
func (tx sessionRows) Credentials(session identity.UUID) []byte {
	return append([]byte(nil), tx.Bucket(bucketCredentials).Get(session[:])...)
}

// eraseCredentials forgets what was sealed for a session, if anything was.
func (tx sessionRows) eraseCredentials(session identity.UUID) error {
	return tx.Bucket(bucketCredentials).Delete(session[:])
}

// PutPeerToken keeps a session's sealed token for a peer while the session is live. An array that has ended still
// needs it to cancel its runs.
func (tx sessionRows) PutPeerToken(session identity.UUID, peer identity.NodeName, sealed []byte) error {
	return tx.Bucket(bucketCredentials).Put(append(session[:], peer...), sealed)
}

// PeerToken reads it; nil: there is none. It is the caller's.
func (tx sessionRows) PeerToken(session identity.UUID, peer identity.NodeName) []byte {
	return append([]byte(nil), tx.Bucket(bucketCredentials).Get(append(session[:], peer...))...)
}

// PeersWithTokens lists the peers for which a session has tokens.
func (tx sessionRows) PeersWithTokens(session identity.UUID) (peers []identity.NodeName) {
	tokens := tx.Bucket(bucketCredentials).Cursor()
	for key, _ := tokens.Seek(append(session[:], 0)); bytes.HasPrefix(key, session[:]); key, _ = tokens.Next() {
		peers = append(peers, identity.NodeName(key[len(session):]))
	}
	return peers
}

// eraseStrayPeerTokens erases those of sessions that have ended under a release that knows no such tokens.
func eraseStrayPeerTokens(tx *bbolt.Tx) error {
	const idBytes = len(identity.UUID{})
	tokens, live := tx.Bucket(bucketCredentials), tx.Bucket(bucketLive).Cursor()
	var stray [][]byte
	_ = tokens.ForEach(func(key, _ []byte) error { // which fails only if this does
		if found, _ := live.Seek(key[:idBytes]); len(key) > idBytes && !bytes.Equal(found, key[:idBytes]) {
			stray = append(stray, bytes.Clone(key))
		}
		return nil
	})
	for _, key := range stray {
		if err := tokens.Delete(key); err != nil {
			return err
		}
	}
	return nil
}

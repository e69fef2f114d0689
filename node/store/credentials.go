package store

import "starling/federation/identity"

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

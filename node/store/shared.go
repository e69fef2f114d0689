package store

import (
	"bytes"

	"starling/federation/identity"
)

// The index of shared sessions lies in bucketMeta, which every release has. An older release doesn't
// keep it up to date, so readers check each entry against its session.

// SharedWith returns the proposal whose members may read a session, or "".
func SharedWith(s *Session) string {
	if !s.Shared {
		return ""
	}
	return string(s.Owners.Proposal.ID)
}

const sharedIndex = "shared\x00"

func sharedPrefix(proposal string) []byte { return []byte(sharedIndex + proposal + "\x00") }

// indexShared adds a session to the index of its proposal, or removes it.
func (tx sessionRows) indexShared(s *Session, listed bool) error {
	if s.Owners.Proposal.ID == "" {
		return nil
	}
	key, index := append(sharedPrefix(string(s.Owners.Proposal.ID)), s.ID[:]...), tx.Bucket(bucketMeta)
	switch present := index.Get(key) != nil; {
	case listed && !present:
		return index.Put(key, []byte{1})
	case !listed && present:
		return index.Delete(key)
	}
	return nil
}

// SessionsSharedWith is SessionsOf for the accepted sessions that are shared with a proposal.
func (tx sessionRows) SessionsSharedWith(proposal string, before identity.UUID, visit func(Listed) (more bool, err error)) error {
	prefix := sharedPrefix(proposal)
	bound := append(bytes.Clone(prefix), before[:]...)
	if before.IsZero() {
		bound = append(bytes.Clone(prefix[:len(prefix)-1]), 1)
	}
	cursor := tx.Bucket(bucketMeta).Cursor()
	for key, _ := last(cursor, bound); bytes.HasPrefix(key, prefix); key, _ = cursor.Prev() {
		s, err := tx.Session(identity.UUID(key[len(prefix):]))
		if err != nil {
			return err
		}
		if s == nil || !isListedAsShared(s) {
			continue
		}
		if more, err := visit(List(s)); err != nil || !more {
			return err
		}
	}
	return nil
}

// SharedSessions lists the sessions that are shared with any proposal.
func (tx sessionRows) SharedSessions() (ids []identity.UUID) {
	cursor, prefix := tx.Bucket(bucketMeta).Cursor(), []byte(sharedIndex)
	for key, _ := cursor.Seek(prefix); bytes.HasPrefix(key, prefix); key, _ = cursor.Next() {
		ids = append(ids, identity.UUID(key[len(key)-len(identity.UUID{}):]))
	}
	return ids
}

func isListedAsShared(s *Session) bool { return s.Shared && Accepted(s) && !s.Custody.Gone }

package store

import (
	"errors"
	"slices"

	"starling/federation/identity"
	"starling/scheduling"
)

// ExpireSessions deletes the sessions that ended before a time, with their offer sets, except those that are needed
// and their parts. It looks at up to limit of them from one on, and returns where to go on; zero at the end.
func (tx *Tx) ExpireSessions(
	from identity.UUID, before scheduling.Instant, limit int, needed map[identity.UUID]bool,
) (next identity.UUID, err error) {
	ids, next := tx.madeBefore(bucketSessions, from, before, limit)
	if len(ids) > 0 {
		if err := tx.PutHighWater(tx.HighWater()); err != nil {
			return next, err
		}
	}
	for _, id := range ids {
		if tx.isLive(id) || needed[id] {
			continue
		}
		s, _ := tx.Session(id) // a damaged one stays: an error here would fail everybody's writes
		if s == nil || s.Modified >= before || needed[s.Part.Of] || !s.Part.Of.IsZero() && tx.isLive(s.Part.Of) {
			continue
		}
		if err := tx.deleteSession(s); err != nil {
			return next, err
		}
	}
	return next, nil
}

// has also finds a key without a value that this transaction has put.
func (tx *Tx) has(bucket []byte, id identity.UUID) bool {
	key, _ := tx.Bucket(bucket).Cursor().Seek(id[:])
	return string(key) == string(id[:])
}

func (tx *Tx) isLive(id identity.UUID) bool { return tx.has(bucketLive, id) }

func (tx *Tx) deleteSession(s *Session) error {
	if err := errors.Join(
		tx.Bucket(bucketSessions).Delete(s.ID[:]),
		tx.Bucket(bucketOwners).Delete(ownerKey(string(s.Owners.User.ID), s.ID)),
		tx.indexShared(s, false),
		tx.DeleteFiles(s.ID),
	); err != nil {
		return err
	}
	set, _ := tx.OfferSet(s.OfferSet)
	if set == nil || slices.ContainsFunc(set.Offers, func(id identity.UUID) bool { return tx.has(bucketSessions, id) }) {
		return nil
	}
	return tx.DeleteOfferSet(set)
}

// ExpireAttempts does likewise for the attempts whose sessions were deleted, and their lists of files.
func (tx *Tx) ExpireAttempts(from identity.UUID, before scheduling.Instant, limit int) (next identity.UUID, err error) {
	refs, next := tx.madeBefore(bucketAttempts, from, before, limit)
	for _, ref := range refs {
		if a, _, err := tx.Attempt(ref); err != nil || tx.has(bucketSessions, a.Session) {
			continue
		}
		if err := errors.Join(tx.Bucket(bucketAttempts).Delete(ref[:]), tx.Bucket(bucketFiles).DeleteAll(ref[:])); err != nil {
			return next, err
		}
	}
	return next, nil
}

// madeBefore lists up to limit keys of a bucket that were minted before a time, and the one behind them if there are more.
func (tx *Tx) madeBefore(bucket []byte, from identity.UUID, before scheduling.Instant, limit int) (ids []identity.UUID, next identity.UUID) {
	cursor := tx.Bucket(bucket).Cursor()
	for key, _ := cursor.Seek(from[:]); key != nil && MadeAt(identity.UUID(key)) < before; key, _ = cursor.Next() {
		if len(ids) == limit {
			return ids, identity.UUID(key)
		}
		ids = append(ids, identity.UUID(key))
	}
	return ids, identity.UUID{}
}

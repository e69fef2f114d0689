package store

import (
	"bytes"
	"encoding/json/v2"
	"errors"

	"starling/consensus/boltfile"
	"starling/federation/identity"
	"starling/scheduling"
)

// Belongings are the rows of one user.
type Belongings struct {
	Sessions, OfferSets, Attempts []identity.UUID
	// Live says that a session or an offer hasn't ended, and isn't listed.
	Live bool
}

// BelongingsOf finds the rows that a user made before a time. It reads the whole store, since no index has offer
// sets, attempts, or sessions that have moved away.
func (tx *Tx) BelongingsOf(user string, before scheduling.Instant) (b Belongings, err error) {
	id, err := json.Marshal(user)
	if err != nil {
		return b, err
	}
	// mentions spares decoding others' rows, and passes over those that are damaged.
	mentions := func(key, value []byte) bool {
		text, _ := boltfile.Unseal(value)
		text, _ = decompress(text)
		return MadeAt(identity.UUID(key)) < before && bytes.Contains(text, id)
	}
	sessions := map[identity.UUID]bool{}
	err = errors.Join(
		tx.Bucket(bucketSessions).ForEach(func(key, value []byte) error {
			var s Session
			if !mentions(key, value) {
				return nil
			}
			switch err := decode(bucketSessions, key, value, &s); {
			case err != nil || string(s.Owners.User.ID) != user:
				return err
			case s.Live():
				b.Live = true
			default:
				b.Sessions, sessions[s.ID] = append(b.Sessions, s.ID), true
			}
			return nil
		}),
		tx.Bucket(bucketOfferSets).ForEach(func(key, value []byte) (err error) {
			var set OfferSet
			if mentions(key, value) {
				err = decode(bucketOfferSets, key, value, &set)
			}
			if set.User == user {
				b.OfferSets = append(b.OfferSets, set.ID)
			}
			return err
		}))
	if err != nil || len(sessions) == 0 {
		return b, err
	}
	err = tx.Bucket(bucketAttempts).ForEach(func(key, value []byte) error {
		var a AttemptRef
		err := decode(bucketAttempts, key, value, &a)
		if sessions[a.Session] {
			b.Attempts = append(b.Attempts, identity.UUID(key))
		}
		return err
	})
	return b, err
}

// EraseAttempt deletes an attempt and its list of files.
func (tx *Tx) EraseAttempt(ref identity.UUID) error {
	return errors.Join(tx.Bucket(bucketAttempts).Delete(ref[:]), tx.Bucket(bucketFiles).DeleteAll(ref[:]))
}

// EraseSession deletes a session that has ended.
func (tx *Tx) EraseSession(id identity.UUID) error {
	if s, _ := tx.Session(id); s != nil && !s.Live() { // an error here would fail everybody's writes
		return tx.deleteSession(s)
	}
	return nil
}

// EraseOfferSet deletes an offer set, whatever became of its offers.
func (tx sessionRows) EraseOfferSet(id identity.UUID) error {
	return errors.Join(tx.Bucket(bucketOfferSets).Delete(id[:]), tx.Bucket(bucketItems).Delete(id[:]))
}

// EraseKeys deletes the rows whose keys name a user: idempotency keys, allowances, admissions to stores,
// addresses for warnings and unsent notifications.
func (tx *Tx) EraseKeys(user string) error {
	return errors.Join(tx.Bucket(bucketKeys).DeleteAll([]byte(user+"\x00")), tx.Bucket(bucketAllowances).DeleteAll([]byte("user\x00"+user+"\x00")),
		tx.Bucket(bucketNotifications).DeleteAll([]byte(user+"\x00")),
		tx.eraseMeta(admittedPrefix, user), tx.eraseMeta(contactPrefix, user), tx.eraseMeta(budgetContactPrefix, user), tx.eraseMemberAllowances(user))
}

func (tx *Tx) eraseMemberAllowances(user string) error {
	all, err := tx.Allowances()
	for id := range all {
		if _, member, isMember := id.Owner.SplitMember(); isMember && string(member) == user {
			err = errors.Join(err, tx.Bucket(bucketAllowances).DeleteAll([]byte(string(id.Owner.Kind)+"\x00"+string(id.Owner.ID)+"\x00")))
		}
	}
	return err
}

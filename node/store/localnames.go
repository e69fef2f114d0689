package store

import (
	"bytes"
	"errors"

	"starling/federation/identity"
	"starling/scheduling"
)

// Assignment says who owns what was stored under a user's name before the names of the node's own key had a prefix.
type Assignment string

// The assignments.
const (
	ToOwnKey   Assignment = "own-key"
	ToIssuer   Assignment = "issuer"
	Unassigned Assignment = "unassigned" // an operator has to say
)

// LocalNames is the state of the migration to prefixed names. It is replaced, never changed in place.
type LocalNames struct {
	// Since is when the migration began. It is 0 if the node has had the prefix from its first start.
	Since scheduling.Instant `json:"since,omitzero"`
	// Scanned says that all names in the audit trail are in Users.
	Scanned bool                  `json:"scanned,omitzero"`
	Users   map[string]Assignment `json:"users,omitempty"` // by the name without prefix
}

const keyLocalNames = "localNames"

// LocalNames is nil until the node uses the prefix.
func (tx *Tx) LocalNames() (names *LocalNames, err error) {
	_, err = tx.get(bucketMeta, []byte(keyLocalNames), &names)
	return names, err
}

// PutLocalNames replaces them.
func (tx *Tx) PutLocalNames(names *LocalNames) error {
	return tx.put(bucketMeta, []byte(keyLocalNames), names)
}

// RenameOwner moves a session and its offer set away from a user. Rename gives the session its new owners, and may be
// applied to one that has them. Rows that can't be read stay, since an error here would fail everybody's writes.
func (tx *Tx) RenameOwner(id identity.UUID, from string, rename func(*Session)) error {
	s, _ := tx.Session(id)
	if s == nil {
		return nil
	}
	err := errors.Join(tx.Bucket(bucketOwners).Delete(ownerKey(from, id)), tx.indexShared(s, false))
	rename(s)
	if set, _ := tx.OfferSet(s.OfferSet); set != nil && set.User == from {
		set.User = string(s.Owners.User.ID)
		err = errors.Join(err, tx.PutOfferSet(set))
	}
	return errors.Join(err, tx.PutSession(s))
}

// RenameKeys gives another user the idempotency keys of some sessions.
func (tx *Tx) RenameKeys(from, to string, sessions map[identity.UUID]bool) (err error) {
	prefix, moved := from+"\x00", map[string]identity.UUID{}
	cursor := tx.Bucket(bucketKeys).Cursor()
	for key, id := cursor.Seek([]byte(prefix)); bytes.HasPrefix(key, []byte(prefix)); key, id = cursor.Next() {
		if len(id) == len(identity.UUID{}) && sessions[identity.UUID(id)] {
			moved[string(key[len(prefix):])] = identity.UUID(id)
		}
	}
	for key, id := range moved {
		if tx.Key(to, key).IsZero() {
			err = errors.Join(err, tx.PutKey(to, key, id))
		}
		err = errors.Join(err, tx.Bucket(bucketKeys).Delete([]byte(prefix+key)))
	}
	return err
}

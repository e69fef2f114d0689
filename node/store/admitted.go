package store

import "starling/scheduling"

// Admitted is when a user was last admitted to a store of the node's with what she showed
// then; 0: never.
func (tx *Tx) Admitted(place, user string) (at scheduling.Instant, err error) {
	_, err = tx.get(bucketMeta, admittedKey(place, user), &at)
	return at, err
}

// PutAdmitted replaces it.
func (tx *Tx) PutAdmitted(place, user string, at scheduling.Instant) error {
	return tx.put(bucketMeta, admittedKey(place, user), at)
}

func admittedKey(place, user string) []byte { return []byte("admitted\x00" + place + "\x00" + user) }

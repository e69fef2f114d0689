package store

import (
	"bytes"
	"errors"

	"starling/scheduling"
)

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

// eraseMeta deletes the rows whose keys begin with a prefix, and end with a user.
func (tx *Tx) eraseMeta(prefix, user string) (err error) {
	var hers [][]byte
	cursor := tx.Bucket(bucketMeta).Cursor()
	for key, _ := cursor.Seek([]byte(prefix)); bytes.HasPrefix(key, []byte(prefix)); key, _ = cursor.Next() {
		if bytes.HasSuffix(key, []byte("\x00"+user)) {
			hers = append(hers, bytes.Clone(key))
		}
	}
	for _, key := range hers {
		err = errors.Join(err, tx.Bucket(bucketMeta).Delete(key))
	}
	return err
}

const admittedPrefix = "admitted\x00"

func admittedKey(place, user string) []byte { return []byte(admittedPrefix + place + "\x00" + user) }

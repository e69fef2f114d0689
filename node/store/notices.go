package store

import (
	"bytes"
	"encoding/json/v2"

	"starling/consensus/boltfile"
)

// PutNotice stores what another node is to be told, in the place of what it was to
// be told of the same offers before.
func (tx siteRows) PutNotice(t *OfferNotice) error { return tx.put(bucketNotices, t.key(), t) }

// DeleteNotice forgets what another node has been told, unless it is to be told
// something else by now.
func (tx siteRows) DeleteNotice(t *OfferNotice) error {
	told, err := json.Marshal(t)
	if err != nil {
		return err
	}
	key := t.key()
	stored, whole := boltfile.Unseal(tx.Bucket(bucketNotices).Get(key))
	if !whole {
		return damaged(bucketNotices, key, errChecksum)
	}
	if !bytes.Equal(stored, told) {
		return nil
	}
	return tx.Bucket(bucketNotices).Delete(key)
}

// Notices reads all that other nodes are to be told.
func (tx siteRows) Notices() ([]*OfferNotice, error) {
	var all []*OfferNotice
	err := each(tx.rows, bucketNotices, func(t *OfferNotice) { all = append(all, t) })
	return all, err
}

// key tells what is told of one set to one node from all else.
func (t *OfferNotice) key() []byte {
	about := byte('k')
	if !t.Accepted.IsZero() {
		about = 'a'
	}
	key := make([]byte, 0, len(t.Node)+1+len(t.Set)+1)
	return append(append(append(append(key, t.Node...), 0), t.Set[:]...), about)
}

package store

import (
	"bytes"
	"encoding/binary"
	"encoding/json/jsontext"

	"starling/federation/identity"
	"starling/scheduling"
)

// RequestCopy is the request of a session that has ended at another node, for a rerun when that node is lost.
type RequestCopy struct {
	Session identity.UUID      `json:"-"`
	Ended   scheduling.Instant `json:"-"`
	User    string             `json:"user"`
	Origin  jsontext.Value     `json:"origin"`
}

// requestKey sorts by the end, so the copies that expire are the first.
func requestKey(id identity.UUID, ended scheduling.Instant) []byte {
	return append(binary.BigEndian.AppendUint64(nil, uint64(max(ended, 0))), id[:]...)
}

// PutRequestCopy stores a copy.
func (tx siteRows) PutRequestCopy(c RequestCopy) error {
	return tx.putLasting(bucketRequests, requestKey(c.Session, c.Ended), c)
}

// CopiedOrigin returns the Origin of a copy, or nil if there is none.
func (tx siteRows) CopiedOrigin(id identity.UUID, ended scheduling.Instant) ([]byte, error) {
	var c RequestCopy
	_, err := tx.get(bucketRequests, requestKey(id, ended), &c)
	return c.Origin, err
}

// RequestCopies returns the keys of the copies whose sessions ended before a time: a user's, or everybody's for "".
// Damaged rows may be anybody's.
func (tx siteRows) RequestCopies(user string, before scheduling.Instant) (keys [][]byte) {
	cursor, end := tx.Bucket(bucketRequests).Cursor(), requestKey(identity.UUID{}, before)
	for key, value := cursor.First(); key != nil && bytes.Compare(key, end) < 0; key, value = cursor.Next() {
		var c RequestCopy
		if user == "" || decode(bucketRequests, key, value, &c) != nil || c.User == user {
			keys = append(keys, bytes.Clone(key))
		}
	}
	return keys
}

// DeleteRequestCopies deletes copies by their keys.
func (tx siteRows) DeleteRequestCopies(keys [][]byte) error {
	for _, key := range keys {
		if err := tx.Bucket(bucketRequests).Delete(key); err != nil {
			return err
		}
	}
	return nil
}

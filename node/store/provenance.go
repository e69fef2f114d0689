package store

import (
	"bytes"
	"maps"
	"slices"

	"starling/api/crate"
	"starling/federation/identity"
)

// Provenance is the provenance of a job, kept for a user's jobs at this node that derive from it. Her jobs share the row.
type Provenance struct {
	Job *crate.Job `json:"job"`
	// Final says that the rows of all its sources are there too, as far as they can be had.
	Final bool `json:"final,omitzero"`
}

// PutProvenance stores a user's row.
func (tx siteRows) PutProvenance(user string, id identity.UUID, p Provenance) error {
	return tx.putLasting(bucketProvenance, ownerKey(user, id), p)
}

// Provenance reads a user's row. Its Job is nil if there is none.
func (tx siteRows) Provenance(user string, id identity.UUID) (p Provenance, err error) {
	_, err = tx.get(bucketProvenance, ownerKey(user, id), &p)
	return p, err
}

// MarkUntraced notes whether the provenance of a session has yet to be stored.
func (tx siteRows) MarkUntraced(id identity.UUID, untraced bool) error {
	if untraced {
		return tx.Bucket(bucketUntraced).Put(id[:], nil)
	}
	return tx.Bucket(bucketUntraced).Delete(id[:])
}

// Untraced returns the sessions that are marked.
func (tx siteRows) Untraced() (ids []identity.UUID) {
	cursor := tx.Bucket(bucketUntraced).Cursor()
	for key, _ := cursor.First(); key != nil; key, _ = cursor.Next() {
		ids = append(ids, identity.UUID(key))
	}
	return ids
}

// eachProvenance visits all rows. A damaged one has an empty job.
func (tx siteRows) eachProvenance(visit func(user string, id identity.UUID, job *crate.Job)) {
	cursor := tx.Bucket(bucketProvenance).Cursor()
	for key, value := cursor.First(); key != nil; key, value = cursor.Next() {
		p := Provenance{Job: new(crate.Job)}
		_ = decode(bucketProvenance, key, value, &p)
		at := len(key) - len(identity.UUID{})
		visit(string(bytes.TrimSuffix(key[:at], []byte{0})), identity.UUID(key[at:]), p.Job)
	}
}

// ProvenanceOf returns the keys of a user's rows and lists of archives, and of her colleagues' rows about her jobs.
func (tx siteRows) ProvenanceOf(user string) (keys []string) {
	tx.eachProvenance(func(holder string, id identity.UUID, job *crate.Job) {
		if holder == user || job.User == user {
			keys = append(keys, string(ownerKey(holder, id)))
		}
	})
	return append(keys, tx.archivesOfUser(user)...)
}

// UnusedProvenance returns the keys of the rows that no stored session derives from.
func (tx *Tx) UnusedProvenance() []string {
	var used []string
	unused := map[string][]string{} // the keys of each row's sources
	tx.eachProvenance(func(user string, id identity.UUID, job *crate.Job) {
		key := string(ownerKey(user, id))
		unused[key] = nil
		for _, text := range job.Sources() {
			source, _ := identity.ParseUUID(text) // no row has the zero UUID
			unused[key] = append(unused[key], string(ownerKey(user, source)))
		}
		if tx.has(bucketSessions, id) {
			used = append(used, key)
		}
	})
	for i := 0; i < len(used); i++ {
		used = append(used, unused[used[i]]...)
		delete(unused, used[i])
	}
	return slices.Sorted(maps.Keys(unused))
}

// DeleteProvenance deletes rows and lists of archives by their keys, which never coincide.
func (tx siteRows) DeleteProvenance(keys []string) error {
	for _, key := range keys {
		for _, bucket := range [][]byte{bucketProvenance, bucketArchives, bucketArchiveUse} {
			if err := tx.Bucket(bucket).Delete([]byte(key)); err != nil {
				return err
			}
		}
	}
	return nil
}

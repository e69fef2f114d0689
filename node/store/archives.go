package store

import (
	"bytes"
	"encoding/binary"

	"starling/api/crate"
	"starling/federation/identity"
	"starling/scheduling"
)

// ArchiveKey names the list of an uploaded archive's files, which all jobs that have read it share.
type ArchiveKey struct {
	// Site has made the list. It is part of the key so that no peer can replace another site's.
	User, Site, SHA256 string
}

func (k ArchiveKey) bytes() []byte { return []byte(k.User + "\x00" + k.Site + "\x00" + k.SHA256) }

// ArchivesOf returns the keys of the archives that a job has read.
func ArchivesOf(j *crate.Job) (keys []ArchiveKey) {
	for _, in := range j.Inputs {
		if sum := crate.ArchiveAt(in.Identifier); sum != "" {
			keys = append(keys, ArchiveKey{j.User, j.Site, sum})
		}
	}
	return keys
}

// PutArchive stores a list unless it is there, and notes that it was used.
func (tx siteRows) PutArchive(k ArchiveKey, a *crate.Archive, now scheduling.Instant) error {
	if tx.Bucket(bucketArchives).Get(k.bytes()) == nil {
		if err := tx.putLasting(bucketArchives, k.bytes(), a); err != nil {
			return err
		}
	}
	return tx.Bucket(bucketArchiveUse).Put(k.bytes(), binary.BigEndian.AppendUint64(nil, uint64(now)))
}

// Archive reads a list; nil if there is none.
func (tx siteRows) Archive(k ArchiveKey) (a *crate.Archive, err error) {
	_, err = tx.get(bucketArchives, k.bytes(), &a)
	return a, err
}

// ArchiveUsed is when a list was last put; 0 if there is none.
func (tx siteRows) ArchiveUsed(k ArchiveKey) scheduling.Instant {
	return usedAt(tx.Bucket(bucketArchiveUse).Get(k.bytes()))
}

func usedAt(value []byte) scheduling.Instant {
	if len(value) != 8 {
		return 0
	}
	return scheduling.Instant(binary.BigEndian.Uint64(value))
}

// ArchiveUseStep is how far ArchiveUsed may lag behind, so that the runs of an array don't each write it.
const ArchiveUseStep = scheduling.Day

// archivesOfUser returns the keys of the lists of a user's uploads.
func (tx siteRows) archivesOfUser(user string) (keys []string) {
	cursor, prefix := tx.Bucket(bucketArchiveUse).Cursor(), []byte(user+"\x00")
	for key, _ := cursor.Seek(prefix); bytes.HasPrefix(key, prefix); key, _ = cursor.Next() {
		keys = append(keys, string(key))
	}
	return keys
}

// UnusedArchives returns the keys of the lists that no job has used since a time, and no row of provenance names.
func (tx siteRows) UnusedArchives(since scheduling.Instant) (keys []string) {
	named := map[string]bool{}
	tx.eachProvenance(func(_ string, _ identity.UUID, job *crate.Job) {
		for _, k := range ArchivesOf(job) {
			named[string(k.bytes())] = true
		}
	})
	cursor := tx.Bucket(bucketArchiveUse).Cursor()
	for key, value := cursor.First(); key != nil; key, value = cursor.Next() {
		if !named[string(key)] && usedAt(value).Add(ArchiveUseStep) < since {
			keys = append(keys, string(key))
		}
	}
	return keys
}

package store

import (
	"bytes"

	"starling/federation/identity"
	"starling/scheduling"
)

// StoreAccess is what a session needs to use the places that its request names in stores.
type StoreAccess struct {
	// For is its user as she asked. It is nil if an older release accepted the session.
	For *Subject `json:"for,omitempty"`
	// Grants are signed by the nodes that have the files, and listed by their names.
	Grants map[identity.NodeName]string `json:"grants,omitempty"`
	// ReadsResults says that some of the places are results of other jobs, or that its upload has such results.
	ReadsResults bool `json:"readsResults,omitzero"`
}

const (
	grantPrefix    = "grant\x00"
	grantsSinceKey = "grants-since"
)

func grantKey(grant identity.UUID) []byte { return append([]byte(grantPrefix), grant[:]...) }

// GrantJob returns the job that has used a grant of this node's; zero if none has.
func (tx *Tx) GrantJob(grant identity.UUID) (job identity.UUID, err error) {
	_, err = tx.get(bucketMeta, grantKey(grant), &job)
	return job, err
}

// BindGrant ties a grant to a job, unless it has one. It also forgets two grants that were signed before a time, so
// that no sweep is needed.
func (tx *Tx) BindGrant(grant, job identity.UUID, expired scheduling.Instant) error {
	meta := tx.Bucket(bucketMeta)
	if meta.Get(grantKey(grant)) != nil {
		return nil
	}
	for range 2 {
		oldest, _ := meta.Cursor().Seek([]byte(grantPrefix))
		if oldest == nil || bytes.Compare(oldest, grantKey(FirstID(expired))) >= 0 {
			break
		}
		if err := meta.Delete(bytes.Clone(oldest)); err != nil {
			return err
		}
	}
	return tx.put(bucketMeta, grantKey(grant), job)
}

// GrantsSince returns the time from which new jobs need a grant for this node's stores. It is 0 if they always did.
func (tx *Tx) GrantsSince() (at scheduling.Instant, err error) {
	_, err = tx.get(bucketMeta, []byte(grantsSinceKey), &at)
	return at, err
}

// PutGrantsSince replaces it.
func (tx *Tx) PutGrantsSince(at scheduling.Instant) error {
	return tx.put(bucketMeta, []byte(grantsSinceKey), at)
}

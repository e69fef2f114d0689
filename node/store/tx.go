package store

import (
	"bytes"
	"encoding/binary"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"strings"

	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/consensus/boltfile"
	"starling/consensus/journal"
	"starling/federation/identity"
	"starling/scheduling"
)

// The buckets. UUIDs are keys as 16 bytes and sort by time.
var (
	bucketOfferSets  = []byte("offersets")
	bucketSessions   = []byte("sessions")
	bucketLive       = []byte("live")       // session: none; those that are not at their end
	bucketOwners     = []byte("owners")     // user NUL session: see index.go
	bucketAttempts   = []byte("attempts")   // ref: AttemptRef
	bucketUpdates    = []byte("updates")    // ref and key digest: none; of live attempts
	bucketFiles      = []byte("files")      // session, role NUL name: File; of the newest attempt
	bucketExecutors  = []byte("executors")  // executor
	bucketKeys       = []byte("keys")       // user NUL idempotency key: session
	bucketAllowances = []byte("allowances") // the budget's names: Allowance
	bucketKept       = []byte("kept")       // storage: Kept
	bucketLearned    = []byte("learned")    // source of data: transfer.Learned
	bucketNotices    = []byte("tidings")    // node NUL set and what it is about: OfferNotice
	// session: what package node/credentials has sealed for it, until its end
	bucketCredentials = []byte("credentials")
	bucketMeta        = []byte("meta")
	bucketProvenance  = []byte("provenance") // user NUL session: Provenance
	bucketArchives    = []byte("archives")   // ArchiveKey: crate.Archive
	bucketArchiveUse  = []byte("archiveuse") // ArchiveKey: an instant
	bucketUntraced    = []byte("untraced")   // session: none

	bucketNotifications = []byte("notifications") // user NUL id: Notification
	bucketRequests      = []byte("requests")      // end and session: RequestCopy
	bucketRuns          = []byte("runs")          // array and run: Run
	bucketItems         = []byte("items")         // offer set: Items
)

func createBuckets(tx *bbolt.Tx) error {
	for _, name := range [][]byte{
		bucketOfferSets, bucketSessions, bucketLive, bucketOwners, bucketAttempts,
		bucketUpdates, bucketFiles, bucketExecutors, bucketKeys, bucketAllowances, bucketKept, bucketLearned, bucketNotices, bucketCredentials, bucketMeta,
		bucketNotifications, bucketRequests, bucketProvenance, bucketUntraced, bucketRuns, bucketItems, bucketArchives, bucketArchiveUse,
	} {
		if _, err := tx.CreateBucketIfNotExists(name); err != nil {
			return err
		}
	}
	return nil
}

// Tx is a transaction: of a Write, or of a View, which can't put.
type Tx struct {
	rows
	sessionRows
	siteRows
}

// Of returns a transaction of the database as one of the store.
func Of(tx *bbolt.Tx) *Tx { return noted(tx, nil, false) }

// noted returns one whose changes are noted for the journal.
func noted(tx *bbolt.Tx, changes *journal.Changes, compresses bool) *Tx {
	r := rows{tx, changes, compresses}
	return &Tx{r, sessionRows{r}, siteRows{r}}
}

type (
	rows struct {
		*bbolt.Tx
		changes    *journal.Changes
		compresses bool
	}
	sessionRows struct{ rows } // offer sets, sessions, and what comes of them
	siteRows    struct{ rows } // executors, and what is kept and known beyond a session
)

// Bucket is a bucket whose changes are noted.
func (tx rows) Bucket(name []byte) journal.Bucket { return journal.BucketIn(tx.Tx, name, tx.changes) }

// put stores a record as JSON, sealed. Bytes that are no text are replaced: one odd letter
// of somebody's must not fail what is written with it.
func (tx rows) put(bucket []byte, key []byte, record any) error {
	value, err := json.Marshal(record, jsontext.AllowInvalidUTF8(true))
	if err != nil {
		return fmt.Errorf("encode a record of %s: %w", bucket, err)
	}
	return tx.Bucket(bucket).Put(key, boltfile.Seal(value))
}

// putLasting stores a record that is likely to stay as it is.
func (tx rows) putLasting(bucket []byte, key []byte, record any) error {
	if !tx.compresses {
		return tx.put(bucket, key, record)
	}
	value, err := json.Marshal(record, jsontext.AllowInvalidUTF8(true))
	if err != nil {
		return fmt.Errorf("encode a record of %s: %w", bucket, err)
	}
	rows := tx.Bucket(bucket).Growing()
	// bbolt merges a page with its neighbour after a deletion, but not when a record shrinks.
	return errors.Join(rows.Delete(key), rows.Put(key, boltfile.Seal(compress(value))))
}

// get reads a record and reports whether it is there.
func (tx rows) get(bucket []byte, key []byte, record any) (bool, error) {
	value := tx.Bucket(bucket).Get(key)
	if value == nil {
		return false, nil
	}
	if err := decode(bucket, key, value, record); err != nil {
		return false, err
	}
	return true, nil
}

// decode reads a value that put has stored.
func decode(bucket, key, value []byte, record any) error {
	text, whole := boltfile.Unseal(value)
	if !whole {
		return damaged(bucket, key, errChecksum)
	}
	text, err := decompress(text)
	if err == nil {
		err = json.Unmarshal(text, record)
	}
	if err != nil {
		return damaged(bucket, key, err)
	}
	return nil
}

// each reads all records of a bucket.
func each[T any](tx rows, bucket []byte, take func(*T)) error {
	return tx.Bucket(bucket).ForEach(func(key, value []byte) error {
		one := new(T)
		if err := decode(bucket, key, value, one); err != nil {
			return err
		}
		take(one)
		return nil
	})
}

// PutOfferSet stores an offer set.
func (tx sessionRows) PutOfferSet(set *OfferSet) error {
	return tx.putLasting(bucketOfferSets, set.ID[:], set)
}

// OfferSet reads an offer set; nil where there is none.
func (tx sessionRows) OfferSet(id identity.UUID) (*OfferSet, error) {
	var set OfferSet
	found, err := tx.get(bucketOfferSets, id[:], &set)
	if !found {
		return nil, err
	}
	return &set, nil
}

// PutSession stores a session and keeps the indices: live ones, and those of
// each user. At its end it erases the session's credentials.
func (tx sessionRows) PutSession(s *Session) error {
	put := tx.putLasting
	if s.Live() {
		put = tx.put
	}
	if err := put(bucketSessions, s.ID[:], s); err != nil {
		return err
	}
	if err := tx.index(s); err != nil {
		return err
	}
	if Terminal(s.Phase) && s.Delivery == nil {
		if err := tx.eraseCredentials(s.ID); err != nil {
			return err
		}
	}
	if s.Live() {
		return tx.Bucket(bucketLive).Put(s.ID[:], nil)
	}
	if err := tx.Bucket(bucketCredentials).DeleteAll(s.ID[:]); err != nil { // its tokens for peers
		return err
	}
	return tx.Bucket(bucketLive).Delete(s.ID[:])
}

// index keeps a session's entry in the list of its user's. One that another node has is listed there.
func (tx sessionRows) index(s *Session) error {
	if err := tx.indexShared(s, isListedAsShared(s)); err != nil {
		return err
	}
	key := ownerKey(string(s.Owners.User.ID), s.ID)
	if s.Custody.Gone {
		return tx.Bucket(bucketOwners).Delete(key)
	}
	return tx.Bucket(bucketOwners).Growing().Put(key, indexed(s))
}

// Live reports whether something is still to happen to the session: it is not
// at its end, or its work has not been seen to stop, nor that of an array's runs or at another broker, its results are
// being sent again, or data that were brought for it are still to be released.
func (s *Session) Live() bool {
	return !Terminal(s.Phase) || s.Delivery != nil || !s.Attempt.Ref.IsZero() && !s.Attempt.Ended || s.Array != nil && s.Array.Active() > 0 || len(s.Bringing) > 0 || Followed(s)
}

// Terminal reports whether a phase is the last.
func Terminal(p ivoa.SessionPhase) bool {
	switch p {
	case ivoa.SessionRejected, ivoa.SessionExpired, ivoa.SessionCompleted, ivoa.SessionFailed, ivoa.SessionCancelled:
		return true
	}
	return false
}

// Session reads a session; nil where there is none.
func (tx sessionRows) Session(id identity.UUID) (*Session, error) {
	var s Session
	found, err := tx.get(bucketSessions, id[:], &s)
	if !found {
		return nil, err
	}
	tx.restoreTerms(&s)
	return &s, nil
}

// DeleteOfferSet forgets an offer set and its sessions.
func (tx sessionRows) DeleteOfferSet(set *OfferSet) error {
	for _, id := range set.Offers {
		if err := tx.Bucket(bucketSessions).Delete(id[:]); err != nil {
			return err
		}
		if err := tx.Bucket(bucketOwners).Delete(ownerKey(set.User, id)); err != nil {
			return err
		}
	}
	return tx.EraseOfferSet(set.ID)
}

// OfferSetsAfter calls visit with the offer sets behind one (zero: all) that were
// made before a time, oldest first, until visit returns false.
func (tx sessionRows) OfferSetsAfter(after identity.UUID, before scheduling.Instant, visit func(*OfferSet) (more bool, err error)) error {
	cursor := tx.Bucket(bucketOfferSets).Cursor()
	key, _ := cursor.Seek(after[:])
	if key != nil && bytes.Equal(key, after[:]) {
		key, _ = cursor.Next()
	}
	for ; key != nil; key, _ = cursor.Next() {
		id := identity.UUID(key)
		if MadeAt(id) >= before {
			return nil
		}
		set, err := tx.OfferSet(id)
		if err != nil {
			return err
		}
		if more, err := visit(set); err != nil || !more {
			return err
		}
	}
	return nil
}

// last moves a cursor to the last key before a bound.
func last(cursor journal.Cursor, bound []byte) (key, value []byte) {
	if key, _ := cursor.Seek(bound); key == nil {
		return cursor.Last()
	}
	return cursor.Prev()
}

// PutAttempt stores what is kept of an attempt.
func (tx sessionRows) PutAttempt(ref identity.UUID, a AttemptRef) error {
	tx.Bucket(bucketAttempts).Growing()
	return tx.put(bucketAttempts, ref[:], a)
}

// Attempt reads what is kept of an attempt, and reports whether it is known.
func (tx sessionRows) Attempt(ref identity.UUID) (AttemptRef, bool, error) {
	var a AttemptRef
	found, err := tx.get(bucketAttempts, ref[:], &a)
	return a, found, err
}

// PutUpdates remembers the digests of the keys of an attempt's updates.
func (tx sessionRows) PutUpdates(ref identity.UUID, digests []uint64) error {
	for _, digest := range digests {
		if err := tx.Bucket(bucketUpdates).Put(binary.BigEndian.AppendUint64(ref[:len(ref):len(ref)], digest), nil); err != nil {
			return err
		}
	}
	return nil
}

// Updates reads the digests of the keys of an attempt's updates.
func (tx sessionRows) Updates(ref identity.UUID) []uint64 {
	var digests []uint64
	cursor := tx.Bucket(bucketUpdates).Cursor()
	for key, _ := cursor.Seek(ref[:]); bytes.HasPrefix(key, ref[:]); key, _ = cursor.Next() {
		digests = append(digests, binary.BigEndian.Uint64(key[len(ref):]))
	}
	return digests
}

// DeleteUpdates forgets an attempt's updates, once it has ended.
func (tx sessionRows) DeleteUpdates(ref identity.UUID) error {
	return tx.Bucket(bucketUpdates).DeleteAll(ref[:])
}

// PutExecutor stores a registration.
func (tx siteRows) PutExecutor(e *Executor) error { return tx.put(bucketExecutors, e.ID[:], e) }

// Executor reads a registration; nil where there is none.
func (tx siteRows) Executor(id identity.UUID) (*Executor, error) {
	var e Executor
	found, err := tx.get(bucketExecutors, id[:], &e)
	if !found {
		return nil, err
	}
	return &e, nil
}

// DeleteExecutor forgets one.
func (tx siteRows) DeleteExecutor(id identity.UUID) error {
	return tx.Bucket(bucketExecutors).Delete(id[:])
}

// Executors reads all registrations.
func (tx siteRows) Executors() ([]*Executor, error) {
	var all []*Executor
	err := each(tx.rows, bucketExecutors, func(e *Executor) { all = append(all, e) })
	return all, err
}

// PutKey remembers which session a user's idempotency key made.
func (tx sessionRows) PutKey(user, key string, session identity.UUID) error {
	return tx.Bucket(bucketKeys).Put(append(append([]byte(user), 0), key...), session[:])
}

// Key returns the session that a user's idempotency key made; zero: none.
func (tx sessionRows) Key(user, key string) identity.UUID {
	if value := tx.Bucket(bucketKeys).Get(append(append([]byte(user), 0), key...)); len(value) == len(identity.UUID{}) {
		return identity.UUID(value)
	}
	return identity.UUID{}
}

// OldKeys finds the keys of sessions that were made before a time, looking at so
// many keys from a place on. It also returns where to go on; nil at the end.
func (tx sessionRows) OldKeys(from []byte, before scheduling.Instant, most int) (old [][]byte, next []byte) {
	cursor := tx.Bucket(bucketKeys).Cursor()
	key, value := cursor.Seek(from)
	for ; key != nil && most > 0; key, value = cursor.Next() {
		most--
		if len(value) != len(identity.UUID{}) || MadeAt(identity.UUID(value)) < before {
			old = append(old, bytes.Clone(key))
		}
	}
	return old, bytes.Clone(key)
}

// DeleteKeys forgets keys that OldKeys has found.
func (tx sessionRows) DeleteKeys(keys [][]byte) error {
	for _, key := range keys {
		if err := tx.Bucket(bucketKeys).Delete(key); err != nil {
			return err
		}
	}
	return nil
}

// PutAllowance stores the node's count of an allowance.
func (tx siteRows) PutAllowance(a Allowance) error {
	names := []string{string(a.Budget.Owner.Kind), string(a.Budget.Owner.ID), string(a.Budget.Period), string(a.Budget.Resource), string(a.Budget.Unit)}
	return tx.put(bucketAllowances, []byte(strings.Join(names, "\x00")), a)
}

// Allowances reads all of them.
func (tx siteRows) Allowances() (map[accounting.BudgetID]Allowance, error) {
	all := map[accounting.BudgetID]Allowance{}
	err := each(tx.rows, bucketAllowances, func(a *Allowance) { all[a.Budget] = *a })
	return all, err
}

// HighWater returns the time of the newest UUID that the store has seen.
func (tx *Tx) HighWater() scheduling.Instant {
	var high scheduling.Instant
	for _, name := range [][]byte{bucketOfferSets, bucketSessions, bucketAttempts, bucketExecutors} {
		if key, _ := tx.Bucket(name).Cursor().Last(); key != nil {
			high = max(high, MadeAt(identity.UUID(key)))
		}
	}
	if value := tx.Bucket(bucketMeta).Get([]byte("highwater")); len(value) == 8 {
		high = max(high, scheduling.Instant(binary.BigEndian.Uint64(value)))
	}
	return high
}

// PutHighWater remembers the time of the newest UUID, before what bears it is
// deleted.
func (tx *Tx) PutHighWater(high scheduling.Instant) error {
	return tx.Bucket(bucketMeta).Put([]byte("highwater"), binary.BigEndian.AppendUint64(nil, uint64(high)))
}

// fill writes so many bytes that mean nothing, in place of those before.
func (tx *Tx) fill(bytes int) error {
	return tx.Bucket(bucketMeta).Put([]byte("probe"), make([]byte, bytes))
}

// ownerKey is the index key of a user's session. User names have no NUL.
func ownerKey(user string, session identity.UUID) []byte {
	key := make([]byte, 0, len(user)+1+len(session))
	return append(append(append(key, user...), 0), session[:]...)
}

// Lists reports whether a session is in its user's list, without reading it. A hidden copy isn't.
func (tx sessionRows) Lists(user string, id identity.UUID) bool {
	return tx.Bucket(bucketOwners).Get(ownerKey(user, id)) != nil
}

// HasSessions reports whether a user's list has any session.
func (tx sessionRows) HasSessions(user string) bool {
	prefix := []byte(user + "\x00")
	key, _ := tx.Bucket(bucketOwners).Cursor().Seek(prefix)
	return bytes.HasPrefix(key, prefix)
}

package statedb

import (
	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/consensus/entries"
)

// Version is the newest version of commands that was applied. All members had
// announced it, whether they are heard of now or not.
func (f *File) Version() (n int) {
	_ = f.View(func(tx *bbolt.Tx) error {
		n = appliedVersion(tx)
		return nil
	})
	return n
}

// UseNewestVersion is for a new federation, which has no older program to go back to.
func UseNewestVersion(c *Change) error {
	return c.Rows(MetaBucket).Put(VersionKey, entries.Sequence(accounting.Version).Bytes())
}

// appliedVersion is 1 before there was another.
func appliedVersion(tx *bbolt.Tx) int {
	return max(1, int(entries.SequenceOf(tx.Bucket(MetaBucket).Get(VersionKey))))
}

// VersionKey holds the newest version of commands that the log has had.
var VersionKey = []byte("version")

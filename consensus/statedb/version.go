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
func UseNewestVersion(c *Change) error { return useVersion(c, accounting.Version) }

// formatFor is the format that a version of the commands gives the file. An older program looks only at the format when it
// starts, and would run jobs by rules that it doesn't know until it met a newer command.
func formatFor(version int) []byte {
	switch {
	case version >= 10:
		return finalFormat
	case version == 9:
		return []byte("5")
	case version == 8:
		return []byte("4")
	case version == 7:
		return []byte("3")
	}
	return format
}

func useVersion(c *Change, version int) error {
	if err := raiseFormat(c, formatFor(version)); err != nil {
		return err
	}
	return c.Rows(MetaBucket).Put(VersionKey, entries.Sequence(version).Bytes())
}

// raiseFormat never lowers it.
func raiseFormat(c *Change, to []byte) error {
	meta := c.Rows(MetaBucket)
	if string(meta.Get(formatKey)) >= string(to) {
		return nil
	}
	return meta.Put(formatKey, to)
}

// appliedVersion is 1 before there was another.
func appliedVersion(tx *bbolt.Tx) int {
	return max(1, int(entries.SequenceOf(tx.Bucket(MetaBucket).Get(VersionKey))))
}

// VersionKey holds the newest version of commands that the log has had.
var VersionKey = []byte("version")

package statedb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"

	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/consensus/entries"
)

// An origin says whose record a state is: of which federation, whose id was minted
// with its first entry and comes to every node with the state; and of which recovery or restore.
type origin struct {
	Federation string
	// Branch counts the recoveries in its low bits. The others are random, so that two restores of one backup differ.
	// Older programs take it all for a count, and so agree on the lineage.
	Branch uint64
}

const recoveriesMask = 1<<16 - 1

// Recoveries is how often a majority was given up.
func (o origin) Recoveries() uint64 { return o.Branch & recoveriesMask }

// Supersedes reports whether a member has left the own branch for another. The counts of recoveries are equal if it has
// restored a backup from before the last one.
func Supersedes(branch, own uint64) bool {
	return branch != own && branch&recoveriesMask >= own&recoveriesMask
}

// RenewLineage is for a state that goes on without the other members of its log.
func RenewLineage(c *Change, random io.Reader, absent []accounting.NodeName) error {
	var branch uint64
	if err := binary.Read(random, binary.BigEndian, &branch); err != nil {
		return fmt.Errorf("renew the lineage: %w", err)
	}
	branch = branch&^recoveriesMask | (ReadOrigin(c.Tx).Recoveries() + 1)
	err := c.Rows(MetaBucket).Put(RecoveriesKey, entries.Sequence(branch).Bytes())
	if appliedVersion(c.Tx) >= accounting.WitnessesSince { // before that, no command could end an absence
		for _, site := range absent {
			err = errors.Join(err, ledger.RecordAbsence(c.Record(), site))
		}
	}
	return err
}

// Where the state keeps it.
var (
	FederationKey = []byte("federation") // -> the federation's id
	RecoveriesKey = []byte("recoveries") // -> origin.Branch
)

// Lineage tells apart what must not be mixed: federations, and what is left of
// those that were given up.
func (o origin) Lineage() string {
	if o.Branch == 0 {
		return o.Federation
	}
	return fmt.Sprintf("%s+%d", o.Federation, o.Branch)
}

// SameFederation reports whether two lineages are of one federation.
func SameFederation(a, b string) bool {
	a, _, _ = strings.Cut(a, "+")
	b, _, _ = strings.Cut(b, "+")
	return a == b
}

func ReadOrigin(tx *bbolt.Tx) origin {
	meta := tx.Bucket(MetaBucket)
	return origin{string(meta.Get(FederationKey)), uint64(entries.SequenceOf(meta.Get(RecoveriesKey)))}
}

// BeginFederation mints the federation's id.
func BeginFederation(c *Change, random io.Reader) error {
	id, err := entries.Mint(random)
	if err != nil {
		return err
	}
	return c.Rows(MetaBucket).Put(FederationKey, []byte(id))
}

// Origin is the file's origin; empty before it has one.
func (f *File) Origin() origin {
	if o := f.origin.Load(); o != nil {
		return *o
	}
	return origin{}
}

// LoadOrigin remembers the origin that a transaction sees.
func (f *File) LoadOrigin(tx *bbolt.Tx) {
	o := ReadOrigin(tx)
	f.origin.Store(&o)
}

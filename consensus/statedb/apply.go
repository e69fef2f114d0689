package statedb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/consensus/entries"
)

// An outcome is what a batch did.
type Outcome struct {
	Applied  entries.Sequence // of the batch's store
	Index    uint64
	Records  int // that were new
	Rejected []Rejection
	Commands []Command // for the debug log; see Change.ListsCommands
}

// A Command is a record that was applied or refused.
type Command struct {
	Index    uint64
	Sender   accounting.NodeName // "" if the entry names none
	Sequence entries.Sequence
	Encoded  []byte
	Result   accounting.Result
	Refusal  error
}

// Apply takes a batch of one store's records: all of it, durably, or, with an
// error, none. What was applied before is skipped.
func (f *File) Apply(store entries.StoreID, batch []entries.Record) (done Outcome, err error) {
	err = f.Update(func(c *Change) error {
		c.ListsCommands = f.Log.Enabled(context.Background(), slog.LevelDebug)
		done, err = ApplyBatch(c, store, batch, ledger.Origin{})
		return err
	})
	return done, err
}

func ApplyBatch(c *Change, store entries.StoreID, batch []entries.Record, origin ledger.Origin) (Outcome, error) {
	meta, positions := c.Rows(MetaBucket), c.Rows(AppliedBucket)
	state := ledger.NewBatch(c.Record())
	origin.Version = appliedVersion(c.Tx)
	state.From(origin)
	done := Outcome{
		Applied: entries.SequenceOf(positions.Get([]byte(store))),
		Index:   uint64(entries.SequenceOf(meta.Get(IndexKey))),
	}
	version := origin.Version
	if origin.Sender != "" { // older programs can't read the entry, so they must not join any more
		version = max(version, accounting.SendersSince)
	}
	for _, r := range batch {
		if r.Sequence <= done.Applied {
			continue
		}
		if r.Sequence != done.Applied+1 {
			return done, &entries.GapError{Store: store, Expected: done.Applied + 1, Got: r.Sequence}
		}
		if done.Records == 0 {
			if err := claimStore(c, store, origin); err != nil {
				return done, err
			}
		}
		done.Applied++
		done.Index++
		done.Records++
		result, err := state.ApplyEncoded(r.Command)
		if c.ListsCommands {
			done.Commands = append(done.Commands, Command{done.Index, origin.Sender, r.Sequence, r.Command, result, err})
		}
		if err == nil {
			version = max(version, accounting.VersionOf(r.Command))
			continue
		}
		if errors.Is(err, accounting.ErrUnknownVersion) {
			// This program is older than what it should apply, and would turn down what the
			// others take.
			return done, fmt.Errorf("record %d of store %s: %w: %w", r.Sequence, store, entries.ErrTooNew, err)
		}
		if !accounting.Refused(err) {
			return done, fmt.Errorf("apply record %d of store %s: %w", r.Sequence, store, err)
		}
		rejection, err := reject(c, done.Index, store, r, err)
		if err != nil {
			return done, err
		}
		done.Rejected = append(done.Rejected, rejection)
	}
	if done.Records == 0 {
		return done, nil
	}
	if version > appliedVersion(c.Tx) {
		if err := useVersion(c, version); err != nil {
			return done, err
		}
	}
	return done, errors.Join(
		state.Flush(),
		positions.Put([]byte(store), done.Applied.Bytes()),
		meta.Put(IndexKey, entries.Sequence(done.Index).Bytes()))
}

// claimStore binds a store to the first node that sends its records. Another node could otherwise use up its sequence
// numbers, and the true records would be skipped as repetitions.
func claimStore(c *Change, store entries.StoreID, origin ledger.Origin) error {
	if origin.Sender == "" || origin.Version < accounting.WitnessesSince {
		return nil
	}
	meta, key := c.Rows(MetaBucket), []byte("sender/"+store)
	switch owner := accounting.NodeName(meta.Get(key)); owner {
	case "":
		return meta.Put(key, []byte(origin.Sender))
	case origin.Sender:
		return nil
	default:
		return entries.Refuse("%s has sent records of store %s, which is the outbox of %s", origin.Sender, store, owner)
	}
}

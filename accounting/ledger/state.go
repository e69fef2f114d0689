package ledger

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"starling/accounting"
)

// Apply carries out one command: all of it, or, with an error, nothing. An
// error for which Refused is true is the answer to the command; any other is
// the store's, and tx is to be thrown away.
func Apply(tx accounting.Tx, c accounting.Command) (accounting.Result, error) {
	b := NewBatch(tx)
	result, err := b.Apply(c)
	if err != nil {
		return accounting.Result{}, err
	}
	return result, b.Flush()
}

// Try says what Apply would, and changes nothing.
func Try(view accounting.View, c accounting.Command) (accounting.Result, error) {
	if err := c.Validate(); err != nil {
		return accounting.Result{}, err
	}
	return (&state{under: view, staged: make(map[string][]byte, 32)}).apply(c)
}

// A Batch applies many commands to one transaction. Rows that several of them
// change, such as an attempt's head or a balance, are written once, when it is
// flushed, and all in the order of their keys, which is what a B+ tree likes
// best. Nothing else may be written to the transaction meanwhile.
type Batch struct {
	tx        accounting.Tx
	state     state
	tentative bool
}

// Tentative says that the batch is thrown away after one read. It then leaves out work that is done once,
// and may take long.
func (b *Batch) Tentative() { b.tentative = true }

// NewBatch begins one.
func NewBatch(tx accounting.Tx) *Batch {
	return &Batch{tx: tx, state: state{under: tx, committed: make(map[string][]byte), staged: make(map[string][]byte, 32)}}
}

// From says where the commands that follow come from.
func (b *Batch) From(origin Origin) { b.state.origin = origin }

// Apply is described at the function Apply: it carries out all of the command,
// or nothing.
func (b *Batch) Apply(c accounting.Command) (accounting.Result, error) {
	if err := c.Validate(); err != nil {
		return accounting.Result{}, err
	}
	return b.apply(c)
}

// ApplyEncoded decodes a command and applies it.
func (b *Batch) ApplyEncoded(data []byte) (accounting.Result, error) {
	c, err := accounting.Decode(data)
	if err != nil {
		return accounting.Result{}, err
	}
	return b.apply(c)
}

func (b *Batch) apply(c accounting.Command) (accounting.Result, error) {
	clear(b.state.staged)
	if !b.tentative && accounting.KeepsUsageTotals(c) {
		if err := b.state.beginTotals(); err != nil {
			return accounting.Result{}, err
		}
	}
	if !b.tentative && accounting.KeepsServiceTotals(c) {
		if err := b.state.beginService(); err != nil {
			return accounting.Result{}, err
		}
	}
	if accounting.KeepsOutcomes(c) && !b.state.keepsOutcomes() {
		b.state.put([]byte{tagOutcomesKept}, present)
	}
	result, err := b.state.apply(c)
	if err != nil {
		return accounting.Result{}, err
	}
	maps.Copy(b.state.committed, b.state.staged)
	return result, nil
}

// Flush writes what the commands have changed. The batch is not used after it.
func (b *Batch) Flush() error {
	for _, key := range slices.Sorted(maps.Keys(b.state.committed)) {
		var err error
		if value := b.state.committed[key]; value == nil {
			err = b.tx.Delete([]byte(key))
		} else {
			err = b.tx.Put([]byte(key), value)
		}
		if err != nil {
			return fmt.Errorf("write state: %w", err)
		}
	}
	return nil
}

// state is what one command reads and writes: what it has staged itself, over
// what the commands before it in the batch have done, over the transaction. So a
// command refused half-way leaves nothing behind. A nil value marks a deleted key.
type state struct {
	// lines and updateKeys list what the batch may have written, by session and by attempt: keys would have to
	// search all that it has written.
	lines      map[string][][]byte
	updateKeys map[[16]byte][][]byte

	under     accounting.View
	committed map[string][]byte
	staged    map[string][]byte
	origin    Origin
	// loaded is the attempt that authorize has read for this command, so that it is decoded once.
	loaded *attemptHead
}

// apply carries out a command that is valid.
func (s *state) apply(c accounting.Command) (accounting.Result, error) {
	s.loaded = nil
	r, err := s.authorize(c)
	if err != nil {
		return accounting.Result{}, err
	}
	return r.apply(c, s)
}

// applyFinaliseUpgrade does nothing: the command's version is its effect.
func applyFinaliseUpgrade(accounting.FinaliseUpgrade, *state) (accounting.Result, error) {
	return accounting.Result{}, nil
}

func (s *state) get(key []byte) []byte {
	if value, found := s.staged[string(key)]; found {
		return value
	}
	if value, found := s.committed[string(key)]; found {
		return value
	}
	return s.under.Get(key)
}

func (s *state) put(key, value []byte) { s.staged[string(key)] = value }

func (s *state) delete(key []byte) { s.staged[string(key)] = nil }

// keys lists the keys with a prefix, in order.
func (s *state) keys(prefix []byte) (keys [][]byte) {
	for k := range s.under.Scan(accounting.Prefix(prefix)) {
		keys = append(keys, bytes.Clone(k))
	}
	for _, newer := range []map[string][]byte{s.committed, s.staged} {
		for k := range newer {
			if strings.HasPrefix(k, string(prefix)) {
				keys = append(keys, []byte(k))
			}
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.DeleteFunc(slices.CompactFunc(keys, bytes.Equal), func(k []byte) bool { return !s.has(k) })
}

func (s *state) has(key []byte) bool { return s.get(key) != nil }

// present is the value of keys that say all.
var present = []byte{}

// putJSON writes a row. Rows are plain structs of ours: they always encode.
func (s *state) putJSON(key []byte, row any) error {
	value, err := accounting.EncodeJSON(row)
	if err != nil {
		return fmt.Errorf("encode row: %w", err)
	}
	s.put(key, value)
	return nil
}

// readRow decodes a row, and reports whether there is one.
func readRow(value []byte, into any) (bool, error) {
	if value == nil {
		return false, nil
	}
	if err := accounting.DecodeJSON(value, into); err != nil {
		return true, fmt.Errorf("%w: decode row: %w", accounting.ErrCorrupt, err)
	}
	return true, nil
}

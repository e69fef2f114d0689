package ledger

import (
	"encoding/binary"
	"fmt"

	"starling/accounting"
)

// entryRow is an entry without what its key and its account say. There are
// more of these rows than of all others together, so that they are not JSON
// but a fixed layout, and then the tariff:
//
//	form 1 · kind 1 · time 8 · amount 8 · session 16 · ref 16 · cause 16 · counter 16 · tariff
//
// The cause is the hold or the adjustment, as the kind says.
type entryRow struct {
	Time    accounting.Instant
	Amount  accounting.Amount
	Kind    accounting.EntryKind
	Session accounting.SessionID
	Ref     accounting.Ref
	Cause   string // UUID of the hold or the adjustment, if there is one
	Tariff  accounting.TariffHash
	Counter accounting.AccountID
}

const (
	entryForm  = 1
	entryBytes = 2 + 8 + 8 + 4*16
)

// entryKinds give each kind its byte. They are only ever added to.
var entryKinds = [...]accounting.EntryKind{
	accounting.EntryUsage, accounting.EntryCharge, accounting.EntryHold, accounting.EntryRelease, accounting.EntryVoid,
	accounting.EntryAllocation, accounting.EntryCorrection, accounting.EntryDiscount, accounting.EntryRefund,
}

func (r entryRow) bytes() []byte {
	b := make([]byte, 0, entryBytes+len(r.Tariff))
	b = append(b, entryForm, r.kindByte())
	b = binary.BigEndian.AppendUint64(b, uint64(r.Time))
	b = binary.BigEndian.AppendUint64(b, uint64(r.Amount))
	for _, id := range []string{string(r.Session), string(r.Ref), r.Cause} {
		raw, _ := accounting.UUIDBytes(id) // all zero if there is none
		b = append(b, raw[:]...)
	}
	b = append(b, r.Counter[:]...)
	return append(b, r.Tariff...)
}

func (r entryRow) kindByte() byte {
	for i, kind := range entryKinds {
		if kind == r.Kind {
			return byte(i)
		}
	}
	return 0xff
}

func readEntryRow(b []byte) (entryRow, error) {
	if len(b) < entryBytes || b[0] != entryForm || int(b[1]) >= len(entryKinds) {
		return entryRow{}, fmt.Errorf("%w: an entry of %d bytes", accounting.ErrCorrupt, len(b))
	}
	ids := b[18:]
	return entryRow{
		Kind:    entryKinds[b[1]],
		Time:    accounting.Instant(binary.BigEndian.Uint64(b[2:])),
		Amount:  accounting.Amount(binary.BigEndian.Uint64(b[10:])),
		Session: accounting.SessionID(optionalUUID(ids[:16])),
		Ref:     accounting.Ref(optionalUUID(ids[16:32])),
		Cause:   optionalUUID(ids[32:48]),
		Counter: accounting.AccountID(ids[48:64]),
		Tariff:  accounting.TariffHash(ids[64:]),
	}, nil
}

// entryAmount reads no more of an entry than its time and its amount.
func entryAmount(b []byte) (at accounting.Instant, amount accounting.Amount, ok bool) {
	if len(b) < entryBytes || b[0] != entryForm {
		return 0, 0, false
	}
	return accounting.Instant(binary.BigEndian.Uint64(b[2:])), accounting.Amount(binary.BigEndian.Uint64(b[10:])), true
}

func optionalUUID(raw []byte) string {
	if [16]byte(raw) == [16]byte{} {
		return ""
	}
	return accounting.FormatUUID(raw)
}

func readEntry(account accounting.Account, number uint64, value []byte) (accounting.Entry, error) {
	row, err := readEntryRow(value)
	if err != nil {
		return accounting.Entry{}, fmt.Errorf("entry %d of account %s: %w", number, account.ID, err)
	}
	entry := accounting.Entry{
		Account: account.ID, Number: number, Time: row.Time, Unit: account.Unit,
		Amount: row.Amount.Format(account.Unit), Kind: row.Kind, Session: row.Session,
		HistoryRef: row.Ref, Tariff: row.Tariff, Counter: row.Counter,
	}
	switch row.Kind {
	case accounting.EntryHold, accounting.EntryRelease, accounting.EntryVoid:
		entry.Hold = accounting.HoldID(row.Cause)
	default:
		entry.Adjustment = accounting.AdjustmentID(row.Cause)
	}
	return entry, nil
}

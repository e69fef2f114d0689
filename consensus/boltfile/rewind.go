package boltfile

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// A Head is one of a file's two heads, as it stands there: what a transaction has made of the file,
// for as long as nobody uses its pages again.
type Head [pageHeader + 64]byte

// Transaction is the transaction that has written it.
func (h Head) Transaction() uint64 { return order.Uint64(h[pageHeader+48:]) }

// Newest is the last transaction that a file tells of.
func Newest(file io.ReaderAt) (transaction uint64, err error) {
	h, err := readHead(file)
	return h.transaction, err
}

// HeadOf is the head of one of a file's last two transactions.
func HeadOf(file io.ReaderAt, transaction uint64) (h Head, err error) {
	newest, err := readHead(file)
	if err != nil {
		return h, err
	}
	_, err = file.ReadAt(h[:], slotOf(transaction, newest.pageSize))
	if err == nil && h.Transaction() != transaction {
		err = fmt.Errorf("%w: it doesn't tell of transaction %d", ErrBroken, transaction)
	}
	return h, err
}

// Rewind takes a file back to what a head says, durably, which then is the head of another
// transaction: the last that the file may tell of, so that whatever follows is known to be newer.
func Rewind(file *os.File, to Head, transaction uint64) error {
	order.PutUint64(to[pageHeader+48:], transaction)
	meta := to[pageHeader:]
	order.PutUint64(to[:], transaction%2)
	order.PutUint64(meta[56:], sumOf(meta))
	_, err := file.WriteAt(to[:], slotOf(transaction, order.Uint32(meta[8:])))
	return errors.Join(err, file.Sync())
}

// slotOf is where a transaction's head stands: they take turns.
func slotOf(transaction uint64, pageSize uint32) int64 { return int64(transaction%2) * int64(pageSize) }

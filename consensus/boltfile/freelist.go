package boltfile

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// A Survey is what a read of a whole file has found out about it.
type Survey struct {
	head head
	used []bool // by page
}

// Transaction is the file's last.
func (s Survey) Transaction() int { return int(s.head.transaction) }

// longList, as a page's count, says that the first number of a list of free pages is its length.
const longList = 0xFFFF

// StoreFreePages adds the list of free pages to a closed file that a crash has left without one. bbolt would otherwise
// walk through the file three more times to open it. Its rows, transaction and time stay as they are, and the file is
// whole wherever this fails or is interrupted.
func (s Survey) StoreFreePages(path string) error {
	if s.head.free != noList {
		return nil
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return err
	}
	// A child process that is just starting shares the lock, and would keep it beyond Close.
	defer func() { _ = unix.Flock(int(file.Fd()), unix.LOCK_UN) }()
	if now, err := readHead(file); err != nil || now != s.head {
		return errors.Join(errors.New("the file has changed since it was read"), err)
	}
	written := WrittenAt(path)
	defer func() { _ = os.Chtimes(path, written, written) }()
	return s.appendList(file)
}

// appendList writes the list behind the last page, and then into both heads: first over the older one, so that the
// last transaction always has a whole head.
func (s Survey) appendList(file syncFile) error {
	h, err := HeadOf(file, s.head.transaction)
	if err != nil {
		return err
	}
	list, pageSize := s.list(), int64(s.head.pageSize)
	if err := writeDurably(file, list, int64(s.head.end)*pageSize); err != nil {
		return err
	}
	meta := h[pageHeader:]
	order.PutUint64(meta[32:], s.head.end)
	order.PutUint64(meta[40:], s.head.end+1+list.more())
	if err := h.write(file, s.head.transaction+1); err != nil {
		return err
	}
	return h.write(file, s.head.transaction)
}

// list is the page that lists the unused ones.
func (s Survey) list() page {
	const firstID = pageHeader + 8
	p := make(page, firstID)
	for id := uint64(2); id < s.head.end; id++ {
		if !s.used[id] {
			p = order.AppendUint64(p, id)
		}
	}
	pageSize := int(s.head.pageSize)
	more := (len(p) - 1) / pageSize
	order.PutUint64(p, s.head.end)
	order.PutUint16(p[8:], listPage)
	order.PutUint16(p[10:], longList)
	order.PutUint32(p[12:], uint32(more))
	order.PutUint64(p[pageHeader:], uint64(len(p)-firstID)/8)
	return append(p, make([]byte, (1+more)*pageSize-len(p))...)
}

package archive

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/parquet-go/parquet-go"

	"starling/accounting"
)

// groupBytes of records make a row group, which the writer keeps in memory.
const groupBytes = 32 << 20

// A Writer writes attempts to a Parquet file.
type Writer struct {
	file     *parquet.GenericWriter[row]
	bytes    hash.Hash
	summary  *summary
	buffered int
}

// NewWriter returns a writer. The file is whole after Close.
func NewWriter(to io.Writer) *Writer {
	bytes := sha256.New()
	return &Writer{file: parquet.NewGenericWriter[row](io.MultiWriter(to, bytes), parquet.Compression(&parquet.Gzip)), bytes: bytes, summary: newSummary()}
}

// Write adds attempts, which come in the order of their refs.
func (w *Writer) Write(attempts []accounting.ArchivedAttempt) error {
	rows := make([]row, len(attempts))
	for i := range attempts {
		record, err := accounting.EncodeJSON(&attempts[i])
		if err != nil {
			return fmt.Errorf("encode attempt %s: %w", attempts[i].HistoryRef, err)
		}
		rows[i] = rowOf(&attempts[i], string(record))
		if err := w.summary.add(&attempts[i], rows[i].Record); err != nil {
			return err
		}
		w.buffered += len(record)
	}
	if _, err := w.file.Write(rows); err != nil || w.buffered < groupBytes {
		return err
	}
	w.buffered = 0
	return w.file.Flush()
}

// Close ends the file, and returns what a site is to sign: the seal of its records, and the SHA-256 of its bytes.
func (w *Writer) Close() (seal accounting.Seal, file string, err error) {
	err = w.file.Close()
	return w.summary.seal(), hex.EncodeToString(w.bytes.Sum(nil)), err
}

// Read reads a whole Parquet file, checks that each row's columns agree with its record, and returns what it holds.
func Read(file io.ReaderAt, size int64) (seal accounting.Seal, totals []Total, err error) {
	defer func() { // the library panics on some files that it didn't write
		if cause := recover(); cause != nil {
			err = fmt.Errorf("it is damaged, or no archive of Starling's: %v", cause)
		}
	}()
	opened, err := parquet.OpenFile(file, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return seal, nil, fmt.Errorf("it is no Parquet file, or not a whole one: %w", err)
	}
	reader := parquet.NewGenericReader[row](opened)
	defer reader.Close()
	s, rows := newSummary(), make([]row, 256)
	for {
		n, err := reader.Read(rows)
		for _, r := range rows[:n] {
			if err := s.check(r); err != nil {
				return seal, nil, fmt.Errorf("row %d: %w", s.attempts+1, err)
			}
		}
		switch {
		case errors.Is(err, io.EOF):
			return s.seal(), s.totals(), nil
		case err != nil:
			return seal, nil, fmt.Errorf("it is damaged behind row %d: %w", s.attempts, err)
		}
	}
}

// check adds a row that was read.
func (s *summary) check(r row) error {
	var a accounting.ArchivedAttempt
	if err := accounting.DecodeSome([]byte(r.Record), &a); err != nil {
		return fmt.Errorf("its record can't be read: %w", err)
	}
	if rowOf(&a, r.Record) != r {
		return fmt.Errorf("the columns of attempt %.40q differ from its record", string(a.HistoryRef))
	}
	return s.add(&a, r.Record)
}

package tree

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"iter"
)

// Manifest is the list of a tree's entries in a file, one a line, in the order of Compare. It is
// searched where it lies, so that a million entries take no memory and one is found at once.
type Manifest struct {
	File io.ReaderAt
	Size int64
}

// maxLine bounds a line, in bytes: a path, a target and an alias with every byte escaped.
const maxLine = 10 * MaxPath

// ManifestWriter writes a manifest.
type ManifestWriter struct {
	Totals
	out  *bufio.Writer
	line []byte
}

// NewManifestWriter begins a manifest. Flush ends it.
func NewManifestWriter(to io.Writer) *ManifestWriter {
	return &ManifestWriter{out: bufio.NewWriter(to)}
}

// Add writes the next entry, and sets its offset.
func (w *ManifestWriter) Add(e Entry) error {
	e.Offset = w.Packed
	w.Totals.Add(e)
	w.line = appendLine(w.line[:0], e)
	_, err := w.out.Write(w.line)
	return err
}

// Flush writes what is buffered.
func (w *ManifestWriter) Flush() error { return w.out.Flush() }

// WriteManifest writes a whole manifest.
func WriteManifest(to io.Writer, entries []Entry) error {
	w := NewManifestWriter(to)
	for _, e := range entries {
		if err := w.Add(e); err != nil {
			return err
		}
	}
	return w.Flush()
}

// ReadManifest yields the entries of a manifest that is read once, from its beginning, and checks
// that they make a tree. An error comes last.
func ReadManifest(r io.Reader) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		in := newCursor(r)
		var seen Totals
		var last Entry
		for {
			e, err := in.next()
			if err == io.EOF {
				return
			}
			if err == nil {
				err = follows(e, last, seen)
			}
			if err != nil {
				yield(Entry{}, fmt.Errorf("line %d of the manifest: %w", seen.Entries+1, err))
				return
			}
			if !yield(e, nil) {
				return
			}
			seen.Add(e)
			last = e
		}
	}
}

// follows says why an entry can't come after another.
func follows(e, last Entry, seen Totals) error {
	switch {
	case seen.Entries >= MaxEntries+1: // the last may say that more were omitted
		return fmt.Errorf("there are more than %d entries", MaxEntries)
	case Compare(last.Path, e.Path) >= 0:
		return fmt.Errorf("%.200q is out of order, or there twice", e.Path)
	case last.Path != "" && last.Kind != Directory && Within(e.Path, last.Path):
		return fmt.Errorf("%.200q lies below something that is no directory", e.Path)
	case e.Offset != seen.Packed:
		return fmt.Errorf("the offset is %d, and should be %d", e.Offset, seen.Packed)
	case e.Size > maxSize-seen.Bytes:
		return errors.New("the files are too large")
	}
	return nil
}

// Check reads the whole manifest, and counts its entries.
func (m Manifest) Check() (totals Totals, err error) {
	for e, err := range ReadManifest(io.NewSectionReader(m.File, 0, m.Size)) {
		if err != nil {
			return totals, err
		}
		totals.Add(e)
	}
	return totals, nil
}

// From yields the entries from a path on, all for "". An error comes last.
func (m Manifest) From(path string) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		in, err := m.search(func(e Entry) bool { return Compare(e.Path, path) >= 0 })
		for err == nil {
			var e Entry
			if e, err = in.next(); err == nil && !yield(e, nil) {
				return
			}
		}
		if err != io.EOF {
			yield(Entry{}, err)
		}
	}
}

// Find returns the entry at a path.
func (m Manifest) Find(path string) (e Entry, found bool, err error) {
	for e, err := range m.From(path) {
		return e, err == nil && e.Path == path, err
	}
	return e, false, nil
}

// search returns a cursor at the first entry that is reached, which all later ones must be too.
func (m Manifest) search(reached func(Entry) bool) (*cursor, error) {
	low, high := int64(0), m.Size
	for low < high {
		middle := low + (high-low)/2
		in, err := m.lineFrom(middle)
		if err != nil {
			return nil, err
		}
		switch e, err := in.next(); {
		case err != nil && err != io.EOF:
			return nil, err
		case err == io.EOF || reached(e):
			high = middle
		default:
			low = middle + 1
		}
	}
	return m.lineFrom(low)
}

// lineFrom returns a cursor at the first line that begins at or after a byte.
func (m Manifest) lineFrom(at int64) (*cursor, error) {
	if at == 0 {
		return newCursor(io.NewSectionReader(m.File, 0, m.Size)), nil
	}
	in := newCursor(io.NewSectionReader(m.File, at-1, m.Size-at+1))
	_, err := in.line()
	return in, err
}

// cursor reads a manifest line by line.
type cursor struct{ in *bufio.Reader }

func newCursor(r io.Reader) *cursor { return &cursor{bufio.NewReader(r)} }

func (c *cursor) next() (Entry, error) {
	line, err := c.line()
	if err != nil {
		return Entry{}, err
	}
	return parseLine(line)
}

func (c *cursor) line() (line string, err error) {
	for len(line) < maxLine {
		more, err := c.in.ReadSlice('\n')
		switch line += string(more); {
		case err == nil:
			return line[:len(line)-1], nil
		case err == io.EOF && line != "":
			return "", io.ErrUnexpectedEOF
		case err != bufio.ErrBufferFull:
			return "", err
		}
	}
	return "", fmt.Errorf("it has more than %d bytes", maxLine)
}

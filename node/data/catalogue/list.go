package catalogue

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// A request carries the files of a small dataset. Those of a large one are in a list beside it, one
// line of JSON for each, and the request has only groups: files that lie in the same places.

const (
	// MaxInline is how many files, or groups of files, a request carries for one dataset.
	MaxInline = 1000
	// maxLine bounds a line of a list, in bytes.
	maxLine = 256 << 10
)

// Listed is a file of a list.
type Listed struct {
	ivoa.FoundFile
	Group int `json:"group"` // its index; the group has its copies in the same order
}

// maxFileName bounds the path of a file in a dataset, in bytes.
const maxFileName = 1000

// CheckFile checks what a catalogue, or another node, says of a file.
func CheckFile(f ivoa.FoundFile) error {
	if name := f.Name; name != "" && (!fs.ValidPath(name) || name == "." || len(name) > maxFileName || strings.ContainsFunc(name, unicode.IsControl)) {
		return fmt.Errorf("a catalogue has a file %.80q, which is not a valid path", name)
	}
	for _, bytes := range []int64{f.Size, f.About, f.Largest} {
		if bytes < 0 || bytes > ivoa.LargestFile {
			return fmt.Errorf("a catalogue has a file of %d bytes", bytes)
		}
	}
	if f.Count < 0 || f.Count > MostFiles {
		return fmt.Errorf("a catalogue has a group of %d files", f.Count)
	}
	for _, c := range f.Copies {
		if c.At().Site() != "" {
			return errors.New("a catalogue has a file at a node: what users have sent there is in no catalogue")
		}
	}
	for _, sum := range f.Checksums {
		if _, err := ivoa.NewChecksum(sum.Type, sum.Value); err != nil {
			return fmt.Errorf("a catalogue has a checksum that can't be compared: %w", err)
		}
	}
	return nil
}

// List returns the list of a large dataset, and its groups.
func List(files []ivoa.FoundFile) (list []byte, groups []ivoa.FoundFile, err error) {
	files = slices.Clone(files)
	slices.SortFunc(files, func(a, b ivoa.FoundFile) int {
		return cmp.Or(cmp.Compare(max(b.Size, b.About), max(a.Size, a.About)), cmp.Compare(a.Name, b.Name))
	})
	var lines bytes.Buffer
	index, names := map[string]int{}, make(map[string]bool, len(files))
	for rank, f := range files {
		if err := CheckFile(f); err != nil {
			return nil, nil, err
		}
		if names[f.Name] || f.Name == "" {
			return nil, nil, fmt.Errorf("two of its files would both be called %.200q", f.Name)
		}
		names[f.Name] = true
		// Catalogues shuffle replicas, and the same dataset should give the same list.
		f.Copies = slices.SortedStableFunc(slices.Values(f.Copies), func(a, b ivoa.FoundCopy) int { return cmp.Compare(placeOf(a), placeOf(b)) })
		key := groupKey(f, rank)
		group, known := index[key]
		if !known {
			if len(groups) == MaxInline {
				return nil, nil, fmt.Errorf("its files lie in more than %d combinations of places: name fewer at a time", MaxInline)
			}
			group, index[key] = len(groups), len(groups)
			groups = append(groups, ivoa.FoundFile{Name: f.Name, Copies: slices.Clone(f.Copies)})
		}
		join(&groups[group], f)
		if err := json.MarshalWrite(&lines, Listed{f, group}); err != nil {
			return nil, nil, fmt.Errorf("the file %.80q can't be listed: %w", f.Name, err)
		}
		lines.WriteByte('\n')
	}
	return lines.Bytes(), groups, nil
}

// groupKey is the same for files of the same places. The largest files have groups of their own, so
// that a site can read them in place without the rest.
func groupKey(f ivoa.FoundFile, rank int) string {
	tier, _ := slices.BinarySearch([]int{despatch.MaxInPlace / 10, despatch.MaxInPlace / 2, despatch.MaxInPlace * 9 / 10}, rank+1)
	_, sized := f.Bytes()
	key := []string{fmt.Sprint(tier, sized)}
	for _, c := range f.Copies {
		key = append(key, placeOf(c))
	}
	return strings.Join(key, "\n")
}

func placeOf(c ivoa.FoundCopy) string {
	origin, _ := splitURL(c.Location)
	return fmt.Sprint(c.Element, " ", c.Tape, " ", origin)
}

// join adds a file to its group, whose locations become the directories that hold all its files.
func join(group *ivoa.FoundFile, f ivoa.FoundFile) {
	if size, known := f.Bytes(); known {
		group.Largest = max(group.Largest, size)
		group.Checksums = nil
		group.Measured(min(group.Size+size, ivoa.LargestFile))
	}
	group.Count++
	for i, c := range f.Copies {
		origin, common := splitURL(group.Copies[i].Location)
		_, name := splitURL(c.Location)
		for common != name && len(common) > 1 && !strings.HasPrefix(name, common+"/") {
			common = path.Dir(common)
		}
		group.Copies[i].Location = origin + common
	}
}

// splitURL returns a URL's scheme and host, and its escaped path. It is called for every copy of every
// file, where url.Parse would take most of the time.
func splitURL(location string) (origin, path string) {
	location, _, _ = strings.Cut(location, "?")
	scheme, rest, found := strings.Cut(location, "://")
	if !found {
		return "", ""
	}
	host, _, _ := strings.Cut(rest, "/")
	return scheme + "://" + host, rest[len(host):]
}

// ListReader reads a list from a line on.
type ListReader struct {
	lines *bufio.Reader
	// Offset is that of the next line.
	Offset int64
}

var errNoLine = errors.New("no line of the list begins there")

// NewListReader begins at the offset of a line.
func NewListReader(list io.ReadSeeker, offset int64) (*ListReader, error) {
	if _, err := list.Seek(max(offset-1, 0), io.SeekStart); err != nil {
		return nil, err
	}
	r := &ListReader{bufio.NewReader(list), offset}
	if offset == 0 {
		return r, nil
	}
	if before, err := r.lines.ReadByte(); err != nil || before != '\n' || offset < 0 {
		return nil, errNoLine
	}
	return r, nil
}

// Next returns the next file, or io.EOF.
func (r *ListReader) Next() (f Listed, err error) {
	var line []byte
	for err = bufio.ErrBufferFull; err == bufio.ErrBufferFull && len(line) < maxLine; {
		var part []byte
		part, err = r.lines.ReadSlice('\n')
		line = append(line, part...)
	}
	if err == io.EOF && len(line) > 0 {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return f, err
	}
	r.Offset += int64(len(line))
	return f, json.Unmarshal(line, &f)
}

package rucio

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/catalogue"
	"starling/federation/catalogue/internal/service"
	"starling/federation/text"
)

// file is what Rucio says of one, in a line of POST /replicas/list.
type file struct {
	did
	Bytes        int64 `json:"bytes"`
	MD5, Adler32 string
	// Copies are by URL.
	Copies map[string]replica `json:"pfns"`
	// States are by storage element.
	States map[string]string `json:"states"`
}

type replica struct {
	Element  string `json:"rse"`
	Type     string `json:"type"`
	Priority int    `json:"priority"` // 1 is the best
	Extract  bool   `json:"client_extract"`
}

// mostLines is how many lines there may be for catalogue.MostFiles: datasets of a container may share
// files.
const mostLines = 10 * catalogue.MostFiles

// readFiles reads a line for each file.
func readFiles(from io.Reader) (files []file, err error) {
	seen, lines := map[did]bool{}, 0
	err = eachLine(from, func(f file) error {
		if lines++; lines > mostLines {
			return fmt.Errorf("%w: it has the same files again and again", errUnreadable)
		}
		if seen[f.did] {
			return nil
		}
		if len(files) == catalogue.MostFiles {
			return catalogue.ErrTooMany
		}
		seen[f.did] = true
		files = append(files, f)
		return nil
	})
	return files, err
}

// found tells of a file in the words of requests.
func (c *Client) found(f file, asked did) (ivoa.FoundFile, error) {
	if !f.Usable() {
		return ivoa.FoundFile{}, fmt.Errorf("a file of %s is called %.200q in Rucio, and there can't be such a path", asked, f.did)
	}
	copies := c.copies(f)
	return ivoa.FoundFile{Name: f.NameIn(asked, copies), Size: max(0, f.Bytes), Checksums: service.Checksums(f.Adler32, f.MD5), Copies: copies}, nil
}

// copies are those that are there, whole and as files of their own: one at each storage element.
func (c *Client) copies(f file) (copies []ivoa.FoundCopy) {
	best := slices.SortedFunc(maps.Keys(f.Copies), func(a, b string) int {
		return cmp.Or(cmp.Compare(f.Copies[a].Priority, f.Copies[b].Priority), strings.Compare(a, b))
	})
	for _, at := range best {
		r := f.Copies[at]
		state, told := f.States[r.Element]
		if r.Element == "" || told && state != available || r.Extract {
			continue
		}
		copies = service.AddCopy(copies, ivoa.FoundCopy{Element: text.Line(r.Element, 100), Location: service.CopyLocation(at, c.Schemes), Tape: r.Type == "TAPE"})
	}
	return copies
}

// available is the state of a copy that is whole.
const available = "AVAILABLE"

package rucio

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/internal/service"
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

// delay ranks the kinds of storage by how long a read waits.
func (r replica) delay() int {
	if r.Type == "TAPE" {
		return 1
	}
	return 0
}

// distinct passes each file of a list on once: the datasets of a container may share files. It ends a list
// that has too many files, or that repeats itself without end.
func distinct(take func(file) error) func(file) error {
	const maxPerFile, slack = 10, 10_000 // lines
	seen, lines := map[did]bool{}, 0
	return func(f file) error {
		switch lines++; {
		case lines > maxPerFile*len(seen)+slack:
			return fmt.Errorf("%w: it has the same files again and again", errUnreadable)
		case seen[f.did]:
			return nil
		case len(seen) == catalogue.MostFiles:
			return catalogue.ErrTooMany
		}
		seen[f.did] = true
		return take(f)
	}
}

const emptyAdler32 = "00000001"

// found tells of a file in the words of requests.
func (c *Client) found(f file, asked did) (ivoa.FoundFile, error) {
	if !f.Usable() {
		return ivoa.FoundFile{}, fmt.Errorf("a file of %s is called %.200q in Rucio, which is not a valid path", asked, f.did)
	}
	copies := c.copies(f)
	found := ivoa.FoundFile{Name: f.NameIn(asked, copies), Size: max(0, f.Bytes), Checksums: service.Checksums(f.Adler32, f.MD5), Copies: copies}
	if f.Bytes == 0 && f.Adler32 == emptyAdler32 { // else no size would be taken for an unknown one
		found.Measured(0)
	}
	return found, nil
}

// copies are those that are there, whole and as files of their own: one at each storage element, in
// Rucio's order, but those on tape last.
func (c *Client) copies(f file) (copies []ivoa.FoundCopy) {
	best := slices.SortedFunc(maps.Keys(f.Copies), func(a, b string) int {
		x, y := f.Copies[a], f.Copies[b]
		return cmp.Or(cmp.Compare(x.delay(), y.delay()), cmp.Compare(x.Priority, y.Priority), strings.Compare(a, b))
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

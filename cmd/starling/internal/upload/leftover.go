package upload

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"starling/node/data/tree"
)

// A Leftover is a file, link or directory that a chain of jobs has deleted, and that `run --sync` has kept in the
// user's directory. The chain's later steps don't get it, unless she has changed it since.
type Leftover struct {
	Path     []byte    `json:"path"` // JSON's strings can't hold every name
	Version  string    `json:"version"`
	Size     int64     `json:"size"`
	Modified time.Time `json:"modified"`
}

// NewLeftover describes an entry of a directory.
func NewLeftover(dir string, e tree.Entry) (Leftover, error) {
	info, err := os.Lstat(filepath.Join(dir, e.Path))
	if err != nil {
		return Leftover{}, err
	}
	return Leftover{[]byte(e.Path), e.Version(), info.Size(), info.ModTime()}, nil
}

// Deletion is the change that removes it.
func (l Leftover) Deletion() tree.Entry {
	return tree.Entry{Path: string(l.Path), Kind: tree.Omitted, Was: l.Version}
}

// IsIn reports whether a directory still has it as it was.
func (l Leftover) IsIn(dir string) bool {
	info, err := os.Lstat(filepath.Join(dir, string(l.Path)))
	if l.Version == (tree.Entry{Kind: tree.Directory}).Version() {
		return err == nil && info.IsDir()
	}
	return err == nil && info.Size() == l.Size && info.ModTime().Equal(l.Modified)
}

// Omit takes leftovers out of the tree. A directory stays if anything in it does.
func (t *Tree) Omit(leftovers []Leftover) {
	if len(leftovers) == 0 {
		return
	}
	byPath := map[string]Leftover{}
	for _, l := range leftovers {
		if l.IsIn(t.Dir) {
			byPath[string(l.Path)] = l
		}
	}
	first := len(t.entries) // of those that stay
	for i, e := range slices.Backward(t.entries) {
		if l, is := byPath[e.Path]; is && (first == len(t.entries) || !tree.Within(t.entries[first].Path, e.Path)) {
			t.omitted = append(t.omitted, l)
			continue
		}
		first--
		t.entries[first], t.changed[first] = e, t.changed[i]
	}
	t.entries, t.changed = t.entries[first:], t.changed[first:]
}

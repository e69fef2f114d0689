package tree

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Kind is the type of an entry.
type Kind byte

// The kinds, by their letters in a manifest.
const (
	File      Kind = 'f'
	Directory Kind = 'd'
	Link      Kind = 'l'
	// Omitted stands for something that a tree can't hold, such as a named pipe, so that
	// whoever receives the tree can report it.
	Omitted Kind = 'o'
)

// String is the kind's name in messages and in the API.
func (k Kind) String() string {
	switch k {
	case File:
		return "file"
	case Directory:
		return "directory"
	case Link:
		return "link"
	}
	return "omitted"
}

// Limits of a tree that is transferred.
const (
	MaxEntries = 2_000_000
	MaxPath    = 4096 // bytes, as on Linux
)

// Entry is one file, directory or link of a tree.
type Entry struct {
	// Path is relative, with slashes between names of any bytes but NUL.
	Path string
	Kind Kind
	// Mode has the nine permission bits. Set-user-ID and its like never travel.
	Mode     fs.FileMode
	Modified time.Time // zero: unknown
	Size     int64     // of a file, in bytes
	SHA256   string    // of a file, in hexadecimal; "": unknown
	Target   string    // of a link
	Fallback string    // see WithFallback
	Reason   string    // why an entry is omitted
	// Alias is the name under which a file is listed whose path can't be printed.
	Alias string
	// Partial marks a directory of which only the new and changed entries are in the tree.
	Partial bool
	// Was is, in a list of changes, the Version that the path had before.
	Was string
	// Offset is the number of bytes that the pack has before this entry.
	Offset int64
}

// Name is what lists call the entry.
func (e Entry) Name() string { return cmp.Or(e.Alias, e.Path) }

// Compare orders paths as Walk visits them: a directory comes directly before its content.
func Compare(a, b string) int {
	for i := range min(len(a), len(b)) {
		switch x, y := a[i], b[i]; {
		case x == y:
		case x == '/':
			return -1
		case y == '/':
			return 1
		default:
			return cmp.Compare(x, y)
		}
	}
	return cmp.Compare(len(a), len(b))
}

// Within reports whether a path is dir or lies below it. Everything is within "".
func Within(path, dir string) bool {
	return dir == "" || strings.HasPrefix(path, dir) && (len(path) == len(dir) || path[len(dir)] == '/')
}

// Split returns the directory of a path, "" at the top, and its last name.
func Split(path string) (dir, name string) {
	i := strings.LastIndexByte(path, '/')
	return path[:max(i, 0)], path[i+1:]
}

// Join returns the path of a name in a directory, which may be "".
func Join(dir, name string) string {
	if dir == "" || name == "" {
		return dir + name
	}
	return dir + "/" + name
}

// ErrEscapes is the error of a path that is absolute, or has . or .. in it.
var ErrEscapes = errors.New("the path leads out of the directory")

// CheckPath says why no entry can have a path.
func CheckPath(path string) error {
	if len(path) > MaxPath {
		return fmt.Errorf("the path has more than %d bytes", MaxPath)
	}
	for name := range strings.SplitSeq(path, "/") {
		if name == "" || name == "." || name == ".." || strings.IndexByte(name, 0) >= 0 {
			return ErrEscapes
		}
	}
	return nil
}

// Totals count the entries of a tree.
type Totals struct {
	Entries int64 `json:"entries"`
	Files   int64 `json:"files"`
	Bytes   int64 `json:"bytes"`  // of all files
	Packed  int64 `json:"packed"` // bytes of the pack
}

// Add counts an entry.
func (t *Totals) Add(e Entry) {
	t.Entries++
	if e.Kind == File {
		t.Files++
		t.Bytes += e.Size
		t.Packed += e.packedSize()
	}
}

// Printable writes the bytes of a name that don't print as in a URL: a tab is %09.
func Printable(name string) string {
	if utf8.ValidString(name) && !strings.ContainsFunc(name, unicode.IsControl) {
		return name
	}
	var out strings.Builder
	for name != "" {
		r, size := utf8.DecodeRuneInString(name)
		if r == utf8.RuneError && size == 1 || unicode.IsControl(r) {
			for _, b := range []byte(name[:size]) {
				fmt.Fprintf(&out, "%%%02X", b)
			}
		} else {
			out.WriteString(name[:size])
		}
		name = name[size:]
	}
	return out.String()
}

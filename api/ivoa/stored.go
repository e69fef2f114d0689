package ivoa

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// Stored is a place in a store of a node, where users' files lie by name:
//
//	starling://NODE/STORE/PATH
//
// Every node of the federation can read and write it for its users' sessions.
type Stored struct {
	Node  string
	Store string // "home" is each user's own
	// Path has names with slashes between them, of any bytes but NUL. "" is the store
	// itself; a slash at the end says that it is a directory, with all that is in it.
	Path string
}

// StoreHome is the store that every user has to herself.
const StoreHome = "home"

// StoreProposal is the home of the proposal that pays, which its members share.
const StoreProposal = "proposal"

// StoreSessions has the results of a user's sessions at a node, and of those shared with her, each in a directory called by its
// UUID. It is read-only.
const StoreSessions = "sessions"

// storeSent is in the place of a store's name in the locations of sent files.
const storeSent = "uploads"

// Bounds of names, as file systems have them.
const (
	maxStoredName = 255
	maxStoredPath = 3072
)

// Directory reports whether the place is a directory by the way it is written.
func (s Stored) Directory() bool { return s.Path == "" || strings.HasSuffix(s.Path, "/") }

// Name is what the file or directory is called; "" for the store itself.
func (s Stored) Name() string {
	plain := strings.TrimSuffix(s.Path, "/")
	return plain[strings.LastIndex(plain, "/")+1:]
}

// Location writes the place as a location.
func (s Stored) Location() string {
	return SchemeSent + "://" + s.Node + "/" + s.Store + "/" + EscapePath(s.Path)
}

var errStored = errors.New("want starling://NODE/STORE/PATH, as starling://NODE/home/table.csv; a directory ends with a slash")

// ParseStored reads a location. What follows a # is left out: see ParseContent. Stored is
// false for a location of another scheme, and for that of a file that was sent (see
// ParseSent).
func ParseStored(location string) (s Stored, stored bool, err error) {
	plain, _, _ := strings.Cut(location, "#")
	scheme, rest, _ := strings.Cut(plain, "://")
	if !strings.EqualFold(scheme, SchemeSent) {
		return Stored{}, false, nil
	}
	parts := strings.SplitN(rest, "/", 3)
	parts[0] = strings.ToLower(parts[0]) // as in any URL
	if len(parts) > 1 && parts[1] == storeSent {
		return Stored{}, false, nil
	}
	if len(parts) != 3 || !isLabel(parts[0]) || !isLabel(parts[1]) {
		return Stored{}, true, errStored
	}
	if strings.Contains(parts[2], "?") {
		return Stored{}, true, errors.New("a ? in a file's name is written %3F")
	}
	path, err := url.PathUnescape(parts[2])
	if err != nil {
		return Stored{}, true, errors.New("a % in a file's name is written %25")
	}
	if err := CheckStoredPath(path); err != nil {
		return Stored{}, true, err
	}
	return Stored{Node: parts[0], Store: parts[1], Path: path}, true, nil
}

// parseStored reads NODE/STORE/PATH.
func parseStored(text string) (Stored, error) {
	parts := strings.SplitN(text, "/", 3)
	node := strings.ToLower(parts[0]) // as in any URL
	if len(parts) != 3 || !isLabel(node) || !isLabel(parts[1]) {
		return Stored{}, errStored
	}
	if strings.Contains(parts[2], "?") {
		return Stored{}, errors.New("a ? in a file's name is written %3F")
	}
	path, err := parsePath(parts[2])
	if err != nil {
		return Stored{}, err
	}
	return Stored{Node: node, Store: parts[1], Path: path}, nil
}

func parsePath(escaped string) (string, error) {
	path, err := url.PathUnescape(escaped)
	if err != nil {
		return "", errors.New("a % in a file's name is written %25")
	}
	return path, CheckStoredPath(path)
}

// PathIn returns the path of one location below another, which is a directory of a store, and whether it lies there.
func PathIn(directory, location string) (path string, inside bool) {
	dir, _, _ := ParseStored(directory)
	at, _, _ := ParseStored(location)
	path, inside = strings.CutPrefix(at.Path, dir.Path)
	return path, inside && dir.Directory() && dir.Node != "" && dir.Node == at.Node && dir.Store == at.Store
}

// CheckStoredPath says why no file of a store can have a path.
func CheckStoredPath(path string) error {
	if len(path) > maxStoredPath {
		return fmt.Errorf("the path of a file has at most %d bytes, and this one has %d", maxStoredPath, len(path))
	}
	if path == "" {
		return nil
	}
	for name := range strings.SplitSeq(strings.TrimSuffix(path, "/"), "/") {
		switch {
		case name == "" || name == "." || name == "..":
			return errors.New("the path of a file in a store has no . or .., and one slash between names")
		case strings.ContainsRune(name, 0):
			return errors.New("the name of a file has no NUL byte")
		case len(name) > maxStoredName:
			return fmt.Errorf("the name of a file has at most %d bytes, and %.40q… has %d", maxStoredName, name, len(name))
		}
	}
	return nil
}

// IsStoreName reports whether a store can have a name: lower-case letters, digits and
// hyphens.
func IsStoreName(name string) bool { return isLabel(name) && name != storeSent }

func isLabel(text string) bool {
	return text != "" && len(text) <= 63 && strings.Trim(text, "abcdefghijklmnopqrstuvwxyz0123456789-") == "" && text[0] != '-' && text[len(text)-1] != '-'
}

// HolderOf is the node that has what is at a location, be it in a store or sent there; "" for
// a location of another kind.
func HolderOf(location string) string {
	if f, sent, err := ParseSent(location); sent && err == nil {
		return f.Node
	}
	if s, stored, err := ParseStored(location); stored && err == nil {
		return s.Node
	}
	return ""
}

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
func (s Stored) Location() Location {
	return ParseLocation(SchemeSent + "://" + s.Node + "/" + s.Store + "/" + EscapePath(s.Path))
}

var errStored = errors.New("want starling://NODE/STORE/PATH, as starling://NODE/home/table.csv; a directory ends with a slash")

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

// IsFileName reports whether a file can be called so in any directory.
func IsFileName(name string) bool {
	return name != "" && len(name) <= maxStoredName && !strings.ContainsAny(name, "/\x00") && name != "." && name != ".."
}

// IsStoreName reports whether a store can have a name: lower-case letters, digits and
// hyphens.
func IsStoreName(name string) bool { return isLabel(name) && name != storeSent }

func isLabel(text string) bool {
	return text != "" && len(text) <= 63 && strings.Trim(text, "abcdefghijklmnopqrstuvwxyz0123456789-") == "" && text[0] != '-' && text[len(text)-1] != '-'
}

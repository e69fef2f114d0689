package ivoa

import (
	"errors"
	"net/url"
	"strings"
)

// SchemeSent is the scheme of the locations of files that users have sent to a node:
//
//	starling://NODE/uploads/SHA256/NAME
//
// Every node of the federation can have them for its owner's sessions.
const SchemeSent = "starling"

// SentFile is what such a location says.
type SentFile struct {
	Node   string // that has it
	SHA256 string // hexadecimal, in lower case
	// Name is what the file is called in the session. That of a directory ends with a
	// slash: the file is a tar archive of what is in it. "" is one of what lies in the
	// volume itself.
	Name string
}

// Directory reports whether the file is an archive of a directory.
func (f SentFile) Directory() bool { return f.Name == "" || strings.HasSuffix(f.Name, "/") }

// Location writes the file's location.
func (f SentFile) Location() Location {
	return ParseLocation(SchemeSent + "://" + f.Node + "/uploads/" + f.SHA256 + "/" + EscapePath(f.Name))
}

var errSent = errors.New("want starling://NODE/uploads/SHA256/NAME, as `starling run` makes it of a file that it has sent")

func isAmongUploads(afterScheme string) bool {
	_, rest, _ := strings.Cut(afterScheme, "/")
	store, _, _ := strings.Cut(rest, "/")
	return store == storeSent
}

// parseUpload reads NODE/uploads/SHA256/NAME.
func parseUpload(text string) (Stored, error) {
	parts := strings.SplitN(text, "/", 4)
	if len(parts) != 4 || parts[0] == "" || len(parts[2]) != 64 || strings.Trim(parts[2], "0123456789abcdef") != "" {
		return Stored{}, errSent
	}
	name, err := url.PathUnescape(parts[3])
	if err != nil || len(name) > maxStoredName || name != "" && !IsFileName(strings.TrimSuffix(name, "/")) {
		return Stored{}, errSent
	}
	return Stored{Node: parts[0], Store: storeSent, Path: parts[2] + "/" + name}, nil
}

package despatch

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"starling/federation/text"
)

// Bounds of what a node records, in bytes. It refuses the whole report that passes one.
const (
	MaxText = 4096 // of a message
	MaxName = 2048 // of a file's name, and of its location
)

// Bounds of an archive of files.
const (
	MaxArchived     = 1000    // files
	MaxArchivedFile = 1 << 20 // bytes of each
)

// Clip makes a text of any bytes one that a node records: UTF-8, and no longer than
// so many bytes.
func Clip(said string, most int) string {
	if said = strings.ToValidUTF8(said, "\uFFFD"); len(said) <= most {
		return said
	}
	return text.Clip(said, most-len("…"))
}

// Check says why a node would not list a file; nil: it would.
func (f File) Check() error {
	switch {
	case f.Name == "":
		return errors.New("it has no name")
	case len(f.Name) > MaxName:
		return fmt.Errorf("its name has %d bytes, and at most %d are recorded", len(f.Name), MaxName)
	case !utf8.ValidString(f.Name) || strings.ContainsFunc(f.Name, unicode.IsControl):
		return errors.New("its name has characters that don't print")
	case slices.Contains(strings.Split(f.Name, "/"), ".."):
		return errors.New("its name leads out of the work directory: write it without .. in it")
	case len(f.Location) > MaxName:
		return fmt.Errorf("its location has %d bytes, and at most %d are recorded", len(f.Location), MaxName)
	}
	switch f.Role {
	case "", RoleOutput, RoleStdout, RoleStderr:
		return nil
	}
	return fmt.Errorf("%.40q is no role of a file: it is output, stdout or stderr", f.Role)
}

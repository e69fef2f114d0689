package ivoa

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// Hidden stands for a value that may be a secret, in a colleague's view of a session and in a crate.
const Hidden = "(hidden)"

// Pin is the content that an input must have, so that a job is repeated on the same data. It is ours.
type Pin struct {
	// Run is an index, in the request of an array.
	Run string `json:"run,omitempty"`
	// Input counts the data that the job reads, from 1. Name is for messages.
	Input int64  `json:"input"`
	Name  string `json:"name,omitempty"`
	// SHA256 is that of a file, or of a directory's archive. Listing is a Found.Fingerprint or, for an input in a
	// store that was read in place, a hash of the names, sizes and times of its files.
	SHA256  string `json:"sha256,omitempty"`
	Listing string `json:"listing,omitempty"`
}

// Fingerprint is a hash of the names, sizes and checksums of the files, wherever their copies are. Of a dataset with
// a List, it covers only the number of files and their total size.
func (f *Found) Fingerprint() string {
	if f == nil {
		return ""
	}
	lines := []string{fmt.Sprint(f.Count())}
	if !f.List.IsZero() {
		lines = append(lines, fmt.Sprint(f.Bytes(), " bytes"))
	}
	for _, file := range f.Files {
		lines = append(lines, fmt.Sprintf("%q %d", file.Name, file.Size))
		for _, sum := range file.Checksums {
			lines = append(lines, fmt.Sprintf("%q %s %s", file.Name, sum.Type, sum.Value))
		}
	}
	slices.Sort(lines)
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(lines, "\n"))))
}

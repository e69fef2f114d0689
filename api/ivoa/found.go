package ivoa

import (
	"cmp"
	"slices"
	"strings"
)

// Found is what a catalogue knows of a piece of data: its files, and where each is to be had. The
// node that a user asks writes it, for itself and for the nodes that it asks in turn; what a user
// writes there is dropped.
type Found struct {
	// Catalogue is the name of the one that knew, in the configuration of the node that asked it.
	Catalogue string `json:"catalogue,omitempty"`
	// Asked is when it answered: some time ago, where it doesn't answer now.
	Asked Time        `json:"asked,omitzero"`
	Files []FoundFile `json:"files,omitempty" xml:"files>file"`
	// List and Groups stand for Files where those are too many for a request. List is the location of
	// an upload that has them all, and each group sums up those that lie in the same places.
	List   Location    `json:"list,omitzero"`
	Groups []FoundFile `json:"groups,omitempty" xml:"groups>group"`
}

// Parts are its files, or its groups.
func (f *Found) Parts() []FoundFile {
	switch {
	case f == nil:
		return nil
	case !f.List.IsZero():
		return f.Groups
	}
	return f.Files
}

// Count is how many files it has.
func (f *Found) Count() (files int) {
	for _, part := range f.Parts() {
		files += int(max(part.Count, 1))
	}
	return files
}

// FoundFile is a file of a piece of data.
type FoundFile struct {
	// Name is its path within a dataset, with slashes; absent where the data are a single file
	// that is called as its location ends.
	Name string `json:"name,omitempty"`
	// Size is in bytes; absent: not known, or the file is empty, which its checksum says.
	Size int64 `json:"size,omitempty"`
	// About is how many bytes are expected where nobody knows the size. Nothing is held to that.
	About     int64       `json:"about,omitempty"`
	Checksums []Checksum  `json:"checksums,omitempty" xml:"checksums>checksum"`
	Copies    []FoundCopy `json:"copies,omitempty" xml:"copies>copy"`
	// Count is how many files a group has, and Largest the size of the largest. Its name is that of one of
	// them, and its locations are the directories that hold them all.
	Count   int64 `json:"count,omitempty"`
	Largest int64 `json:"largest,omitempty"`
}

// FoundCopy is one place where a file is to be had, the best first.
type FoundCopy struct {
	// Element is the storage element that has it, as Rucio calls it; absent: the location's host.
	Element string `json:"element,omitempty"`
	// Location is the URL from which it is fetched; absent: only its element's own services have it.
	Location string `json:"location,omitempty"`
	// Tape says that it must be read from tape first, which takes hours.
	Tape bool `json:"tape,omitempty"`
	// Area is the storage area for which its catalogue hands out tokens, as SRCNet's does.
	Area string `json:"area,omitempty"`
}

// At parses the URL. It is kept as text, since a dataset may have a million copies.
func (c FoundCopy) At() Location { return ParseLocation(c.Location) }

// InVOSpace reports whether a location is that of a node in a VOSpace.
func InVOSpace(location string) bool {
	scheme, _, found := strings.Cut(location, "://")
	return found && strings.EqualFold(scheme, "vos")
}

// LargestFile is more than any file has, in bytes. Whoever says more is wrong.
const LargestFile = 1 << 50

// Measured notes how many bytes a file has, as its server says.
func (f *FoundFile) Measured(bytes int64) {
	if bytes < 0 || bytes > LargestFile {
		return
	}
	if f.Size = bytes; bytes == 0 {
		f.Checksums = []Checksum{{Type: "sha256", Value: emptySHA256}}
	}
}

// Bytes is how many bytes a file has, or is expected to have. Nobody knows where known is false.
func (f FoundFile) Bytes() (bytes int64, known bool) {
	if f.Size > 0 || f.About > 0 {
		return cmp.Or(max(f.Size, 0), f.About), true
	}
	return 0, slices.ContainsFunc(f.Checksums, func(c Checksum) bool { return IsEmptySum(c.Value) })
}

// IsEmptySum reports whether a SHA-256 is that of no bytes, by which an empty file is told from one of unknown size.
func IsEmptySum(sum string) bool { return strings.EqualFold(sum, emptySHA256) }

// Bytes is the size of all files; 0: that of one is unknown.
func (f *Found) Bytes() (total int64) {
	for _, file := range f.Parts() {
		bytes, known := file.Bytes()
		if !known {
			return 0
		}
		total = min(total+bytes, 1024*LargestFile)
	}
	return total
}

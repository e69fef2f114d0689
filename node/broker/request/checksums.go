package request

import (
	"strings"

	"starling/api/ivoa"
)

// checksumsOf are those that a request gives of data: the SHA-256, which every executor
// compares, and the others by algorithm.
func checksumsOf(d ivoa.DataResource) (sha256 string, others map[string]string) {
	var all map[string]string
	switch d := d.(type) {
	case *ivoa.SimpleDataResource:
		all = d.Location.Checksums()
	case *ivoa.SkaoDataResource:
		if sum, err := checksumOf(d); err == nil && sum.Value != "" {
			all = map[string]string{sum.Type: sum.Value}
		}
	}
	if found := d.Place().Found; len(all) == 0 && found != nil && len(found.Files) == 1 {
		return checksumsOfFile(found.Files[0])
	}
	return split(all)
}

// checksumsOfFile are those that a catalogue knows of a file.
func checksumsOfFile(f ivoa.FoundFile) (sha256 string, others map[string]string) {
	all := make(map[string]string, len(f.Checksums))
	for _, said := range f.Checksums {
		// Nothing has a checksum of zeroes: it was never calculated.
		if sum, err := ivoa.NewChecksum(said.Type, said.Value); err == nil && strings.Trim(sum.Value, "0") != "" {
			all[sum.Type] = sum.Value
		}
	}
	return split(all)
}

// hasOtherChecksums reports whether a file has any that not every executor compares.
func hasOtherChecksums(f ivoa.FoundFile) bool {
	_, others := checksumsOfFile(f)
	return len(others) > 0
}

// split takes the SHA-256 out of checksums.
func split(all map[string]string) (sha256 string, others map[string]string) {
	sha256 = all["sha256"]
	delete(all, "sha256")
	if len(all) == 0 {
		return sha256, nil
	}
	return sha256, all
}

// checksumOf is that of an object of the data lake, empty where none is given.
func checksumOf(d *ivoa.SkaoDataResource) (ivoa.Checksum, error) {
	if d.Skao == nil || d.Skao.Checksum == nil || d.Skao.Checksum.Value == "" {
		return ivoa.Checksum{}, nil
	}
	return ivoa.NewChecksum(d.Skao.Checksum.Type, d.Skao.Checksum.Value)
}

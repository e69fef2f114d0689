package checksum

import "io"

// sampleSize is how many bytes a sample has of each end of a file.
const sampleSize = 64 << 10

// Sample returns the SHA-256 of a file's first and last 64 KiB. Files of one size whose samples differ can't be the
// same, so there is no need to read them for their checksums before one replaces the other.
func Sample(file io.ReadSeeker, size int64) (string, error) {
	hasher, length := NewHasher(), min(size, sampleSize)
	for _, offset := range []int64{0, size - length} {
		if _, err := file.Seek(offset, io.SeekStart); err != nil {
			return "", err
		}
		if _, err := io.CopyN(hasher, file, length); err != nil {
			return "", err
		}
	}
	return hasher.SHA256(), nil
}

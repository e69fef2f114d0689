package checksum

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"
)

// However the content is written, its checksum is that of its blocks' checksums.
func TestTheChecksumOfBlocks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		content, size := rapid.SliceOf(rapid.Byte()).Draw(t, "content"), rapid.IntRange(1, 9).Draw(t, "block")
		var sums []byte
		for block := range slices.Chunk(content, size) {
			sum := sha256.Sum256(block)
			sums = append(sums, sum[:]...)
		}
		hasher := NewBlockHasher(int64(size))
		for piece := range slices.Chunk(content, rapid.IntRange(1, 20).Draw(t, "piece")) {
			hasher.Write(piece)
			hasher.SHA256() // asking changes nothing
		}
		assert.Equal(t, fmt.Sprintf("%x", sha256.Sum256(sums)), hasher.SHA256())
	})
}

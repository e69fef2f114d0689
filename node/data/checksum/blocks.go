package checksum

import (
	"crypto/sha256"
	"hash"
)

// NewBlockHasher returns a Hasher whose SHA256 is that of the SHA-256s of the content's blocks, one after the other. Browsers
// can compute that of any file, though they hash only what they have in memory. A blockSize of 0 is NewHasher.
func NewBlockHasher(blockSize int64) *Hasher {
	if blockSize == 0 {
		return NewHasher()
	}
	return &Hasher{hashes: map[string]hash.Hash{SHA256: &blocks{Hash: sha256.New(), size: blockSize}}}
}

// blocks is that hash. The embedded one has the current block.
type blocks struct {
	hash.Hash
	size, filled int64
	sums         []byte // of the full blocks
}

func (b *blocks) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		n := min(int64(len(rest)), b.size-b.filled)
		b.Hash.Write(rest[:n])
		rest = rest[n:]
		b.filled += n
		if b.filled == b.size {
			b.sums, b.filled = b.Hash.Sum(b.sums), 0
			b.Hash.Reset()
		}
	}
	return len(p), nil
}

func (b *blocks) Sum(to []byte) []byte {
	whole := sha256.New()
	whole.Write(b.sums)
	if b.filled > 0 {
		whole.Write(b.Hash.Sum(nil))
	}
	return whole.Sum(to)
}

func (b *blocks) Reset() {
	b.Hash.Reset()
	b.sums, b.filled = nil, 0
}

package checksum

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"fmt"
	"hash"
	"hash/adler32"
)

const (
	// chunkSize is how many bytes are hashed in the background at a time. That takes about a millisecond.
	chunkSize = 256 << 10
	// maxQueued chunks wait for that, so that hashing goes on while the writer waits for a core or the disk.
	maxQueued = 8
)

// Hasher computes the Content of what is written to it. It hashes on another core, while its caller moves the next
// bytes. It is not safe for concurrent use.
type Hasher struct {
	hashes  map[string]hash.Hash
	bytes   int64
	filling []byte
	queued  []chunk // the oldest first
}

type chunk struct {
	bytes  []byte
	hashed chan struct{} // closed when it is
}

// NewHasher returns a Hasher for the SHA-256.
func NewHasher() *Hasher { return &Hasher{hashes: map[string]hash.Hash{SHA256: sha256.New()}} }

// Add has other algorithms computed too. Call it before the first Write, or after Reset.
func (h *Hasher) Add(algorithms ...string) error {
	known := map[string]func() hash.Hash{
		Adler32: func() hash.Hash { return adler32.New() }, MD5: md5.New, SHA1: sha1.New, SHA256: sha256.New, SHA512: sha512.New,
	}
	for _, algorithm := range algorithms {
		if known[algorithm] == nil {
			return fmt.Errorf("its checksum has the unknown algorithm %q", algorithm)
		}
		h.hashes[algorithm] = known[algorithm]()
	}
	return nil
}

// Write implements io.Writer. It never fails.
func (h *Hasher) Write(p []byte) (int, error) {
	h.bytes += int64(len(p))
	for rest := p; len(rest) > 0; {
		n := min(len(rest), chunkSize-len(h.filling))
		h.filling, rest = append(h.filling, rest[:n]...), rest[n:]
		if len(h.filling) == chunkSize {
			h.enqueue()
		}
	}
	return len(p), nil
}

// enqueue has the full buffer hashed after those before it, and takes another.
func (h *Hasher) enqueue() {
	before, next := h.queued, chunk{h.filling, make(chan struct{})}
	h.queued, h.filling = append(h.queued, next), nil
	go func() {
		defer close(next.hashed)
		await(before)
		h.hash(next.bytes)
	}()
	if len(h.queued) < maxQueued {
		h.filling = make([]byte, 0, chunkSize)
		return
	}
	await(h.queued[:1])
	h.filling, h.queued = h.queued[0].bytes[:0], h.queued[1:]
}

func await(chunks []chunk) {
	if len(chunks) > 0 {
		<-chunks[len(chunks)-1].hashed
	}
}

func (h *Hasher) hash(bytes []byte) {
	for _, each := range h.hashes {
		each.Write(bytes)
	}
}

// Bytes is how many have been written.
func (h *Hasher) Bytes() int64 { return h.bytes }

// Content describes all that has been written. More may follow; until then the Hasher takes little memory.
func (h *Hasher) Content() Content {
	await(h.queued)
	h.hash(h.filling)
	h.filling, h.queued = nil, nil
	c := Content{h.bytes, Sums{}}
	for algorithm, each := range h.hashes {
		c.Sums[algorithm] = hex.EncodeToString(each.Sum(nil))
	}
	return c
}

// SHA256 is that of Content.
func (h *Hasher) SHA256() string { return h.Content().Sums[SHA256] }

// Reset forgets what has been written.
func (h *Hasher) Reset() {
	await(h.queued)
	h.bytes, h.filling = 0, h.filling[:0]
	for _, each := range h.hashes {
		each.Reset()
	}
}

package checksum

import (
	"bytes"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// A Hasher's result doesn't depend on how the bytes were divided, or on when it was asked.
func TestAHasherAgreesWithOneCall(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var all []byte
		h := NewHasher()
		for i := range rapid.IntRange(0, 4).Draw(t, "writes") {
			piece := bytes.Repeat([]byte{byte(i), 1, 2}, rapid.SampledFrom([]int{0, 1, chunkSize / 3, chunkSize}).Draw(t, "size"))
			all = append(all, piece...)
			h.Write(piece)
			clear(piece) // its owner uses it again
			if rapid.Bool().Draw(t, "asked") {
				require.Equal(t, OfBytes(all), h.Content())
			}
		}
		require.Equal(t, OfBytes(all), h.Content())
	})
}

func TestOnlyWhatBothKnowIsCompared(t *testing.T) {
	arrived := Content{5, Sums{SHA256: "aa", MD5: "bb"}}
	assert.NoError(t, Content{0, Sums{SHA256: "AA", SHA1: "cc"}}.Verify(arrived))
	assert.EqualError(t, Of(6, "aa").Verify(arrived), "it is 5 bytes long and should be 6")
	assert.EqualError(t, Content{5, Sums{MD5: "cc"}}.Verify(arrived), "its MD5 is bb and should be cc")
}

func TestChecksumsAreReadFromEachKindOfHeader(t *testing.T) {
	const inBase64 = "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
	empty := OfBytes(nil).Sums
	for _, h := range []http.Header{
		{"Repr-Digest": {"sha-512=:AA==:", ReprDigest(empty[SHA256]) + ";p=1"}}, {"Digest": {"MD5=xx, SHA-256=" + inBase64}}, {"X-Amz-Checksum-Sha256": {inBase64}},
	} {
		assert.Equal(t, empty, FromHeader(h), h)
	}
	assert.Equal(t, Sums{Adler32: "00000a01"}, FromHeader(http.Header{"Digest": {"ADLER32=A01"}}), "some storage leaves the zeros out")
	assert.Empty(t, FromHeader(http.Header{"X-Amz-Checksum-Sha256": {inBase64 + "-3"}}), "that of an object in parts is none of the file")
	assert.Empty(t, FromHeader(http.Header{"X-Amz-Checksum-Sha256": {inBase64}, "X-Amz-Checksum-Type": {"COMPOSITE"}}), "also without the number of parts")
	assert.Equal(t, empty, FromHeader(http.Header{"X-Amz-Checksum-Sha256": {inBase64}, "X-Amz-Checksum-Type": {"FULL_OBJECT"}}))
}

package transfer

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha512"
	"encoding/hex"
	"fmt"
	"hash/adler32"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Promise 11: every checksum that is given is compared, and a wrong one is told with
// the right one.
func TestPromise11EveryChecksumIsCompared(t *testing.T) {
	one, two, long := sha1.Sum([]byte(table)), md5.Sum([]byte(table)), sha512.Sum512([]byte(table))
	right := map[string]string{
		"sha1": hex.EncodeToString(one[:]), "md5": hex.EncodeToString(two[:]), "sha512": hex.EncodeToString(long[:]),
		"adler32": fmt.Sprintf("%08x", adler32.Checksum([]byte(table))), "sha256": sum(table),
	}
	got, err := fetchOne(t, whole, Request{Checksums: right})
	require.NoError(t, err)
	assert.True(t, got.Checked)
	names := map[string]string{"adler32": "Adler-32", "md5": "MD5", "sha1": "SHA-1", "sha256": "SHA-256", "sha512": "SHA-512"}
	for algorithm, value := range right {
		wrong := map[string]string{algorithm: "0" + value[:len(value)-1]}
		_, err := fetchOne(t, whole, Request{Checksums: wrong})
		require.ErrorContains(t, err, fmt.Sprintf("its %s is %s and should be %s", names[algorithm], value, wrong[algorithm]))
		assert.False(t, Retryable(err))
	}
	_, err = fetchOne(t, whole, Request{Checksums: map[string]string{"crc32": "0"}})
	require.ErrorContains(t, err, "unknown algorithm")
}

// A file that the server keeps compressed arrives as it lies there, and one that it
// would compress for the way doesn't.
func TestContentEncodingChangesNoFile(t *testing.T) {
	got, err := fetchOne(t, func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "identity", r.Header.Get("Accept-Encoding"))
		w.Header().Set("Content-Encoding", "gzip")
		w.Write([]byte("\x1f\x8b, and so on"))
	}, Request{URL: "/table.csv.gz"})
	require.NoError(t, err)
	content, err := os.ReadFile(got.Path)
	require.NoError(t, err)
	assert.Equal(t, "\x1f\x8b, and so on", string(content))
}

// A busy server is asked again when it says, and not before.
func TestRetryAfterIsHeeded(t *testing.T) {
	var first time.Time
	n := 0
	_, err := fetchOne(t, func(w http.ResponseWriter, r *http.Request) {
		if n++; n == 1 {
			first = time.Now()
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		assert.GreaterOrEqual(t, time.Since(first), time.Second)
		whole(w, r)
	}, Request{})
	require.NoError(t, err)

	later := http.Header{"Retry-After": {time.Now().Add(time.Hour).UTC().Format(http.TimeFormat)}}
	assert.Equal(t, longestPause, busy(os.ErrDeadlineExceeded, later).(busyError).after)
	assert.Equal(t, os.ErrDeadlineExceeded, busy(os.ErrDeadlineExceeded, http.Header{"Retry-After": {"soon"}}))
}

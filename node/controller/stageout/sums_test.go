package stageout

import (
	"encoding/base64"
	"encoding/hex"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/data/checksum"
)

// A server that answers 200 and has kept something else is noticed.
func TestWhatAServerHasKeptIsCompared(t *testing.T) {
	digest := func(text string) string { return checksum.ReprDigest(sourceOf(text, text).SHA256) }
	for name, tt := range map[string]struct {
		head  map[string]string // of the answer to HEAD
		bytes int
		want  string
	}{
		"all of it":            {map[string]string{"ETag": `"x"`, "Repr-Digest": digest("whole"), "Digest": "adler32=6820220"}, 5, ""},
		"half of it":           {map[string]string{"Last-Modified": "Mon, 21 Dec 2026 22:00:00 GMT"}, 2, "it is 2 bytes long and should be 5"},
		"something else":       {map[string]string{"ETag": `"x"`, "Repr-Digest": digest("other")}, 5, "its SHA-256 is d9298a10"},
		"something else still": {map[string]string{"ETag": `"x"`, "Digest": "adler32=00000001"}, 5, "its Adler-32 is 00000001 and should be 06820220"},
		"a page about it":      {nil, 700, ""},
		"nothing to be read":   {map[string]string{"Status": "404"}, 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := putsTo(t, "/table.csv", sourceOf("whole", "whole"), func(w http.ResponseWriter, r *http.Request) {
				if r.Method != http.MethodHead {
					assert.Equal(t, digest("whole"), r.Header.Get("Repr-Digest"))
					return
				}
				for name, value := range tt.head {
					w.Header().Set(name, value)
				}
				w.Header().Set("Content-Length", strconv.Itoa(tt.bytes))
				if tt.head["Status"] != "" {
					w.WriteHeader(http.StatusNotFound)
				}
			})
			if tt.want == "" {
				require.NoError(t, err)
				return
			}
			var broken *damaged
			require.ErrorAs(t, err, &broken)
			assert.ErrorContains(t, err, tt.want)
		})
	}
}

func TestAnAnswerWithTheChecksumIsEnough(t *testing.T) {
	md5 := base64.StdEncoding.EncodeToString(fromHex("356c9ee60e9da05301adc3bd96f6b383"))
	for _, header := range []string{"Repr-Digest: " + checksum.ReprDigest(sourceOf("whole", "").SHA256), `ETag: "356c9ee60e9da05301adc3bd96f6b383"`, "Digest: md5=" + md5} {
		asked := 0
		_, err := putsTo(t, "/a", sourceOf("whole", "whole"), func(w http.ResponseWriter, r *http.Request) {
			asked++
			name, value, _ := strings.Cut(header, ": ")
			w.Header().Set(name, value)
			_, _ = io.WriteString(w, "thank you")
		})
		require.NoError(t, err)
		assert.Equal(t, 1, asked, header)
	}
}

func TestATokenIsShown(t *testing.T) {
	_, err := putsTo(t, "/a", sourceOf("whole", "whole"), func(_ http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "Bearer ada's", r.Header.Get("Authorization"))
	})
	require.NoError(t, err)
}

func putsTo(t *testing.T, at string, f source, answer http.HandlerFunc) (arrived []string, err error) {
	return putsWith(t, outbound.Options{AllowPrivate: true}, at, identity.NewSecret("ada's"), f, answer)
}

func fromHex(text string) []byte {
	sum, _ := hex.DecodeString(text)
	return sum
}

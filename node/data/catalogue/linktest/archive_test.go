package linktest

import (
	"encoding/binary"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// cards reads the header of a FITS file.
func cards(t *testing.T, file []byte) map[string]float64 {
	t.Helper()
	require.Zero(t, len(file)%block)
	all := map[string]float64{}
	for at := 0; !strings.HasPrefix(string(file[at:]), "END"); at += 80 {
		name, value, found := strings.Cut(string(file[at:at+80]), "=")
		require.True(t, found)
		all[strings.TrimSpace(name)], _ = strconv.ParseFloat(strings.TrimSpace(value), 64)
	}
	return all
}

// A part is smaller, and its pixels are those that the whole has in the same place.
func TestAPartIsReallyCutOut(t *testing.T) {
	server := httptest.NewServer(New())
	defer server.Close()
	get := func(path string) (int, []byte) {
		resp, err := http.Get(server.URL + path)
		require.NoError(t, err)
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		return resp.StatusCode, body
	}
	status, whole := get("/files/" + url.PathEscape(Identifier))
	require.Equal(t, 200, status)
	assert.Greater(t, len(whole), 64*64*16*4)

	query := url.Values{"ID": {Identifier}, "POS": {"CIRCLE 180.25 0.25 0.1"}, "BAND": {"0.21 0.22"}}
	status, part := get("/sync?" + query.Encode())
	require.Equal(t, 200, status)
	assert.Less(t, len(part), len(whole)/20)
	header := cards(t, part)
	for i, c := range []struct{ least, most float64 }{{180.15, 180.35}, {0.15, 0.35}, {0.21, 0.22}} {
		n := strconv.Itoa(i + 1)
		step := header["CDELT"+n]
		first := header["CRVAL"+n] + (1-header["CRPIX"+n])*step
		last := first + (header["NAXIS"+n]-1)*step
		assert.InDelta(t, c.least, min(first, last), math.Abs(step)/2+1e-9, n)
		assert.InDelta(t, c.most, max(first, last), math.Abs(step)/2+1e-9, n)
	}
	sky := Sky()
	x := math.Round((header["CRVAL1"] - sky.Axes[0].First) / sky.Axes[0].Step)
	y := math.Round(((1-header["CRPIX2"])*header["CDELT2"] - sky.Axes[1].First) / sky.Axes[1].Step)
	z := math.Round((header["CRVAL3"] - sky.Axes[2].First) / sky.Axes[2].Step)
	assert.EqualValues(t, x+100*y+10_000*z, math.Float32frombits(binary.BigEndian.Uint32(part[block:])))

	query.Set("POS", "CIRCLE 10 10 1")
	status, _ = get("/sync?" + query.Encode())
	assert.Equal(t, http.StatusNoContent, status)
	query.Set("POS", "here")
	status, _ = get("/sync?" + query.Encode())
	assert.Equal(t, http.StatusUnprocessableEntity, status)
}

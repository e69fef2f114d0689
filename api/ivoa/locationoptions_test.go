package ivoa

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// content is what the options of a location say.
type content struct {
	Location, Name string
	Checksums      map[string]string
	Bytes          int64
}

func contentOf(text string) (content, error) {
	l := ParseLocation(text)
	return content{l.Address().Unredacted(), l.Name(), l.Checksums(), l.Bytes()}, l.OptionsErr()
}

func TestALocationSaysWhatIsThere(t *testing.T) {
	sum := strings.Repeat("aB", 32)
	for location, want := range map[string]content{
		"https://h/x?y":                     {Location: "https://h/x?y"},
		"https://h/x#sha256=" + sum:         {Location: "https://h/x", Checksums: map[string]string{"sha256": strings.ToLower(sum)}},
		"https://h/x#size=42":               {Location: "https://h/x", Bytes: 42},
		"https://h/x#size=42&sha256=" + sum: {Location: "https://h/x", Checksums: map[string]string{"sha256": strings.ToLower(sum)}, Bytes: 42},
		"https://h/x#page-3":                {Location: "https://h/x"},
		"https://h/x#hdu=1":                 {Location: "https://h/x"},
		"https://h/x#row=5-7&size=42":       {Location: "https://h/x", Bytes: 42},
		"https://h/x#SHA-256:" + sum:        {Location: "https://h/x", Checksums: map[string]string{"sha256": strings.ToLower(sum)}},
		"https://h/x#Adler32=ab12&Size=7":   {Location: "https://h/x", Checksums: map[string]string{"adler32": "0000ab12"}, Bytes: 7},
		"https://h/x#md5=" + sum[:32] + "&sha512=" + sum + sum: {Location: "https://h/x", Checksums: map[string]string{
			"md5": strings.ToLower(sum[:32]), "sha512": strings.ToLower(sum + sum)}},
		"https://h/x#size=0":                    {Location: "https://h/x", Checksums: map[string]string{"sha256": emptySHA256}},
		"https://h/x#name=table%202.csv&size=3": {Location: "https://h/x", Name: "table 2.csv", Bytes: 3},
	} {
		got, err := contentOf(location)
		assert.NoError(t, err, location)
		assert.Equal(t, want, got, location)
	}
	for location, why := range map[string]string{
		"https://h/x#sha256=beef":       "64 hexadecimal digits",
		"https://h/x#sha256":            "64 hexadecimal digits",
		"https://h/x#" + sum:            "is not a supported checksum: use adler32, md5, sha1, sha256, sha512",
		"https://h/x#crc32=12345678":    `"crc32" is not a supported checksum`,
		"https://h/x#adler32=123456789": "8 hexadecimal digits",
		"https://h/x#sha1=" + sum[:40] + "&SHA-1=" + strings.Repeat("0", 40): "two sha1 checksums are given, and they differ",
		"https://h/x#size=-1":                "a number of bytes",
		"https://h/x#size=1GiB":              "a number of bytes",
		"https://h/x#size=1e3&sha256=" + sum: "a number of bytes",
		"https://h/x#name=a#sha256=abc":      "64 hexadecimal digits",
		"https://h/x#name=a/b":               "the name of a file, without slashes",
		"https://h/x#name=a%2Fb":             "the name of a file, without slashes",
		"https://h/x#name=..":                "the name of a file, without slashes",
		"https://h/x#name=":                  "the name of a file, without slashes",
	} {
		got, err := contentOf(location)
		assert.ErrorContains(t, err, why, location)
		assert.Equal(t, "https://h/x", got.Location)
	}
}

// Property: what is read of a location is the same when it is written plainly and read
// again, and nothing after # is left in it.
func FuzzParseContent(f *testing.F) {
	for _, seed := range []string{"https://h/x#SHA-256:beef&size=4", "https://h/x#Adler32=ab&size=0", "#", "x#page", "#name=a%26b&name=", "#name=a%26b", "#md5=&=&:"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, location string) {
		c, err := contentOf(location)
		if strings.Contains(c.Location, "#") || err != nil {
			require.Error(t, err)
			return
		}
		again := c.Location + "#size=" + strconv.FormatInt(c.Bytes, 10)
		if c.Bytes == 0 {
			again = c.Location + "#"
		}
		for algorithm, sum := range c.Checksums {
			again += "&" + algorithm + "=" + sum
		}
		if c.Name != "" {
			again += "&name=" + escapeOption(c.Name)
		}
		got, err := contentOf(again)
		require.NoError(t, err)
		require.Equal(t, c, got)
	})
}

func TestAChecksumIsNotTakenForAPlaceInTheFile(t *testing.T) {
	sum := strings.Repeat("a", 32)
	for _, before := range []string{"checksum=md5:", "hdu=1#md5=", "name=a.csv#md5=", "hdu=1;MD5=", "md5%3D"} {
		content, err := contentOf("https://h/x#" + before + sum)
		require.NoError(t, err)
		assert.Equal(t, map[string]string{"md5": sum}, content.Checksums, before)
	}
}

func TestANameEndsWhereAnotherOptionFollowsASecondHash(t *testing.T) {
	sum := strings.Repeat("a", 32)
	for _, options := range []string{"#md5=" + sum + "#size=6", "#size=6#MD5:" + sum, "#md5=" + sum + "&size=6"} {
		l := ParseLocation("https://h/x#name=a#b=1" + options)
		require.NoError(t, l.OptionsErr())
		assert.Equal(t, []any{"a#b=1", int64(6), map[string]string{"md5": sum}}, []any{l.Name(), l.Bytes(), l.Checksums()}, options)
	}
}

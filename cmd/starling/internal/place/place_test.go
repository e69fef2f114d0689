package place

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPlacesAreReadAsPeopleTypeThem(t *testing.T) {
	for typed, want := range map[string]string{
		"home:": "home:", "home:/": "home:", "home:~/a": "home:a", "home:~": "home:", "home:./~": "home:~",
		"home:.": "home:", "home:./a//b/": "home:a/b/", "home:a/.": "home:a/",
		"archive@UKSRC:50% #1?.csv": "archive@uksrc:50% #1?.csv", "home:a://b": "home:a:/b",
		"starling://uksrc/home": "home@uksrc:", "starling://uksrc/home/a%20b/": "home@uksrc:a b/",
	} {
		p, remote, err := Parse(typed)
		require.NoError(t, err, typed)
		assert.True(t, remote, typed)
		assert.Equal(t, want, p.String(), typed)
	}
	for _, local := range []string{"a.csv", "./home:a", "dir/home:a", "Obs 1:2", "-", "a.b:c"} {
		_, remote, err := Parse(local)
		assert.NoError(t, err, local)
		assert.False(t, remote, local)
	}
	for _, wrong := range []string{"home:a/../b", "home:..", "uploads:a", "https://example.org/a", "starling://uksrc/home/a#b", "home:a\x00"} {
		_, _, err := Parse(wrong)
		assert.Error(t, err, wrong)
	}
}

func TestADatasetOfACatalogueIsNoShortSpelling(t *testing.T) {
	assert.False(t, IsShort("testing:obs1/cube.fits"))
	assert.False(t, IsShort("home://a"))
	assert.True(t, IsShort("testing@uksrc:obs1/cube.fits"))
	assert.True(t, IsShort("proposal:"))
}

// Whatever is read as a place has a location that means the same.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"home:a/b/", "proposal@uksrc:\xff%?#/.", "starling://a/home/x%2Fy", "./a:b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, typed string) {
		p, remote, err := Parse(typed)
		if !remote || err != nil {
			return
		}
		p.Node = "uksrc"
		again, _ := p.Location().Stored()
		err = p.Location().Err()
		require.NoError(t, err)
		require.Equal(t, p.Stored, again)
	})
}

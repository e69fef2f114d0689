package ivoa

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestALocationOfASentFileSaysWhatItIs(t *testing.T) {
	sum := strings.Repeat("0a", 32)
	for _, f := range []SentFile{
		{"jodrell", sum, "fit.py"}, {"jodrell", sum, "my catalogue/"}, {"jodrell", sum, ""}, {"jodrell", sum, "50%#?é"},
	} {
		got, valid := f.Location().WithBytes(5).Upload()
		require.True(t, valid, f.Location())
		assert.Equal(t, f, got)
	}
	assert.True(t, SentFile{Name: "a/"}.Directory())
	assert.False(t, SentFile{Name: "a"}.Directory())

	assert.Equal(t, External, ParseLocation("https://h/uploads/"+sum+"/a").Kind())
	for _, bad := range []string{"starling://", "starling://n/uploads/ab/x", "starling://n/files/" + sum + "/x", "starling:///uploads/" + sum + "/x",
		"starling://n/uploads/" + sum + "/..", "starling://n/uploads/" + sum + "/a%2Fb", "starling://n/uploads/" + sum + "//", "starling://n/uploads/" + sum} {
		_, valid := ParseLocation(bad).Upload()
		assert.True(t, ParseLocation(bad).IsHeld(), bad)
		assert.False(t, valid, bad)
	}
}

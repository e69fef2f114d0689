package ivoa

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestALocationInAStoreSaysWhereItIs(t *testing.T) {
	for _, s := range []Stored{
		{"jodrell", "home", ""}, {"jodrell", "home", "a/b c.txt"}, {"jodrell", "shared", "run 7/"}, {"j", "home", "50%#?é\xff\n"},
	} {
		got, valid := s.Location().WithBytes(5).Stored()
		require.True(t, valid, s.Location())
		assert.Equal(t, s, got)
	}
	assert.True(t, Stored{}.Directory())
	assert.True(t, Stored{Path: "a/"}.Directory())
	assert.Equal(t, "b", Stored{Path: "a/b/"}.Name())
	for _, other := range []string{"https://h/home/a", "starling://n/uploads/" + strings.Repeat("0a", 32) + "/a"} {
		_, stored := ParseLocation(other).Stored()
		require.NoError(t, ParseLocation(other).Err())
		assert.False(t, stored)
	}
	for _, bad := range []string{"starling://", "starling://n", "starling://n/home", "starling:///home/a", "starling://n/Home/a", "starling://n:80/home/a",
		"starling://n/home/..", "starling://n/home/a/%2E%2E/b", "starling://n/home//a", "starling://n/home/a//", "starling://n/home/%00", "starling://n/home/%", "starling://n/home/a?b",
		"starling://n/home/" + strings.Repeat("x", 256), "starling://n/home/" + strings.Repeat("x/", 2000)} {
		assert.Equal(t, InStore, ParseLocation(bad).Kind(), bad)
		require.Error(t, ParseLocation(bad).Err(), bad)
	}
}

// What is read as a place in a store is the same when it is written and read again.
func FuzzParseStored(f *testing.F) {
	f.Add("starling://jodrell/home/a/b%20c#size=5")
	f.Add("STARLING://j/s/%2F")
	f.Fuzz(func(t *testing.T, location string) {
		s, stored := ParseLocation(location).Stored()
		if !stored {
			return
		}
		again, stored := s.Location().Stored()
		require.True(t, stored)
		require.Equal(t, s, again)
	})
}

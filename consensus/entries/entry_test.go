package entries

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func drawGroup(t *rapid.T) Group {
	return Group{
		Store:    StoreID(rapid.StringMatching("[0-9a-f]{1,32}").Draw(t, "store")),
		First:    Sequence(rapid.Uint64Range(1, 1<<62).Draw(t, "first")),
		Commands: rapid.SliceOfN(rapid.SliceOf(rapid.Byte()), 1, 5).Draw(t, "commands"),
		Sender:   rapid.SampledFrom([]string{"", "uksrc"}).Draw(t, "sender"),
	}
}

// Property: what is encoded is what is decoded.
func TestEntriesComeBackAsTheyWere(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		groups := rapid.SliceOfN(rapid.Custom(drawGroup), 0, 4).Draw(t, "groups")
		got, err := DecodeEntry(EncodeEntry(groups))
		require.NoError(t, err)
		require.Len(t, got, len(groups))
		for i, g := range groups {
			require.Equal(t, g.Store, got[i].Store)
			require.Equal(t, g.First, got[i].First)
			require.Equal(t, g.Sender, got[i].Sender)
			require.Len(t, got[i].Commands, len(g.Commands))
			for n, c := range g.Commands {
				require.Equal(t, string(c), string(got[i].Commands[n]))
			}
		}
	})
}

// Property: an entry with any byte changed is refused, never read as another.
func TestADamagedEntryIsRefused(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		data := EncodeEntry([]Group{drawGroup(t)})
		data[rapid.IntRange(0, len(data)-1).Draw(t, "at")] ^= byte(rapid.IntRange(1, 255).Draw(t, "flip"))
		_, err := DecodeEntry(data)
		require.Error(t, err)
	})
}

func TestAnEntryOfANewerProgramIsNotCalledDamaged(t *testing.T) {
	data := EncodeEntry(nil)
	data[0] = namedVersion + 1
	_, err := DecodeEntry(data)
	require.ErrorIs(t, err, ErrTooNew)
	assert.True(t, Fatal(err))
}

func FuzzGroup(f *testing.F) {
	f.Add(AppendGroup(nil, Group{Store: "a", First: 1, Commands: [][]byte{[]byte("x"), nil}}))
	f.Add([]byte{1, 'a', 1, 255, 255, 255, 255, 15})
	f.Fuzz(func(t *testing.T, data []byte) {
		g, rest, err := ReadGroup(data)
		if err != nil {
			return
		}
		again, none, err := ReadGroup(AppendGroup(nil, g))
		require.NoError(t, err)
		assert.Empty(t, none)
		assert.Equal(t, g, again)
		assert.Less(t, len(rest), len(data))
	})
}

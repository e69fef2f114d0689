package ivoa

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// An edit of a URL's path or fragment leaves its query as it was, and a name is read back as it was written.
func TestAnEditedURLKeepsItsQueryAndItsName(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		query := rapid.StringMatching(`(\?[a-z=&/?% ]*)?`).Draw(t, "query")
		location := "https://h/a b/{index}" + query + rapid.SampledFrom([]string{"", "#", "#size=3"}).Draw(t, "fragment")
		name := rapid.StringMatching(`[a&#?%=:+ é]{1,8}`).Draw(t, "name")
		require.Equal(t, location, SplitURL(location).String())

		edited := ParseLocation(location).Below(name).AsDirectory().WithName(name)
		require.NoError(t, edited.OptionsErr())
		require.Equal(t, name, edited.Name())
		want := URL{Base: "https://h/a b/{index}/" + EscapePath(name) + "/", Query: query}
		require.Equal(t, want, SplitURL(edited.Address().Unredacted()))
	})
}

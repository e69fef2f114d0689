package dispatch

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/credentials"
	"starling/node/data/catalogue"
)

// handing is a catalogue whose tokens are the locations for which they were asked.
type handing struct {
	catalogue.Catalogue
	below string
	lasts time.Duration
	err   error
}

func (*handing) Knows(ivoa.DataResource) bool { return true }

func (h *handing) StorageToken(_ context.Context, _ ivoa.DataResource, of ivoa.FoundCopy, _ catalogue.Tokens) (catalogue.StorageToken, error) {
	return catalogue.StorageToken{Secret: identity.NewSecret(of.Location), Expires: time.Now().Add(h.lasts), Below: h.below}, h.err
}

func TestACataloguesTokensGoOnlyToItsCopies(t *testing.T) {
	const service = "https://dm.example/api"
	h := new(handing)
	finder := catalogue.NewFinder(catalogue.Options{Catalogues: []catalogue.Named{{Name: "srcnet", Catalogue: h, URL: service}}})
	defer finder.Close()
	d := new(ivoa.RucioDataResource)
	d.Found = &ivoa.Found{List: ivoa.ParseLocation("list"), Groups: []ivoa.FoundFile{{Copies: []ivoa.FoundCopy{{Area: "1", Location: "https://far.example/ska"}, {Area: "2", Location: "https://own.example/ska"}}}}}
	keeper := &credentials.Keeper{Options: credentials.Options{Sources: []credentials.Source{{URL: service}, {URL: "https://own.example"}}}}
	storage := NewStorageTokens(keeper, finder, []ivoa.DataResource{d})
	assert.Equal(t, []string{service}, storage.Services())
	assert.Empty(t, NewStorageTokens(nil, finder, []ivoa.DataResource{d}).Services(), "a catalogue that wants no token gives none")
	token := func(location string) string {
		got, _, err := storage.For(t.Context(), credentials.Tokens{}, location)
		require.NoError(t, err)
		return got.Secret.Reveal()
	}
	for _, other := range []string{"https://own.example/ska/a", "https://far.example/skate", "https://far.example.org/ska/a"} {
		assert.Empty(t, token(other), other)
	}

	h.below = "https://far.example/ska/obs"
	assert.Equal(t, h.below+"/a", token(h.below+"/a"))
	h.lasts = time.Hour
	assert.Equal(t, h.below+"/b", token(h.below+"/b"), "the first has expired")
	assert.Equal(t, h.below+"/b", token(h.below+"/c"), "it reads the whole directory")

	h.err = errors.New("it can't be reached")
	_, _, err := storage.For(t.Context(), credentials.Tokens{}, "https://far.example/ska/other")
	failure := new(credentials.Error)
	require.ErrorAs(t, err, &failure)
	assert.True(t, failure.Passing())
}

package dispatch

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/api/auth/exchange"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/credentials"
	"starling/node/data/catalogue"
)

// StorageTokens gets the tokens for the copies of one request's data. It is safe for concurrent use.
type StorageTokens struct {
	// copies are by location: that of a file, or the directory of a group of them.
	copies   map[string]issued
	services []string

	mu     sync.Mutex
	shared map[string]credentials.Token // that read a whole directory, by its area and URL
}

// issued is a copy whose catalogue hands out its token.
type issued struct {
	ivoa.FoundCopy
	data ivoa.DataResource
	by   catalogue.Named
}

// NewStorageTokens finds the copies whose tokens come from a catalogue: those for whose storage the site names
// no issuer, of a catalogue for which it does. A nil Keeper finds none.
func NewStorageTokens(k *credentials.Keeper, catalogues *catalogue.Finder, data []ivoa.DataResource) *StorageTokens {
	s := &StorageTokens{copies: map[string]issued{}, shared: map[string]credentials.Token{}}
	for _, d := range data {
		by, found := catalogues.TokenIssuer(d)
		if !found || !k.Protects(by.URL) {
			continue
		}
		for _, f := range d.Place().Found.Parts() {
			for _, c := range f.Copies {
				if c.Area == "" || k.Protects(c.Location) {
					continue
				}
				s.copies[strings.TrimRight(c.Location, "/")] = issued{c, d, by}
				if !slices.Contains(s.services, by.URL) {
					s.services = append(s.services, by.URL)
				}
			}
		}
	}
	return s
}

// Services are the URLs of the catalogues that will be asked, each with a token of the user's.
func (s *StorageTokens) Services() []string { return s.services }

// storageTokenMargin is how long a token must still last to be handed out again.
const storageTokenMargin = time.Minute

// For returns the token for a location: that of its issuer among the session's tokens, or else one from
// its catalogue. The error is a *credentials.Error.
func (s *StorageTokens) For(ctx context.Context, tokens credentials.Tokens, location string) (t credentials.Token, found bool, err error) {
	if t, found := tokens.For(location); found {
		return t, true, nil
	}
	c, found := above(s.copies, location)
	if !found {
		return t, false, nil
	}
	s.mu.Lock()
	t, found = above(s.shared, c.Area+" "+location)
	s.mu.Unlock()
	if found && time.Until(t.Expires) > storageTokenMargin { // by the machine's clock, as whoever fetches goes by it
		return t, true, nil
	}
	c.Location = location
	got, err := c.by.Catalogue.(catalogue.TokenIssuer).StorageToken(ctx, c.data, c.FoundCopy, func(_ context.Context, service string) (identity.Secret, error) {
		return tokens.ForService(service), nil
	})
	if err != nil {
		var refusal interface{ Passing() bool }
		if !errors.Is(err, catalogue.ErrUnknown) && (!errors.As(err, &refusal) || refusal.Passing()) {
			err = passing{err}
		}
		return credentials.Token{}, false, &credentials.Error{Cause: err}
	}
	t = credentials.Token{Secret: got.Secret, Expires: got.Expires}
	if got.Below != "" {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.shared[c.Area+" "+got.Below] = t
	}
	return t, true, nil
}

// above finds what is noted for a location, or for the nearest directory above it.
func above[T any](notes map[string]T, location string) (note T, found bool) {
	for end := len(location); end > 0; end = strings.LastIndexByte(location[:end], '/') {
		if note, found = notes[location[:end]]; found {
			break
		}
	}
	return note, found
}

// passing is a failure that may be over soon.
type passing struct{ error }

func (passing) Is(other error) bool { return other == exchange.ErrUnavailable }

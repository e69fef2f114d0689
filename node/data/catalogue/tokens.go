package catalogue

import (
	"context"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// TokenIssuer is a catalogue that hands out the tokens with which its copies are read.
type TokenIssuer interface {
	Catalogue
	// StorageToken gets the token for a copy that has an Area, of one of the files that were found of d.
	StorageToken(ctx context.Context, d ivoa.DataResource, of ivoa.FoundCopy, as Tokens) (StorageToken, error)
}

// StorageToken is a token for a storage element.
type StorageToken struct {
	Secret  identity.Secret
	Expires time.Time
	// Below is the URL of a directory all of whose files it reads; "": only the one that was asked for.
	Below string
}

// TokenIssuer is the catalogue that hands out tokens for a piece of data: the one that has found them,
// or else the first that knows them. A nil Finder has none.
func (f *Finder) TokenIssuer(d ivoa.DataResource) (by Named, found bool) {
	if f == nil || d.Place().Found == nil {
		return by, false
	}
	for _, c := range f.Catalogues {
		if _, issues := c.Catalogue.(TokenIssuer); issues && c.Knows(d) && (!found || c.Name == d.Place().Found.Catalogue) {
			by, found = c, true
		}
	}
	return by, found
}

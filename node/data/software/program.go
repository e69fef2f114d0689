package software

import (
	"context"
	"errors"
	"strings"

	"starling/api/wire"
	"starling/federation/identity"
)

// mentions reports whether a text, in lower case, stands in the name or the description.
func mentions(p wire.Program, text string) bool {
	return strings.Contains(strings.ToLower(p.Reference()), text) || strings.Contains(strings.ToLower(p.Description), text)
}

// Service knows programs.
type Service interface {
	// Find lists the programs in whose names or descriptions a text stands; "" finds all. More says
	// that there are others, beyond MostPrograms. The token is that of the user; it may be none.
	Find(ctx context.Context, text string, token identity.Secret) (found []wire.Program, more bool, err error)
	// Register has the service list an image. The error is ErrNoRegistration where it takes none.
	Register(ctx context.Context, image string, token identity.Secret) error
}

// MostPrograms is how many programs are taken of one answer.
const MostPrograms = 10_000

// ErrNoRegistration says that a service takes no images.
var ErrNoRegistration = errors.New("it takes no registrations by this way: ask those who run it")

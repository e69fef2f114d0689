package ivoa

import (
	"sync"
)

// codec knows all types of this package that are on the wire. Commands that read none of them
// don't wait for it.
var codec = sync.OnceValue(func() *Codec { return New(families(), documents()) })

// Ready makes ready what Decode and Encode need. The first of them would wait a millisecond for it.
func Ready() { codec() }

// Decode reads a body into a value: a pointer to ExecutionRequest, OfferSet,
// Session, SessionList, to one of the interfaces (Update, Executable, …) or to
// one of the types of this package. Unknown properties of known kinds are
// accepted and named in the notices, up to a few dozen; unknown kinds become
// Unknown… values. The error is a *SyntaxError, or wraps ErrTooLarge, and
// leaves the value as it was. Limits that are zero are the default ones.
func Decode(media Media, body []byte, limits Limits, into any) ([]Notice, error) {
	return codec().Decode(media, body, limits, into)
}

// Encode writes a value that Decode can read, or a pointer to one. Empty lists,
// nulls and zero values are left out. Text that isn't UTF-8, or in XML has
// characters that XML has none for, is mended with U+FFFD. An error means that
// the value can't be written at all: NaN, say, or a nil entry of a list.
func Encode(media Media, value any) ([]byte, error) { return codec().Encode(media, value) }

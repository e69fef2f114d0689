package catalogue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// Catalogue knows where data are.
type Catalogue interface {
	// Knows reports whether the catalogue is one to ask about a piece of data. It asks nobody.
	Knows(d ivoa.DataResource) bool
	// Find lists the files of a piece of data, each with its copies, the best first. There is at
	// least one file, and at most MostFiles. The error is ErrUnknown where there are no such data,
	// and ErrTooMany where they have too many files. What it says is shown to users.
	Find(ctx context.Context, d ivoa.DataResource, as Tokens) ([]ivoa.FoundFile, error)
}

// MostFiles is how many files a piece of data may have.
const MostFiles = 100_000

// What a catalogue says of data that nobody can run on, whichever site is asked.
var (
	ErrUnknown = errors.New("there are no such data")
	ErrTooMany = fmt.Errorf("a job reads at most %d files of one dataset: name those that it needs", MostFiles)
)

// ErrBrokeOff says that a service stopped in the middle of its answer. It is asked again.
var ErrBrokeOff = errors.New("its answer broke off")

// Unknown is an ErrUnknown that says in words of its own why nobody can have the data.
func Unknown(format string, values ...any) error { return unknown(fmt.Sprintf(format, values...)) }

type unknown string

func (u unknown) Error() string       { return string(u) }
func (u unknown) Is(other error) bool { return other == ErrUnknown }

// ErrIncomplete says that data exist, but some of their files can't be had. It is an ErrUnknown, and no
// other catalogue is believed after it: that one might list just the files that are left.
var ErrIncomplete = errors.New("some of the files have no available replica")

// Incomplete is an ErrIncomplete that names what is missing.
func Incomplete(format string, values ...any) error {
	return incomplete(fmt.Sprintf(format, values...))
}

type incomplete string

func (i incomplete) Error() string       { return string(i) }
func (i incomplete) Is(other error) bool { return other == ErrIncomplete || other == ErrUnknown }

// Tokens gets the token with which a service is asked on behalf of a user, by the URL of the
// service. It is empty where the service wants none.
type Tokens func(ctx context.Context, service string) (identity.Secret, error)

// Bringer is a catalogue whose service brings data to a site's own storage.
type Bringer interface {
	Catalogue
	// Bring asks for the data, and returns by which name to ask about that from now on. To ask
	// twice for the same is no mistake, and brings them once.
	Bring(ctx context.Context, d ivoa.DataResource, to Destination, as Tokens) (job string, err error)
	// Look says how far a job is.
	Look(ctx context.Context, job string, as Tokens) (Progress, error)
	// Release says that the data aren't needed here any longer.
	Release(ctx context.Context, job string, as Tokens) error
}

// Destination is where data are brought to.
type Destination struct {
	Element string // a storage element of the site
	Session identity.UUID
	// Seconds is how long they are needed there.
	Seconds int64
}

// Progress is how far data are that are being brought.
type Progress struct {
	Done    bool
	Failed  bool    // and the service has given up
	Part    float64 // from 0 to 1; 0 where nobody says
	Message string  // in the service's words
	// Files are those that have arrived, where they are to be read; none: Find tells.
	Files []ivoa.FoundFile
}

// Signer is a catalogue whose data are read with the site's own keys.
type Signer interface {
	Catalogue
	// Sign makes a URL with which anybody can read a file for a while; of files that need none, or
	// aren't the catalogue's, it returns the location as it is.
	Sign(location string, good time.Duration) (string, error)
}

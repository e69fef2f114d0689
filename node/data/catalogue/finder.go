package catalogue

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/answers"
	"starling/federation/backoff"
)

// Named is a catalogue by the name that the configuration gives it.
type Named struct {
	Name string
	Catalogue
	// URL is that of its service, for which tokens are got before it is asked.
	URL string
	// BringTo is the storage element of this site to which its service, a Bringer, is asked to bring
	// data that can't be fetched; "": it isn't asked. BringAll says that it brings all others, too.
	BringTo  string
	BringAll bool
}

// Options of a Finder.
type Options struct {
	// Catalogues are asked for the data that they know; the first that has them counts.
	Catalogues []Named
	// Patience is how long a question waits for answers.
	Patience time.Duration
	// Fresh is how long an answer is good without asking again.
	Fresh time.Duration
	Now   func() time.Time // nil: time.Now
}

// Bounds of a Finder.
const (
	// MaxLookUp is how long a catalogue may take to list data. A busy Rucio needs half a minute for a
	// thousand files.
	MaxLookUp = 2 * time.Hour
	// maxOptionalLookUp is how long it may take where offers don't depend on it.
	maxOptionalLookUp = 30 * time.Second
	// maxRefresh is how long a newer answer is waited for where there is an old one, beyond twice
	// the time which that took.
	maxRefresh = time.Minute
	// linger is how long the failure of a slow look-up is kept for the clients that poll for it.
	linger = 10 * time.Second
	// maxRunning is how many look-ups may run at once, and maxRunningPerUser how many for one user.
	maxRunning, maxRunningPerUser = 512, 32
	// maxAnswers is how many answers are kept, and maxBytes how much memory they may take: 100,000
	// files with three replicas each have about 70 MB.
	maxAnswers, maxBytes = 100_000, 512 << 20
	// MaxBytesAtOnce is how much the answers for one request may take. With more, they would push each
	// other out while the request waits for the last.
	MaxBytesAtOnce = maxBytes / 2
	// A list that breaks off is requested maxTries times, after pauses that begin with firstPause.
	maxTries, firstPause = 5, 500 * time.Millisecond
)

// Finder asks catalogues for users, and keeps what they say.
type Finder struct {
	Options
	kept *answers.Keeper[key, []ivoa.FoundFile] // of which nobody changes anything
}

// NewFinder makes a Finder, which must be closed.
func NewFinder(o Options) *Finder {
	return &Finder{o, answers.New[key](answers.Options[[]ivoa.FoundFile]{
		Patience: o.Patience, Longest: MaxLookUp, Fresh: o.Fresh, Linger: linger, MostUnder: maxRunning, MaxPerOwner: maxRunningPerUser,
		MostKept: maxAnswers, MaxWeight: maxBytes, Weight: memoryOf, Final: final, Now: o.Now,
	})}
}

// Close ends all questions, and waits for that.
func (f *Finder) Close() { f.kept.Close() }

// Finding is what came of a question.
type Finding struct {
	Found *ivoa.Found // nil: nothing is known
	// Catalogue is the name of the one of which Err is.
	Catalogue string
	// Err is why a catalogue has said nothing now. With Found that is its last known answer.
	Err error
	// Pending says that the look-up goes on and is worth waiting for: ask again.
	Pending bool
	// Bytes is how much memory Found takes.
	Bytes int
}

// Final reports whether there is no use in looking for the data anywhere else, or later.
func (f Finding) Final() bool { return f.Found == nil && final(f.Err) }

// Knows reports whether any catalogue may know a piece of data. A nil Finder has none.
func (f *Finder) Knows(d ivoa.DataResource) bool {
	return f != nil && slices.ContainsFunc(f.Catalogues, func(c Named) bool { return c.Knows(d) })
}

// Find asks the catalogues that may know a piece of data for a user, for as long as ctx lasts and
// no longer than Patience. What one user may see another may not: who keeps their answers apart.
func (f *Finder) Find(ctx context.Context, who string, d ivoa.DataResource, as Tokens) Finding {
	content := contentOf(d)
	var asked []string
	var waits []func(context.Context) answers.Answer[[]ivoa.FoundFile]
	for _, c := range f.Catalogues {
		if !c.Knows(d) {
			continue
		}
		k := key{who, c.Name, sha256.Sum256(content)}
		its := ivoa.Clone(d) // who asked goes on with theirs
		asked = append(asked, c.Name)
		waits = append(waits, f.kept.Ask(k, func(ctx context.Context) ([]ivoa.FoundFile, error) {
			return LookUp(ctx, c, its, as)
		}))
	}
	var worst Finding
	for i, wait := range waits {
		said := wait(ctx)
		this, late := Finding{Catalogue: asked[i], Err: said.Err}, errors.Is(said.Err, answers.ErrLate)
		if isDataset := len(said.Value) > 1 || len(said.Value) == 1 && said.Value[0].Name != ""; isDataset && worst.Pending {
			return worst // an earlier catalogue, which is still listing it, may know that files are missing
		}
		if !said.At.IsZero() {
			this.Found = &ivoa.Found{Catalogue: asked[i], Asked: ivoa.At(said.At), Files: said.Value}
			this.Bytes = memoryOf(said.Value)
			this.Pending = late && said.Running < 2*said.Took+maxRefresh // a dataset may have grown since
			return this
		}
		if errors.Is(said.Err, ErrIncomplete) {
			return this
		}
		this.Pending = late || errors.Is(said.Err, answers.ErrBusy)
		// One that hasn't answered may know what another doesn't.
		if worst.Err == nil || worst.Final() && !this.Final() || this.Pending && !worst.Pending {
			worst = this
		}
	}
	return worst
}

// Optional reports whether data can be fetched without a look-up, which only adds their size.
func Optional(d ivoa.DataResource) bool {
	simple, is := d.(*ivoa.SimpleDataResource)
	return is && !ivoa.InVOSpace(simple.Location.Unredacted())
}

// LookUp asks one catalogue, and again where its list breaks off. It takes as long as ctx lets it.
func LookUp(ctx context.Context, c Catalogue, d ivoa.DataResource, as Tokens) ([]ivoa.FoundFile, error) {
	if Optional(d) {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, maxOptionalLookUp)
		defer cancel()
	}
	ctx = context.WithValue(ctx, lookingUp{}, true)
	pauses := backoff.Backoff{Min: firstPause, Max: time.Minute}
	for try := 1; ; try++ {
		files, err := c.Find(ctx, d, as)
		switch {
		case err == nil:
			return files, check(files)
		case errors.Is(ctx.Err(), context.DeadlineExceeded):
			return nil, errors.New("it takes too long")
		case !errors.Is(err, ErrBrokeOff) && !errors.Is(err, io.ErrUnexpectedEOF) || try == maxTries || !pauses.Wait(ctx):
			return nil, err
		}
	}
}

type lookingUp struct{}

// InLookUp reports whether a context is that of a Finder's look-up, in which a service may take as
// long as the context lasts.
func InLookUp(ctx context.Context) bool { return ctx.Value(lookingUp{}) != nil }

// memoryOf estimates how many bytes of memory a list of files takes.
func memoryOf(files []ivoa.FoundFile) (bytes int) {
	const perFile, perPart = 96, 64 // the structs, without their strings
	for _, f := range files {
		bytes += perFile + len(f.Name) + perPart*(len(f.Checksums)+len(f.Copies))
		for _, sum := range f.Checksums {
			bytes += len(sum.Value)
		}
		for _, c := range f.Copies {
			bytes += len(c.Element) + len(c.Location) + len(c.Area)
		}
	}
	return bytes
}

// final reports whether an error says how the data are, and not how the catalogue is.
func final(err error) bool { return errors.Is(err, ErrUnknown) || errors.Is(err, ErrTooMany) }

// check looks at what a catalogue says.
func check(files []ivoa.FoundFile) error {
	switch {
	case len(files) == 0:
		return ErrUnknown
	case len(files) > MostFiles:
		return ErrTooMany
	}
	return nil
}

// Sign makes a URL good for a while that is read with the site's own keys, and returns any other as it
// is. A nil Finder has no keys.
func (f *Finder) Sign(location string, good time.Duration) (string, error) {
	if f == nil {
		return location, nil
	}
	for _, c := range f.Catalogues {
		if signer, is := c.Catalogue.(Signer); is {
			if signed, err := signer.Sign(location, good); err != nil || signed != location {
				return signed, err
			}
		}
	}
	return location, nil
}

// key is a question: who asks which catalogue about which data.
type key struct {
	who, catalogue string
	data           [sha256.Size]byte
}

// Owner implements answers.Owned.
func (k key) Owner() string { return k.who }

// contentOf writes what a piece of data is, without what a node says of it.
func contentOf(d ivoa.DataResource) []byte {
	d = ivoa.Clone(d)
	*d.Base(), *d.Life(), *d.Place() = ivoa.Component{Kind: d.Base().Kind}, ivoa.Lifecycle{}, ivoa.Placement{}
	text, _ := ivoa.Encode(ivoa.JSON, d) // what was read can be written
	return text
}

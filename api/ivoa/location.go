package ivoa

import (
	"errors"
	"net/url"
	"path"
	"strings"
)

// Location says where a job's input is, or where its result goes. It is parsed once, where it enters the program or is
// loaded, and keeps its text, so it is written back byte for byte. Locations can be compared with ==.
//
// An invalid location is still a Location, and carries its error. A request with one is answered with NO and the reason,
// and a stored job opens whatever an earlier release has accepted.
//
// These are the kinds, and what a job may do with each. TestEveryKindOfLocationInEveryUse has the answers of all methods.
//
//	kind       written as                           Site  input  mounted  result  secrets  who replaces it
//	External   https://HOST/PATH?QUERY, vos://, …   no    yes    no       yes     yes      nobody
//	Upload     starling://SITE/uploads/SHA256/NAME  yes   yes    no       no      no       nobody
//	InStore    starling://SITE/STORE/PATH           yes   yes    yes      yes     no       nobody
//	OfJob      session:JOB/PATH                     no    yes    no       no      no       admission, by InStore
//	OfWorkdir  workdir:JOB                          no    yes    no       no      no       admission, by InStore
//
// Options may follow any kind after a #: see locationOptions.
type Location struct {
	text string
	kind LocationKind
	// place holds the parsed address. An upload has the path SHA256/NAME. The kinds OfJob and OfWorkdir have no node, and
	// keep the job's id in the field Store.
	place   Stored
	invalid string // the error, as a text so that locations can be compared
	options locationOptions
}

// LocationKind is decided by the scheme alone, so an invalid location has one too.
type LocationKind uint8

// The kinds of location. The empty location is External.
const (
	External LocationKind = iota
	Upload
	InStore
	OfJob
	OfWorkdir
)

// ParseLocation parses any text. Whoever takes the text from outside must check Err and OptionsErr, or pass the location
// on to a node, which does.
func ParseLocation(text string) Location {
	address, fragment, _ := strings.Cut(text, "#")
	l := Location{text: text, options: parseOptions(fragment)}
	scheme, rest, _ := strings.Cut(address, "://")
	var err error
	switch {
	case strings.EqualFold(scheme, SchemeSent) && isAmongUploads(rest):
		l.kind = Upload
		l.place, err = parseUpload(rest)
	case strings.EqualFold(scheme, SchemeSent):
		l.kind = InStore
		l.place, err = parseStored(rest)
	case strings.HasPrefix(address, ResultsPrefix):
		l.kind = OfJob
		l.place, err = parseResults(strings.TrimPrefix(address, ResultsPrefix))
	case strings.HasPrefix(address, LayerPrefix):
		l.kind = OfWorkdir
		l.place.Store = strings.TrimPrefix(text, LayerPrefix)
	}
	if err != nil {
		l.invalid = err.Error()
	}
	return l
}

// Err says what is wrong with the part before the #. Whether an external URL can be fetched is for the node to judge.
func (l Location) Err() error { return errorOf(l.invalid) }

func errorOf(text string) error {
	if text == "" {
		return nil
	}
	return errors.New(text)
}

// Kind returns the kind.
func (l Location) Kind() LocationKind { return l.kind }

// IsZero reports whether there is no location.
func (l Location) IsZero() bool { return l.text == "" }

// IsURL reports whether the text has a ://, and so is no path or name.
func (l Location) IsURL() bool { return strings.Contains(l.text, "://") }

// Site is the node that holds an upload or a place in a store. It is "" for other kinds, and for an invalid location.
func (l Location) Site() string { return l.place.Node }

// IsHeld reports whether it has the scheme of uploads and stores, valid or not.
func (l Location) IsHeld() bool { return l.kind == Upload || l.kind == InStore }

// Stored returns the place of a valid location of the kind InStore.
func (l Location) Stored() (Stored, bool) {
	if l.kind != InStore || l.invalid != "" {
		return Stored{}, false
	}
	return l.place, true
}

// Upload returns the file of a valid location of the kind Upload.
func (l Location) Upload() (SentFile, bool) {
	if l.kind != Upload || l.invalid != "" {
		return SentFile{}, false
	}
	sum, name, _ := strings.Cut(l.place.Path, "/")
	return SentFile{Node: l.place.Node, SHA256: sum, Name: name}, true
}

// Selection returns the results that a location in the store StoreSessions selects.
func (l Location) Selection() (Selection, bool) {
	at, _ := l.Stored()
	s, is := ParseSelection(at.Path)
	return s, is && at.Store == StoreSessions
}

// Results returns what a location of the kind OfJob names. That of an invalid one may be incomplete.
func (l Location) Results() (ResultsOf, bool) {
	if l.kind != OfJob {
		return ResultsOf{}, false
	}
	return ResultsOf{Session: l.place.Store, Path: l.place.Path, Name: l.options.name}, true
}

// Layer returns the job whose changes to its working directory a location names, before or after admission has replaced it.
func (l Location) Layer() (job string, is bool) {
	if s, is := l.Selection(); is {
		return s.Session, s.Layer
	}
	if l.kind != OfWorkdir {
		return "", false
	}
	return l.place.Store, true
}

// PathIn returns the path below a directory of a store, and whether the location lies there.
func (l Location) PathIn(dir Stored) (below string, inside bool) {
	at, stored := l.Stored()
	below, inside = strings.CutPrefix(at.Path, dir.Path)
	return below, stored && inside && dir.Directory() && dir.Node == at.Node && dir.Store == at.Store
}

// Unredacted returns the text as it was written. Its password or query may be a credential: use it to fetch, to send or
// to store, and String for messages.
func (l Location) Unredacted() string { return l.text }

// Redacted returns the location without a user, a password and a query. It keeps its options.
func (l Location) Redacted() Location {
	u := SplitURL(l.text)
	if u.mayHaveUnescapedPassword() { // the fragment may be a part of it
		u.Fragment = ""
	}
	return ParseLocation(l.String() + u.Fragment)
}

// String is for messages. It leaves out the options too, since some services put a token after the #.
func (l Location) String() string { return SplitURL(l.text).Redacted() }

// MarshalText returns the whole text.
func (l Location) MarshalText() ([]byte, error) { return []byte(l.text), nil }

// UnmarshalText takes an invalid location too, with its error.
func (l *Location) UnmarshalText(text []byte) error {
	*l = ParseLocation(string(text))
	return nil
}

// Address returns the location without its options.
func (l Location) Address() Location {
	l.text, _, _ = strings.Cut(l.text, "#")
	l.options = locationOptions{}
	if l.kind == OfWorkdir {
		l.place.Store = strings.TrimPrefix(l.text, LayerPrefix)
	}
	return l
}

// FileName is what the file is called in a job: the option name, or else the end of the path.
func (l Location) FileName() string {
	u, err := url.Parse(l.Address().text)
	if err != nil || l.Name() != "" {
		return l.Name()
	}
	return path.Base(u.Path)
}

// IsDirectory reports whether the address ends with a slash.
func (l Location) IsDirectory() bool { return strings.HasSuffix(l.Address().text, "/") }

// AsDirectory ends the path with a slash.
func (l Location) AsDirectory() Location {
	return ParseLocation(SplitURL(l.text).AsDirectory().String())
}

// Below returns a file in a directory, as URL.Below does.
func (l Location) Below(name string) Location {
	return ParseLocation(SplitURL(l.text).Below(name).String())
}

// Replace replaces the first occurrence of a text, and keeps all other bytes: escaping them again would hide placeholders.
func (l Location) Replace(old, new string) Location {
	return ParseLocation(strings.Replace(l.text, old, new, 1))
}

// Rewrite returns the location whose text a function has changed, as by filling in placeholders.
func (l Location) Rewrite(change func(unredacted string) string) Location {
	return ParseLocation(change(l.text))
}

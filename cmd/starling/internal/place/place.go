// Package place reads how users name files in homes and stores: STORE:PATH at the node that they ask,
// STORE@NODE:PATH at any node, or the location starling://NODE/STORE/PATH.
package place

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/data/tree"
)

// Place is a file or a directory in a store. Its Node is empty for the node that is asked.
type Place struct {
	ivoa.Stored
	// Contents says that it was written with /. at its end, as what a directory has.
	Contents bool
}

var short = text.Pattern(`(?s)^([a-z0-9][a-z0-9-]*)(?:@([A-Za-z0-9][A-Za-z0-9-]*))?:(.*)$`)

// Parse reads a place. Remote is false for the name of a local file. A short spelling has no escapes:
// each byte of its path means itself.
func Parse(typed string) (p Place, remote bool, err error) {
	if scheme, _, isURL := strings.Cut(typed, "://"); isURL && !strings.ContainsAny(scheme, "/:") {
		return parseURL(typed)
	}
	found := short().FindStringSubmatch(typed)
	if found == nil {
		return p, false, nil
	}
	p.Store, p.Node = found[1], strings.ToLower(found[2])
	if !ivoa.IsStoreName(p.Store) {
		return p, true, fmt.Errorf("%q is not the name of a store; `starling ls --stores` lists them", p.Store)
	}
	names := strings.Split(found[3], "/")
	if names[0] == "~" { // as scp has it
		names[0] = ""
	}
	if slices.Contains(names, "..") {
		return p, true, errors.New("a path in a store must not contain a '..' component")
	}
	last := names[len(names)-1]
	p.Contents = last == "."
	p.Path = strings.Join(slices.DeleteFunc(names, func(name string) bool { return name == "" || name == "." }), "/")
	if p.Path != "" && (last == "" || last == ".") {
		p.Path += "/"
	}
	return p, true, ivoa.CheckStoredPath(p.Path)
}

func parseURL(typed string) (p Place, remote bool, err error) {
	if strings.Count(typed, "/") == len("///") { // the store itself
		typed += "/"
	}
	if strings.Contains(typed, "#") {
		return p, true, errors.New("in a URL, a # in a file name must be written as %23")
	}
	if p.Contents = strings.HasSuffix(typed, "/."); p.Contents {
		typed = strings.TrimSuffix(typed, ".")
	}
	location := ivoa.ParseLocation(typed)
	if location.Kind() != ivoa.InStore {
		return p, true, errors.New("this is not a place in a home or a store; write home:PATH, proposal:PATH or STORE@NODE:PATH")
	}
	p.Stored, _ = location.Stored()
	return p, true, location.Err()
}

// String is the short spelling, for messages.
func (p Place) String() string {
	if p.Node == "" {
		return p.Store + ":" + tree.Printable(p.Path)
	}
	return p.Store + "@" + p.Node + ":" + tree.Printable(p.Path)
}

// Bare is the path without a slash at its end.
func (p Place) Bare() string { return strings.TrimSuffix(p.Path, "/") }

// With returns another path of the same store.
func (p Place) With(path string) Place {
	return Place{Stored: ivoa.Stored{Node: p.Node, Store: p.Store, Path: path}}
}

// AsDirectory returns the place with a slash at its end.
func (p Place) AsDirectory() Place {
	if p.Directory() {
		return p
	}
	return p.With(p.Path + "/")
}

// IsShort reports whether a value of --data or --output begins with a short spelling. There the name of
// a site's store needs its node, since SCOPE:NAME is a dataset of a catalogue.
func IsShort(typed string) bool {
	found := short().FindStringSubmatch(typed)
	return found != nil && !strings.HasPrefix(found[3], "//") && (found[2] != "" || found[1] == ivoa.StoreHome || found[1] == ivoa.StoreProposal)
}

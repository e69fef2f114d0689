package stageout

import (
	"cmp"
	"iter"
	"path"
	"regexp"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/node/broker/request"
	"starling/node/data/tree"
)

// Parcel is one entry of a session's results, and where it is sent. A directory is a parcel only
// if it is empty: the others travel with what is in them.
type Parcel struct {
	tree.Entry
	Location ivoa.Location
	// root is the location of the directory that the request names; zero for a single file.
	root ivoa.Location
	// above are the directories that are sent with it, the innermost first.
	above *directory
	// link is the path of the link in whose place this file is sent; "": none.
	link string
	// alias is its path through a link to a directory; "": no such link was followed.
	alias string
}

// directory is one of a chain.
type directory struct {
	tree.Entry
	above *directory
}

// Matching yields the entries of a task's result, and where each is sent. An error comes last.
func Matching(task *ivoa.Task, of Results) iter.Seq2[Match, error] {
	return func(yield func(Match, error) bool) {
		results, err := openResults(of)
		if err != nil {
			yield(Match{}, err)
			return
		}
		p := &plan{results: results}
		for i, r := range task.Results {
			for parcel, err := range p.matching(request.Sending{TaskResult: r, FromTES: task.FromTES()}) {
				if !yield(Match{i, parcel.stays(task.LeaveAbove), parcel}, err) || err != nil {
					return
				}
			}
		}
	}
}

// Written is the path by which the program knew the entry: that of the link, if it is sent for one.
func (p Parcel) Written() string { return "/" + cmp.Or(p.alias, p.link, p.Name()) }

// stays reports whether the entry is too large to be sent. Programs are always sent: TES can't tell
// its client a file's mode.
func (p Parcel) stays(leaveAbove int64) bool {
	return leaveAbove > 0 && p.Kind == tree.File && p.Size > leaveAbove && p.Mode&0o111 == 0
}

// Match is a parcel of the result at an index.
type Match struct {
	Result int
	Left   bool // it wasn't sent, because of its size
	Parcel
}

// selection is what one sending wants of the results.
type selection struct {
	below  string // the path within which all of it lies
	named  string // that path as the request reaches it, through links. Wanted and prefix go by this name
	depth  int    // of a pattern that looks into linked directories; 0: it doesn't
	wanted func(tree.Entry) bool
	prefix string // is cut off the paths; the rest is appended to the location
	// links are those that were followed to come here.
	links []string
}

// whole selects a directory with all that is in it.
func whole(dir, named string, links ...string) selection {
	return selection{below: dir, named: named, wanted: func(tree.Entry) bool { return true }, prefix: named, links: links}
}

// matching yields the parcels of one sending, in the order of tree.Compare.
func (p *plan) matching(s request.Sending) iter.Seq2[Parcel, error] {
	name, absolute := strings.CutPrefix(s.Path, "/")
	name, isDirectory := strings.CutSuffix(name, "/")
	if !absolute {
		return only()
	}
	if s.HasWildcards() {
		wanted, err := s.Matcher(!p.legacy)
		if err != nil {
			return failed(unsendable("the wildcards in %q are invalid: %v", s.Path, err))
		}
		return p.glob(s, fixedPart(name), wanted)
	}
	// As with cp, a link that is named itself stands for what it leads to.
	e, found, err := tree.Resolve(p.results, name)
	if err == nil && !found {
		e, found, err = tree.Find(p.results, name)
	}
	switch {
	case err != nil:
		return failed(err)
	case !found, isDirectory && e.Kind == tree.File:
		return only()
	case e.Kind == tree.Directory: // also where the request calls it a file, as workflow engines do
		return p.scan(s, whole(e.Path, name))
	}
	parcel := Parcel{Entry: e, Location: s.Location}
	if e.Path != name {
		parcel.link = name
	}
	return only(parcel)
}

// glob yields the matches of a pattern. That of a TES task looks into linked directories, as a shell does.
func (p *plan) glob(s request.Sending, fixed string, wanted func(tree.Entry) bool) iter.Seq2[Parcel, error] {
	of := selection{below: fixed, named: fixed, wanted: wanted, prefix: strings.TrimPrefix(s.Prefix, "/")}
	if !s.FromTES || p.legacy {
		return p.scan(s, of)
	}
	dir, base := tree.Split(fixed)
	e, found, err := tree.Resolve(p.results, dir)
	if err != nil {
		return failed(err)
	}
	if found && e.Kind == tree.Directory {
		of.below = tree.Join(e.Path, base)
	}
	of.depth = strings.Count(s.Path, "/") - 1
	return p.scan(s, of)
}

// behind yields the matches of a pattern in the directory that a link leads to. It looks behind no further link,
// since directories that link to each other would take exponential time.
func (p *plan) behind(s request.Sending, of selection, link tree.Entry, named string) iter.Seq2[Parcel, error] {
	if link.Kind != tree.Link || strings.Count(named, "/") >= of.depth {
		return only()
	}
	e, found, err := tree.Resolve(p.results, link.Path)
	switch {
	case err != nil:
		return failed(err)
	case !found, e.Kind != tree.Directory, tree.Within(link.Path, e.Path):
		return only()
	}
	of.below, of.named, of.depth = e.Path, named, 0
	return p.scan(s, of)
}

// scan yields the parcels of a selection that is sent into a directory.
func (p *plan) scan(s request.Sending, of selection) iter.Seq2[Parcel, error] {
	return func(yield func(Parcel, error) bool) {
		var above *directory
		var empty *Parcel // the last directory, while nothing has been found in it
		for e, err := range p.results.Entries(of.below) {
			if err != nil {
				yield(Parcel{}, err)
				return
			}
			if !tree.Within(e.Path, of.below) {
				break
			}
			named := e
			named.Path = path.Join(of.named, e.Path[len(of.below):])
			if !of.wanted(named) || e.Path == of.below && p.isVolume(e.Path) { // whose mode is the executor's
				if !yieldAll(p.behind(s, of, e, named.Path), yield) {
					return
				}
				continue
			}
			if empty != nil && !tree.Within(e.Path, empty.Path) && !yield(*empty, nil) {
				return
			}
			for empty = nil; above != nil && !tree.Within(e.Path, above.Path); {
				above = above.above
			}
			parcel := Parcel{Entry: e, root: s.Location, above: above}
			if named.Path != e.Path {
				parcel.alias = named.Path
			}
			if parcel.Location, err = of.locate(s, named); err != nil {
				yield(Parcel{}, err)
				return
			}
			if e.Kind == tree.Directory {
				if above = (&directory{e, above}); !e.Partial {
					empty = &parcel
					continue
				}
				parcel.Kind, parcel.Reason = tree.Omitted, "its unchanged files weren't kept"
			}
			if !yieldAll(p.contentOf(s, parcel, of.links), yield) {
				return
			}
		}
		if empty != nil {
			yield(*empty, nil)
		}
	}
}

// yieldAll passes parcels on, and reports whether more may follow.
func yieldAll(parcels iter.Seq2[Parcel, error], yield func(Parcel, error) bool) bool {
	for parcel, err := range parcels {
		if !yield(parcel, err) || err != nil {
			return false
		}
	}
	return true
}

// contentOf yields a parcel, or what it leads to where it is a link that stands for its content. A
// link that leads out of the results, or in a circle, stays a link.
func (p *plan) contentOf(s request.Sending, parcel Parcel, followed []string) iter.Seq2[Parcel, error] {
	if !s.FromTES || parcel.Kind != tree.Link || slices.Contains(followed, parcel.Path) {
		return only(parcel)
	}
	e, found, err := tree.Resolve(p.results, parcel.Path)
	switch {
	case err != nil:
		return failed(err)
	case !found, e.Kind == tree.Directory && tree.Within(parcel.Path, e.Path):
		return only(parcel)
	case e.Kind == tree.Directory:
		s.Location = parcel.Location.Below("")
		return p.scan(s, whole(e.Path, cmp.Or(parcel.alias, parcel.Path), append(slices.Clip(followed), parcel.Path)...))
	}
	parcel.link, parcel.Entry = parcel.Path, e
	return only(parcel)
}

// locate returns where an entry is sent.
func (of selection) locate(s request.Sending, e tree.Entry) (ivoa.Location, error) {
	name, below := strings.CutPrefix(e.Path, of.prefix)
	switch name = strings.TrimLeft(name, "/"); {
	case e.Kind == tree.Directory && (name == "" || e.Path+"/" == of.prefix):
		return s.Location, nil
	case !below:
		return ivoa.Location{}, unsendable("%q isn't below the prefix %q of the results %q", "/"+e.Path, s.Prefix, s.Path)
	case name == "":
		return ivoa.Location{}, unsendable("%q has no name left once the prefix is removed", "/"+e.Path)
	}
	return s.Location.Below(name), nil
}

func (p *plan) isVolume(name string) bool {
	return slices.ContainsFunc(p.volumes, func(v string) bool { return path.Clean(v) == path.Clean("/"+name) })
}

var oneCharacter = regexp.MustCompile(`\[([A-Za-z0-9])]`)

// fixedPart is the path within which all matches of a pattern lie. Engines write an optional
// output as [n]ame, and a search of its whole directory for each would take quadratic time.
func fixedPart(wildcards string) string {
	const special = `*?[{\`
	if plain := oneCharacter.ReplaceAllString(wildcards, "$1"); !strings.ContainsAny(plain, special) {
		return plain
	}
	directory, _ := tree.Split(wildcards[:strings.IndexAny(wildcards, special)])
	return directory
}

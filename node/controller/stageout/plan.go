package stageout

import (
	"crypto/sha256"
	"fmt"
	"hash/maphash"
	"iter"
	"slices"
	"strings"

	"starling/node/broker/request"
	"starling/node/data/tree"
	"starling/node/problem"
)

// plan says which results of a session are sent where. It is read as a stream, anew for each
// round and always in the same order, so that a place in that order is all there is to remember.
type plan struct {
	results  *results
	sendings []request.Sending
	crates   []Parcel
	// volumes are the paths at which the session could write: such a directory may be empty.
	volumes []string
	// legacy is set for a delivery that an older release has begun, and counts places in its order:
	// by the bytes of the names, and without the directories that a pattern for files matches.
	legacy bool
	// failed is set where a program has failed, and so may not have written all of them.
	failed bool
	// absent are the outputs of a TES task that the last reading has not found. The others are sent all the same.
	absent []string
}

// maxParcels is how many entries are sent for one session. Each may be sent to several places.
const maxParcels = 2 * tree.MaxEntries

func unsendable(format string, args ...any) error {
	return problem.New(problem.CodeConflict, format, args...)
}

func only(all ...Parcel) iter.Seq2[Parcel, error] {
	return func(yield func(Parcel, error) bool) {
		for _, p := range all {
			if !yield(p, nil) {
				return
			}
		}
	}
}

func failed(err error) iter.Seq2[Parcel, error] {
	return func(yield func(Parcel, error) bool) { yield(Parcel{}, err) }
}

// parcels yields what is sent, without what would be sent twice. An error comes last.
func (p *plan) parcels() iter.Seq2[Parcel, error] {
	return func(yield func(Parcel, error) bool) {
		seed := maphash.MakeSeed()
		sent := map[[16]byte]uint64{} // hashes of paths by those of locations: there may be millions
		for parcel, err := range p.all() {
			sum, path := sha256.Sum256([]byte(parcel.Location.Unredacted())), maphash.String(seed, parcel.Path)
			if parcel.Kind == tree.Directory {
				path = 0 // two directories may well be merged
			}
			switch before, again := sent[[16]byte(sum[:])]; {
			case err != nil, parcel.Kind == tree.Omitted:
			case again && before == path:
				continue
			case again:
				err = p.collision(parcel)
			case len(sent) == maxParcels:
				err = unsendable("there are more than %d files to send, counting each once per destination: send them as an archive", maxParcels)
			default:
				sent[[16]byte(sum[:])] = path
			}
			if !yield(parcel, err) || err != nil {
				return
			}
		}
	}
}

// collision names the two results of which only one would be left.
func (p *plan) collision(second Parcel) error {
	for first, err := range p.all() {
		if err != nil {
			return err
		}
		if first.Location == second.Location {
			return unsendable("two results would be sent to %s: /%s and /%s", second.Location, first.Name(), second.Name())
		}
	}
	return unsendable("two results would be sent to %s", second.Location)
}

// all yields the parcels of each sending. The error names a result that wasn't written.
func (p *plan) all() iter.Seq2[Parcel, error] {
	return func(yield func(Parcel, error) bool) {
		p.absent = nil
		for _, s := range p.sendings {
			found := false
			for parcel, err := range p.ordered(s) {
				if err == nil && !parcel.root.IsZero() && p.results.incomplete != "" {
					err = unsendable("the files of %q can't be listed: %s", s.Path, p.results.incomplete)
				}
				if found = true; err == nil && parcel.stays(s.LeaveAbove) {
					continue
				}
				if !yield(parcel, err) || err != nil {
					return
				}
			}
			switch known := p.results.incomplete == ""; {
			case found, known && p.optional(s):
			case known && s.FromTES:
				p.absent = append(p.absent, s.Path)
			default:
				yield(Parcel{}, p.missing(s.Path))
				return
			}
		}
		only(p.crates...)(yield)
	}
}

// optional reports whether it is no error that nothing was written for a sending.
func (p *plan) optional(s request.Sending) bool {
	return p.failed || s.FromTES && s.Wildcard() >= 0 || p.isVolume(s.Path)
}

func (p *plan) ordered(s request.Sending) iter.Seq2[Parcel, error] {
	if !p.legacy {
		return p.matching(s)
	}
	var all []Parcel
	for parcel, err := range p.matching(s) {
		if err != nil {
			return failed(err)
		}
		all = append(all, parcel)
	}
	slices.SortFunc(all, func(a, b Parcel) int { return strings.Compare(a.Path, b.Path) })
	return only(all...)
}

// mostNamed is how many files or places a message names.
const mostNamed = 5

// missing says that a result wasn't written, and what was.
func (p *plan) missing(path string) error {
	if p.results.incomplete != "" {
		return unsendable("the result %q isn't in the list of results: %s", path, p.results.incomplete)
	}
	var names []string
	files := 0
	for e, err := range p.results.Entries("") {
		if err != nil {
			return err
		}
		if e.Kind == tree.Directory {
			continue
		}
		if files++; files <= mostNamed {
			names = append(names, "/"+e.Name())
		}
	}
	if files == 0 {
		return unsendable("the result %q was not written, nor any other file", path)
	}
	return unsendable("the result %q was not written; the job wrote: %s", path, listed(names, files))
}

// listed joins the first names of so many.
func listed(first []string, count int) string {
	if count > len(first) {
		return fmt.Sprintf("%s and %d more", strings.Join(first, ", "), count-len(first))
	}
	return strings.Join(first, ", ")
}

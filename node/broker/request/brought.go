package request

import (
	"cmp"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/rucio"
	"starling/node/store"
	"starling/scheduling"
	"starling/scheduling/bandwidth"
)

// Some data can't be fetched: they lie on tape, or in storage elements that tell no URLs. Then a
// service of the site brings them to one of its own elements, before the session begins.

// brought is how a piece of data comes so.
type brought struct {
	by   catalogue.Named
	span scheduling.Span // until it is there
	tape bool
}

// bring finds out whether a piece of data has to be brought.
func (r *reader) bring(d ivoa.DataResource) (b brought, is bool) {
	found := d.Place().Found
	if found == nil {
		return b, false
	}
	item := bandwidth.Item{Bytes: found.Bytes()}
	fetchable, here := true, true
	for _, f := range found.Parts() {
		disk, located, local := false, false, false
		for _, c := range f.Copies {
			source := cmp.Or(c.Element, URLHost(c.Location))
			item.Sources = AddOnce(item.Sources, source)
			disk = disk || !c.Tape
			located = located || !c.Tape && c.Location != ""
			local = local || !c.Tape && r.model.Local(source) != ""
		}
		fetchable, here, b.tape = fetchable && located, here && local, b.tape || !disk && len(f.Copies) > 0
	}
	if here || fetchable && len(found.Parts()) > 0 && !r.bringsAll(d) {
		return b, false
	}
	if b.by, is = r.catalogues.Bringer(d); !is {
		if b.tape {
			r.objectHere(ivoa.MessageNotSupported, "{data} is on tape, and no service of this site can recall it (catalogues[].bringTo)", "data", dataName(d))
		}
		return b, false
	}
	b.span = r.model.Bring(item, b.tape)
	return b, true
}

func (r *reader) bringsAll(d ivoa.DataResource) bool {
	by, is := r.catalogues.Bringer(d)
	return is && by.BringAll
}

func dataName(d ivoa.DataResource) string {
	return cmp.Or(d.Base().Name(), ivoa.ShortKind(d.Base().Kind))
}

// stageBrought says how a piece of data comes that is brought first: it is read in its element then.
// Where there nobody knows before.
func (r *reader) stageBrought(i int, d ivoa.DataResource, b brought) {
	f := &r.Transfer.Fetches[i]
	f.Local, f.Moved = false, max(f.Bytes, dataBytes(d))
	r.Transfer.Moved, r.Transfer.Bytes = r.Transfer.Moved+f.Moved, r.Transfer.Bytes+f.Moved-f.Bytes
	r.Bringing = max(r.Bringing, b.span)
	r.FromTape = r.FromTape || b.tape
	s := store.Staging{Source: b.by.BringTo, Local: true, Bytes: max(dataBytes(d), 0), BringTo: b.by.BringTo, By: b.by.Name}
	scheme := "https"
	for _, e := range r.directories.Elements {
		if e.Name == b.by.BringTo && e.URL != "" {
			scheme, _, _ = strings.Cut(e.URL, "://")
			directory := namespaceOf(d)
			if _, is := b.by.Catalogue.(*rucio.Client); is {
				directory = rucio.ScopeDirectory(directory)
			}
			s.Within = URLBelow(e.URL, directory)
		}
	}
	kind := d.Base().Kind
	r.DataKinds = AddOnce(r.DataKinds, stagingNeeds(kind, scheme+"://"))
	if files := filesOf(d); len(files) > 0 {
		s.Files = slices.Repeat([]int{-1}, len(files))
		r.DataKinds = AddOnce(r.DataKinds, despatch.KindTask)
	}
	if slices.ContainsFunc(d.Place().Found.Parts(), func(f ivoa.FoundFile) bool { _, others := checksumsOfFile(f); return len(others) > 0 }) {
		r.DataKinds = AddOnce(r.DataKinds, comparingNeeds(kind))
	}
	r.noteList(&s, d.Place().Found)
	r.Staging = append(r.Staging, s)
}

// namespaceOf is the part of the data lake that data belong to.
func namespaceOf(d ivoa.DataResource) string {
	switch d := d.(type) {
	case *ivoa.RucioDataResource:
		if d.Rucio != nil {
			return d.Rucio.Scope
		}
	case *ivoa.SkaoDataResource:
		if d.Skao != nil {
			return d.Skao.Namespace
		}
	}
	return ""
}

// Arrived notes in a request where a piece of data is now that was brought, and returns how it is
// staged from there; false: it can't be read there yet.
func Arrived(d ivoa.DataResource, s store.Staging, found ivoa.Found) (store.Staging, bool) {
	choices := make([]int, len(found.Parts()))
	for i, f := range found.Parts() {
		at := func(there bool) int {
			return slices.IndexFunc(f.Copies, func(c ivoa.FoundCopy) bool {
				return !c.Tape && c.Location != "" && (c.Element == s.BringTo) == there
			})
		}
		if choices[i] = at(true); choices[i] < 0 {
			choices[i] = at(false)
		}
		if choices[i] < 0 {
			return s, false
		}
	}
	d.Place().Found = &found
	if checkFound(d) != nil {
		return s, false
	}
	// The files may be in another order now, or in other groups. The same number of them is read in place.
	var parts []local
	for part, f := range found.Parts() {
		bytes, _ := f.Bytes()
		parts = append(parts, local{part: part, files: int(max(f.Count, 1)), bytes: bytes})
	}
	parts, _ = largestFirst(parts, s.Mounts)
	noteInPlace(&s, parts)
	s.Files, s.Location = nil, found.List
	if len(filesOf(d)) > 0 {
		s.Files = choices
		return s, true
	}
	s.Location = found.Files[0].Copies[choices[0]].At()
	return s, true
}

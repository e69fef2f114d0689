package request

import (
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/config"
	files "starling/node/data/transfer"
	"starling/node/store"
	"starling/scheduling/bandwidth"
)

// Where the data of a request are to be had, in the words of package transfer.

// copied is one place where a piece of data is to be had: its storage element, or
// the host of its URL, and that URL, zero where nobody but who knows the data lake can
// tell.
type copied struct {
	source   string
	location ivoa.Location
	host     bool // source is a host
	place    int  // among the copies of its file that a catalogue has found
}

// Items are data as they are known at every site.
func Items(data ...ivoa.DataResource) []bandwidth.Item { return itemsOf(data) }

// itemsOf is what a request reads.
func itemsOf(data []ivoa.DataResource) []bandwidth.Item {
	var items []bandwidth.Item
	for i, d := range data {
		item := itemOf(i, d, copiesOf(d, nil))
		parts, _ := partsOf(filesOf(d), nil)
		item.Parts = together(parts)
		items = append(items, item)
	}
	return items
}

// fetchable are the copies that count at this site: those of which there is a URL,
// if any, since that is what most executors need.
func fetchable(copies []copied) []copied {
	located := slices.DeleteFunc(slices.Clone(copies), func(c copied) bool { return c.location.IsZero() })
	if len(located) > 0 {
		return located
	}
	return copies
}

func itemOf(i int, d ivoa.DataResource, copies []copied) bandwidth.Item {
	item := bandwidth.Item{Name: d.Base().Name(), Bytes: max(dataBytes(d), 0)}
	if item.Name == "" {
		item.Name = "data " + strconv.Itoa(i+1)
	}
	item.Sources = sourcesOf(copies)
	return item
}

func sourcesOf(copies []copied) (sources []string) {
	for _, c := range copies {
		sources = append(sources, c.source)
	}
	return sources
}

// copiesOf finds the places where a piece of data is to be had, in the order in which
// the request has them. The site's own elements know URLs of replicas that have none.
func copiesOf(d ivoa.DataResource, elements []config.StorageElement) []copied {
	if found := d.Place().Found; found != nil && len(found.Files) == 1 && len(found.Files[0].Copies) > 0 {
		return copiesOfFile(found.Files[0])
	}
	switch d := d.(type) {
	case *ivoa.SimpleDataResource:
		return atHost(d.Location.Address().Unredacted(), d.Location.Address())
	case *ivoa.S3DataResource:
		return atHost(d.Endpoint, ivoa.Location{})
	case *ivoa.RucioDataResource: // it says where its replicas are, which this node doesn't ask
		if d.Rucio != nil {
			return atHost(d.Rucio.Endpoint, ivoa.Location{})
		}
	case *ivoa.IvoaDataResource:
		return atHost(AccessURL(d.Ivoa), ivoa.Location{})
	case *ivoa.SkaoDataResource:
		if d.Skao != nil && len(d.Skao.Replicas) > 0 {
			return replicasOf(d.Skao, elements)
		}
		return atHost(AccessURL(d.Ivoa), ivoa.Location{})
	}
	return nil
}

// atHost is a copy at the host of a URL, or at a bare host.
func atHost(at string, location ivoa.Location) []copied {
	host := URLHost(at)
	if host == "" {
		return nil
	}
	return []copied{{source: host, location: location, host: true}}
}

// replicasOf finds the replicas of an object of the data lake.
func replicasOf(s *ivoa.Skao, elements []config.StorageElement) []copied {
	var file ivoa.FoundFile
	for _, r := range s.Replicas {
		c := ivoa.FoundCopy{Element: r.RSEName, Location: r.DataURL}
		if u, err := url.Parse(r.DataURL); err != nil || u.Scheme == "" || u.Host == "" {
			c.Location = locate(s, c.Element, elements)
		}
		file.Copies = append(file.Copies, c)
	}
	all := copiesOfFile(file)
	for i := range all {
		all[i].place = 0 // no catalogue has found them
	}
	return all
}

// locate is the URL of an object in one of the site's own elements; "" where it has
// none.
func locate(s *ivoa.Skao, element string, elements []config.StorageElement) string {
	for _, e := range elements {
		if e.Name != element || e.URL == "" || s.ObjectName == "" {
			continue
		}
		return URLBelow(e.URL, s.Namespace, s.ObjectName)
	}
	return ""
}

// How the data of a session come to this site: from where, and how long that takes
// (package transfer). What is chosen for an offer stays with its session, and is what
// its executor is told.

// fetch finds out from where the data of a request would come.
func (r *reader) fetch() {
	data := slices.Concat(r.Request.Data, r.beside)
	live := append(unstaged(r), make([]bool, len(r.beside))...)
	first := map[int]brought{} // what has to be brought first
	for i, d := range data {
		if b, is := r.bring(d); is {
			first[i] = b
		}
	}
	if r.executors != nil {
		r.takers = r.executors(r.Parsed)
	}
	inPlace := r.chooseInPlace(first)
	here, copies := make([]bandwidth.Item, len(data)), make([][][]copied, len(data))
	for i, d := range data {
		if here[i], copies[i] = r.itemHere(i, d, first[i], inPlace[i]); live[i] {
			here[i].Bytes = 1 // nothing has to come; 0 would be unknown
		}
	}
	r.keepChain(here)
	r.Items, r.Transfer = itemsOf(read(data, r.written)), r.model.Estimate(here)
	r.Demand.Preparing, r.Bytes = r.Transfer.Span, max(r.Bytes-r.InPlace.Bytes, 0)
	for i, d := range data {
		switch b, isBrought := first[i]; {
		case live[i]:
			r.Staging = append(r.Staging, notStaged(r, i))
			continue
		case isBrought:
			r.stageBrought(i, d, b)
		case len(filesOf(d)) > 0:
			r.stageDataset(d, r.Transfer.Fetches[i], copies[i])
		default:
			r.stageSingle(d, r.Transfer.Fetches[i], copies[i][0])
		}
		r.requireMount(i, d, inPlace[i])
		noteInPlace(&r.Staging[i], inPlace[i])
		r.checkLimits(i, d, inPlace[i])
	}
	r.fitStorage(inPlace)
	sentHere(r)
}

// itemHere is a piece of data with the copies that count at this site, of each of its parts.
func (r *reader) itemHere(i int, d ivoa.DataResource, b brought, inPlace []local) (item bandwidth.Item, copies [][]copied) {
	found := r.andCached(fetchable(copiesOf(d, r.directories.Elements)), wholeOf(d))
	if b.by.Name != "" {
		found = []copied{{source: b.by.BringTo}}
	}
	item, copies = itemOf(i, d, found), [][]copied{found}
	if several := filesOf(d); len(several) > 0 && b.by.Name == "" {
		item.Parts, copies = partsOf(several, r.andCached)
	}
	for _, l := range inPlace {
		part := &item
		if len(item.Parts) > 0 {
			part = &item.Parts[l.part]
		}
		part.Bytes, part.Sources = max(part.Bytes-l.bytes, 1), []string{l.copy.source}
		copies[min(l.part, len(copies)-1)] = []copied{l.copy}
	}
	return item, copies
}

// stageDataset says how data come that have several files.
func (r *reader) stageDataset(d ivoa.DataResource, f bandwidth.Fetch, copies [][]copied) {
	s, kind := store.Staging{Source: f.Source, Bytes: max(dataBytes(d), 0), Local: f.Local}, d.Base().Kind
	r.stageFiles(&s, kind, copies, f.Parts)
	if slices.ContainsFunc(filesOf(d), hasOtherChecksums) {
		r.DataKinds = AddOnce(r.DataKinds, comparingNeeds(kind))
	}
	r.noteList(&s, d.Place().Found)
	r.Staging = append(r.Staging, s)
}

// stageSingle says how data come that are one file, or a directory of a store.
func (r *reader) stageSingle(d ivoa.DataResource, f bandwidth.Fetch, copies []copied) {
	s, kind := store.Staging{Source: f.Source, Bytes: max(dataBytes(d), 0), Local: f.Local}, d.Base().Kind
	_, isSimple := d.(*ivoa.SimpleDataResource)
	if f.Choice >= 0 {
		s.Host = copies[f.Choice].host && !f.Local
	}
	if !isSimple && f.Choice >= 0 {
		s.Location = copies[f.Choice].location
	}
	// A request may call any URL a replica of the site's own element. What comes
	// from elsewhere teaches nothing about that.
	if host := URLHost(s.Location.Unredacted()); f.Local && f.Source != bandwidth.Cache && !s.Location.IsZero() && r.model.Local(host) != f.Source {
		s.Source, s.Host = host, true
	}
	if sent := heldLocation(d); !sent.IsZero() {
		r.Staging = append(r.Staging, store.Staging{Source: s.Source, Host: s.Host, Bytes: s.Bytes, Location: sent})
	} else {
		r.Staging = append(r.Staging, s)
	}
	r.DataKinds = AddOnce(r.DataKinds, stagingNeeds(kind, s.Location.Unredacted()))
	if isLayer(d) {
		r.DataKinds = AddOnce(r.DataKinds, despatch.KindChanges)
	}
	if nameOfItsOwn(ivoa.LocationOf(d)) != "" {
		r.DataKinds = AddOnce(r.DataKinds, despatch.KindTask)
	}
	if _, others := checksumsOf(d); len(others) > 0 {
		r.DataKinds = AddOnce(r.DataKinds, comparingNeeds(kind))
	}
	if !slices.ContainsFunc(copiesOf(d, nil), func(c copied) bool { return !c.location.IsZero() }) {
		r.unlocated = AddOnce(r.unlocated, kind)
	}
}

// nameOfItsOwn is the name that an executor must be told for a file, or "" if the end of the URL will do. Executors
// sanitise a name that they take from a URL, but a user's own files must keep theirs.
func nameOfItsOwn(location ivoa.Location) string {
	u, err := url.Parse(location.Address().Unredacted())
	if err != nil {
		return location.Name()
	}
	name, last := location.Name(), path.Base(u.Path)
	if name == "" && location.Site() != "" && !strings.HasSuffix(u.Path, "/") && ivoa.IsFileName(last) && utf8.ValidString(last) {
		name = last
	}
	if name == last && files.Sanitise(name) == name {
		return ""
	}
	return name
}

// LocatedAt comes between a kind of data and the scheme of the URL at which they are:
// who fetches simple data can fetch them as well.
const LocatedAt = "#"

// stagingNeeds is what an executor must take to stage data of a kind.
func stagingNeeds(kind, location string) string {
	if scheme, _, found := strings.Cut(location, "://"); found {
		return kind + LocatedAt + strings.ToLower(scheme)
	}
	return kind
}

// comparingNeeds is what an executor must take to compare the checksums of data of a kind.
// Who fetches a kind of the data lake's by itself does that too, and always did.
func comparingNeeds(kind string) string {
	if kind == ivoa.KindSimpleData {
		return despatch.KindChecksums
	}
	return despatch.KindChecksums + LocatedAt + kind
}

// PlainKinds are the kinds of data that have to be staged, of which a node says
// whether it takes them. That this one has a URL of its own for some is nothing to
// others.
func (q *Parsed) PlainKinds() []string {
	kinds := slices.DeleteFunc(q.withoutImages(), func(kind string) bool {
		_, _, isAttribute := store.NeededAttribute(kind)
		return isAttribute || kind == despatch.KindLogin || strings.Contains(kind, LocatedAt)
	})
	for _, kind := range q.unlocated {
		kinds = AddOnce(kinds, kind)
	}
	return kinds
}

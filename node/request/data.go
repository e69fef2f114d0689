package request

import (
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/config"
	"starling/node/store"
	"starling/scheduling/transfer"
)

// Where the data of a request are to be had, in the words of package transfer.

// copied is one place where a piece of data is to be had: its storage element, or
// the host of its URL, and that URL, "" where nobody but who knows the data lake can
// tell.
type copied struct {
	source, location string
	host             bool // source is a host
	place            int  // among the copies of its file that a catalogue has found
}

// Items are data as they are known at every site.
func Items(data ...ivoa.DataResource) []transfer.Item { return itemsOf(data) }

// itemsOf is what a request reads.
func itemsOf(data []ivoa.DataResource) []transfer.Item {
	var items []transfer.Item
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
	located := slices.DeleteFunc(slices.Clone(copies), func(c copied) bool { return c.location == "" })
	if len(located) > 0 {
		return located
	}
	return copies
}

func itemOf(i int, d ivoa.DataResource, copies []copied) transfer.Item {
	item := transfer.Item{Name: d.Base().Name(), Bytes: max(dataBytes(d), 0)}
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
		content, _ := ivoa.ParseContent(d.Location)
		return atHost(content.Location, content.Location)
	case *ivoa.S3DataResource:
		return atHost(d.Endpoint, "")
	case *ivoa.RucioDataResource: // it says where its replicas are, which this node doesn't ask
		if d.Rucio != nil {
			return atHost(d.Rucio.Endpoint, "")
		}
	case *ivoa.IvoaDataResource:
		return atHost(AccessURL(d.Ivoa), "")
	case *ivoa.SkaoDataResource:
		if d.Skao != nil && len(d.Skao.Replicas) > 0 {
			return replicasOf(d.Skao, elements)
		}
		return atHost(AccessURL(d.Ivoa), "")
	}
	return nil
}

// atHost is a copy at the host of a URL, or at a bare host.
func atHost(at, location string) []copied {
	host := URLHost(at)
	if host == "" {
		return nil
	}
	return []copied{{source: host, location: location, host: true}}
}

// replicasOf finds the replicas of an object of the data lake.
func replicasOf(s *ivoa.Skao, elements []config.StorageElement) []copied {
	var all []copied
	for _, r := range s.Replicas {
		c := copied{source: r.RSEName, location: r.DataURL}
		if u, err := url.Parse(r.DataURL); err != nil || u.Scheme == "" || u.Host == "" {
			c.location = locate(s, c.source, elements)
		}
		if c.source == "" {
			c.source, c.host = URLHost(c.location), true
		}
		if c.source != "" {
			all = append(all, c)
		}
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
	var here []transfer.Item // with the copies that count at this site
	var copies [][]copied
	files := map[int][][]copied{} // of each file, where data have several
	first := map[int]brought{}    // what has to be brought first
	live := append(unstaged(r), make([]bool, len(r.beside))...)
	for i, d := range data {
		found := r.andCached(fetchable(copiesOf(d, r.elements)), wholeOf(d))
		if b, is := r.bring(d); is {
			first[i], found = b, []copied{{source: b.by.BringTo}}
		}
		item := itemOf(i, d, found)
		if live[i] {
			item.Bytes = 1 // nothing has to come; 0 would be unknown
		}
		if several := filesOf(d); len(several) > 0 && first[i].by.Name == "" {
			item.Parts, files[i] = partsOf(several, r.andCached)
		}
		copies, here = append(copies, found), append(here, item)
	}
	r.Items, r.Transfer = itemsOf(read(data, r.written)), r.model.Estimate(here)
	r.Demand.Preparing = r.Transfer.Span
	for i, f := range r.Transfer.Fetches {
		if live[i] {
			r.Staging = append(r.Staging, notStaged(r, i))
			continue
		}
		if b, is := first[i]; is {
			r.stageBrought(i, data[i], b)
			continue
		}
		s := store.Staging{Source: f.Source, Bytes: here[i].Bytes, Local: f.Local}
		if len(f.Parts) > 0 {
			r.stageFiles(&s, data[i].Base().Kind, files[i], f.Parts)
			if slices.ContainsFunc(filesOf(data[i]), hasOtherChecksums) {
				r.DataKinds = AddOnce(r.DataKinds, comparingNeeds(data[i].Base().Kind))
			}
			r.Staging = append(r.Staging, s)
			continue
		}
		if f.Choice >= 0 {
			s.Host = copies[i][f.Choice].host && !f.Local
		}
		if _, simple := data[i].(*ivoa.SimpleDataResource); !simple && f.Choice >= 0 {
			s.Location = copies[i][f.Choice].location
		}
		// A request may call any URL a replica of the site's own element. What comes
		// from elsewhere teaches nothing about that.
		if host := URLHost(s.Location); f.Local && f.Source != transfer.Cache && s.Location != "" && r.model.Local(host) != f.Source {
			s.Source, s.Host = host, true
		}
		if sent := heldLocation(data[i]); sent != "" {
			r.Staging = append(r.Staging, store.Staging{Source: s.Source, Host: s.Host, Bytes: s.Bytes, Location: sent})
		} else {
			r.Staging = append(r.Staging, s)
		}
		kind := data[i].Base().Kind
		r.DataKinds = AddOnce(r.DataKinds, stagingNeeds(kind, s.Location))
		if simple, ok := data[i].(*ivoa.SimpleDataResource); ok {
			if content, _ := ivoa.ParseContent(simple.Location); nameOfItsOwn(content) != "" {
				r.DataKinds = AddOnce(r.DataKinds, despatch.KindTask)
			}
		}
		if _, others := checksumsOf(data[i]); len(others) > 0 {
			r.DataKinds = AddOnce(r.DataKinds, comparingNeeds(kind))
		}
		if !slices.ContainsFunc(copiesOf(data[i], nil), func(c copied) bool { return c.location != "" }) {
			r.unlocated = AddOnce(r.unlocated, kind)
		}
	}
	sentHere(r)
}

// nameOfItsOwn is what data are called in a session; "" where executors call them so by
// themselves, as their URL ends. They hide no file unless they are told to.
func nameOfItsOwn(c ivoa.Content) string {
	if u, err := url.Parse(c.Location); err == nil && path.Base(u.Path) == c.Name && !strings.HasPrefix(c.Name, ".") {
		return ""
	}
	return c.Name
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
		return isAttribute || strings.Contains(kind, LocatedAt)
	})
	for _, kind := range q.unlocated {
		kinds = AddOnce(kinds, kind)
	}
	return kinds
}

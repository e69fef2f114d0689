package request

import (
	"reflect"
	"slices"
	"strconv"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/broker/documents"
)

// Whether data fit: into the session's storage, and within the limits of its executors.

// blockBytes is how much of a disk a file may take beyond its size.
const blockBytes = 4 << 10

// fitStorage sizes the storage that holds nothing but inputs by what is copied there: its user may
// know neither how large a dataset is, nor that this site reads it in place.
func (r *reader) fitStorage(inPlace map[int][]local) {
	for i := range r.Storages {
		w := &r.Storages[i]
		held := r.heldBy(w, inPlace)
		if w.Existing != nil {
			continue
		}
		if v := r.volumeAt(documents.PlaceRef(w.Place)); held.data == 0 || held.written || v != nil && v.Mode.Writable() {
			if r.isStep() && held.copied >= minAddedInputs {
				r.resize(w, w.Least+wholeGiB(held.copied), w.most+wholeGiB(held.copied))
			}
			if held.inherited >= minAddedInputs {
				r.resize(w, w.Least+wholeGiB(held.inherited), w.most+wholeGiB(held.inherited))
			}
			if held.found > w.most*Gib {
				r.object(ivoa.MessageResourceLimit, "{path} has {size} GiB, but its data need {amount}: request more storage, or mount the data READONLY",
					"path", w.Path, "size", strconv.FormatInt(w.most, 10), "amount", text.Bytes(float64(held.found)))
			}
			if (w.hasDefaultSize(v) || r.isStep() && w.hasEnginesDefault()) && !w.Kept {
				r.leaveUnasked(w, held)
			}
			continue
		}
		if held.changeable { // as much again may be written
			held.copied *= 2
		}
		least := max(w.Least-wholeGiB(held.inPlace), wholeGiB(held.copied))
		if held.copied == 0 && held.mounted == held.data {
			least = 0
		}
		if !held.uploadsOnly {
			r.InputStorage += least
		}
		r.resize(w, least, max(least, w.most+min(least-w.Least, 0)))
		if least <= defaultSize {
			r.leaveUnasked(w, held)
		} else {
			r.Room.Inputs += least
		}
	}
}

// hasDefaultSize reports whether nobody has chosen the size of a storage, given its volume or nil. Clients of all releases
// write exactly 1 GiB for the default of the working directory.
func (w *wanted) hasDefaultSize(v *ivoa.SimpleVolumeMount) bool {
	return w.size == nil || v != nil && v.Path == workdir && reflect.DeepEqual(w.size, ivoa.Exactly(defaultSize))
}

func (r *reader) isStep() bool { return r.Request.PartOf != "" && r.Request.Part == "" }

// enginesDefault is the storage in GiB that CWL gives a tool that names none. Snakemake's is less.
const enginesDefault = 2

// hasEnginesDefault reports whether a step's storage is no more than its engine would book unasked.
func (w *wanted) hasEnginesDefault() bool { return w.size.Max != nil && *w.size.Max <= enginesDefault }

// leaveUnasked has no room set aside for a storage whose size nobody has chosen, except for what is copied there.
func (r *reader) leaveUnasked(w *wanted, held holding) {
	r.Room.Unasked += w.Least
	r.Room.Staged += held.copied
}

// minAddedInputs is the size in bytes from which a workflow's step gets room for its inputs besides what it
// has booked. Engines book what a tool needs on a machine that has the inputs already.
const minAddedInputs = Gib / 8

func (r *reader) resize(w *wanted, least, most int64) {
	r.Demand.Min.Storage += least - w.Least
	r.Demand.Max.Storage += most - w.most
	w.Least, w.most = least, most
}

// holding is what the data in a storage come to.
type holding struct {
	data, mounted          int   // how many there are, and of how many nothing is copied
	inPlace, copied, found int64 // bytes; found are those that catalogues have measured
	inherited              int64 // bytes of layers
	written, uploadsOnly   bool
	changeable             bool // some are writable copies
}

func (r *reader) heldBy(w *wanted, inPlace map[int][]local) holding {
	h := holding{uploadsOnly: true}
	for i, d := range r.Request.Data {
		if d.Place().Storage != documents.PlaceRef(w.Place) {
			continue
		}
		h.data++
		if v := r.volumeOf(i); r.Staging[i].Live || v != nil && v.Mode.Writable() {
			h.written = true
		} else if v != nil && v.Mode.Copied() {
			h.changeable = true
			r.Room.Copies += max(min(dataBytes(d), MaxAmount*1024), 0)
		}
		if heldLocation(d).IsZero() {
			h.uploadsOnly = false
		}
		bytes, files := max(min(dataBytes(d), MaxAmount*1024), 0), max(d.Place().Found.Count(), 1)
		for _, l := range inPlace[i] {
			bytes, files, h.inPlace = bytes-l.bytes, files-l.files, h.inPlace+l.bytes
		}
		if isLayer(d) {
			h.inherited += bytes
		}
		if files <= 0 { // results may take several mounts
			h.mounted++
		}
		h.copied += max(bytes, 0) + int64(max(files-1, 0))*blockBytes
		for _, f := range d.Place().Found.Parts() {
			h.found += f.Size
		}
	}
	return h
}

func wholeGiB(bytes int64) int64 { return (bytes + Gib - 1) / Gib }

// checkLimits objects to a file that no executor of the request would fetch to its end.
func (r *reader) checkLimits(i int, d ivoa.DataResource, inPlace []local) {
	if len(r.takers) == 0 || heldLocation(d).IsDirectory() { // a directory has no limit but its storage
		return
	}
	parts, largest := filesOf(d), int64(0)
	if len(parts) == 0 {
		parts = []ivoa.FoundFile{{Size: dataBytes(d)}}
	}
	for part, f := range parts {
		if f.Count > 0 {
			f.Size = f.Largest
		}
		if f.Size > largest && !slices.ContainsFunc(inPlace, func(l local) bool { return l.part == part }) {
			largest = f.Size
		}
	}
	fetch := r.Transfer.Fetches[i]
	takes := time.Duration(float64(fetch.Span.Duration()) * float64(largest) / float64(max(fetch.Bytes, largest, 1)))
	fits := func(e despatch.Registration) bool { return e.MaxFileBytes <= 0 || largest <= e.MaxFileBytes }
	waits := func(e despatch.Registration) bool {
		return e.MaxFileSeconds <= 0 || takes.Seconds() <= float64(e.MaxFileSeconds)
	}
	switch first := r.takers[0]; {
	case !slices.ContainsFunc(r.takers, fits):
		r.objectHere(ivoa.MessageResourceLimit, "{data} has a file of {size}, but this site doesn't fetch files larger than {limit} (executor.staging.maxBytes)",
			"data", dataName(d), "size", text.Bytes(float64(largest)), "limit", text.Bytes(float64(first.MaxFileBytes)))
	case !slices.ContainsFunc(r.takers, waits):
		r.objectHere(ivoa.MessageResourceLimit, "{data} has a file that takes about {time} to fetch, but this site gives up after {limit} (executor.staging.timeout)",
			"data", dataName(d), "time", text.Duration(takes.Round(time.Second)), "limit", text.Duration(time.Duration(first.MaxFileSeconds)*time.Second))
	}
}

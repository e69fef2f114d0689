package request

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// Storage is ephemeral, and ends with its session but for what its executor
// keeps as output; or its schedule asks that it be available beyond the
// session's end, and then it is kept until then, and its data with it.

// wanted is a storage resource that a request asks for.
type wanted struct {
	Place       int    // in the walk
	Path        string // in the request, for messages
	name        string
	Least, most int64       // GiB
	size        *ivoa.Range // as the request has it
	// lifetime is how long it is to be available, from when the session is;
	// until is an instant instead. Zero: as long as the session.
	lifetime time.Duration
	until    time.Time
	Kept     bool        // it is to outlive the session
	Existing *store.Kept // that is to be used again; nil: it is new
}

// beyond is how long it is to be kept after a session that ends at an instant
// and was available for a while; 0: not.
func (w wanted) beyond(session time.Duration, end time.Time) time.Duration {
	if !w.until.IsZero() {
		return max(0, w.until.Sub(end))
	}
	return max(0, w.lifetime-session)
}

// lifetimes reads how long storage is to be available: schedule.available of
// each. Its duration counts from when the session is available, or from its own
// start where it has one.
func (r *reader) lifetimes() error {
	for i := range r.Storages {
		w := &r.Storages[i]
		if w.Existing != nil {
			r.keep(w)
			r.beginBefore(w.Existing.Until.Time(), w)
		}
		schedule := r.components[w.Place].(documents.Living).Life().Schedule
		if schedule == nil || schedule.Available == nil {
			continue
		}
		path := w.Path + "/schedule/available"
		if err := w.read(*schedule.Available, path); err != nil {
			return err
		}
		if w.lifetime < 0 {
			r.object(ivoa.MessageInvalidValue, "{path} is {value}: it must be more than 0", "path", path+"/duration", "value", schedule.Available.Duration)
			continue
		}
		session := r.Demand.Duration.Duration()
		beyond := w.beyond(session, r.now.Add(session))
		if beyond > r.offers.MaxStorageLifetime {
			r.objectHere(ivoa.MessageResourceLimit, "{path} extends {value} beyond the job's end: this site keeps storage for {limit} at most", "path", path,
				"value", ivoa.FormatDuration(beyond), "limit", ivoa.FormatDuration(r.offers.MaxStorageLifetime))
		}
		if beyond > 0 && !w.Kept {
			r.keep(w)
		}
	}
	return nil
}

// beginBefore bounds when the session may begin.
func (r *reader) beginBefore(end time.Time, w *wanted) {
	latest := scheduling.InstantOf(end)
	if r.Demand.Start == (scheduling.StartInterval{}) {
		r.Demand.Start = scheduling.StartInterval{Earliest: scheduling.InstantOf(r.now), Latest: latest}
	}
	r.Demand.Start.Latest = min(r.Demand.Start.Latest, latest)
	if r.Demand.Start.Latest < r.Demand.Start.Earliest {
		r.object(ivoa.MessageResourceLimit, "{path}: storage {uuid} will be released at {end}, before the job would begin", "path", w.Path,
			"uuid", w.Existing.ID.String(), "end", ivoa.FormatInstant(end))
	}
}

// read reads a schedule's step. What is no duration or interval at all is a
// Problem.
func (w *wanted) read(step ivoa.StartDuration, path string) (err error) {
	if step.Duration != "" {
		if w.lifetime, err = ivoa.ParseDuration(step.Duration); err != nil {
			return &problem.Problem{Code: problem.CodeInvalid, Field: path + "/duration", Detail: err.Error()}
		}
	}
	if step.Start == "" {
		return nil
	}
	interval, err := ivoa.ParseInterval(step.Start)
	if err != nil {
		return &problem.Problem{Code: problem.CodeInvalid, Field: path + "/start", Detail: err.Error()}
	}
	w.until = interval.End
	if step.Duration != "" {
		w.until = interval.Start.Add(w.lifetime)
	}
	return nil
}

// keep asks for an executor that keeps storage, and looks whether this can be
// kept: one volume mounts it, and it holds no other.
func (r *reader) keep(w *wanted) {
	w.Kept = true
	r.DataKinds = AddOnce(r.DataKinds, despatch.KindKeptStorage)
	var mounted []string
	for _, v := range r.Request.Compute.Mounted().Volumes {
		if v, ok := v.(*ivoa.SimpleVolumeMount); ok && v.Resource == documents.PlaceRef(w.Place) {
			mounted = append(mounted, strings.TrimRight(v.Path, "/"))
		}
	}
	if len(mounted) != 1 {
		r.object(ivoa.MessageInvalidValue, "{path} outlives the job, so exactly one volume must mount it; {count} volumes do",
			"path", w.Path, "count", strconv.Itoa(len(mounted)))
		return
	}
	for i, v := range r.Request.Compute.Mounted().Volumes {
		v, ok := v.(*ivoa.SimpleVolumeMount)
		if ok && v.Resource != documents.PlaceRef(w.Place) && (strings.HasPrefix(v.Path, mounted[0]+"/") || strings.HasPrefix(mounted[0], strings.TrimRight(v.Path, "/")+"/")) {
			r.object(ivoa.MessageInvalidValue, "{path} overlaps {other}, which holds storage that outlives the job: mount it elsewhere",
				"path", fmt.Sprintf("/compute/volumes/%d/path", i), "other", mounted[0])
		}
	}
}

// StoragesOf is what an offer says of each storage resource that was asked for:
// its definite size, and how long it is kept. The ids are the components'.
func StoragesOf(q *Parsed, s *store.Session) []store.Storage {
	if len(q.Storages) == 0 {
		return nil
	}
	end := s.Plan.RunStart().Add(s.Plan.Duration).Time()
	least, most := make([]int64, len(q.Storages)), make([]int64, len(q.Storages))
	for i, w := range q.Storages {
		least[i], most[i] = w.Least, w.most
	}
	sizes := sizesOf(s.Plan.PerMachine().Storage, least, most)
	all := make([]store.Storage, len(q.Storages))
	for i, w := range q.Storages {
		all[i] = store.Storage{ID: s.Components[w.Place], Name: w.name, Size: sizes[i]}
		if w.Existing != nil {
			all[i].Existing, all[i].KeepUntil = true, w.Existing.Until
		}
		switch beyond := w.beyond(s.Plan.Duration.Duration(), end); {
		case beyond == 0:
		case w.until.IsZero():
			all[i].Keep = scheduling.SpanOf(beyond)
		default:
			all[i].KeepUntil = max(all[i].KeepUntil, scheduling.InstantOf(w.until))
		}
	}
	return all
}

// sizesOf gives each storage resource a definite size: the least that was asked
// for, and to the first ones what was booked beyond that, up to the most.
func sizesOf(booked int64, least, most []int64) []int64 {
	sizes := make([]int64, len(least))
	for i := range least {
		booked -= least[i]
	}
	for i := range least {
		extra := max(0, min(booked, most[i]-least[i]))
		booked -= extra
		sizes[i] = least[i] + extra
	}
	return sizes
}

// DespatchedStorage is a session's storage as its executor hears of it.
func DespatchedStorage(s *store.Session) []despatch.Storage {
	var all []despatch.Storage
	for _, st := range s.Storage {
		told := despatch.Storage{
			ID: st.ID.String(), Name: st.Name, Size: st.Size, Existing: st.Existing, KeepSeconds: int64((st.Keep + scheduling.Second - 1) / scheduling.Second),
		}
		if st.KeepUntil > 0 {
			told.KeepUntil = st.KeepUntil.Time()
		}
		all = append(all, told)
	}
	return all
}

// reuse reads a storage resource whose UUID is that of storage that is kept: it
// has the size that it has, and the session must begin while it is there.
func (r *reader) reuse(w *wanted, size *ivoa.Range) {
	id, err := identity.ParseUUID(r.components[w.Place].Base().UUID())
	if err != nil {
		return
	}
	at := slices.IndexFunc(r.kept, func(k *store.Kept) bool { return k.ID == id })
	if at < 0 {
		if r.ours != (identity.Tag{}) && id.Owner() == r.ours {
			r.object(ivoa.MessageResourceNotFound, "{path}: storage {uuid} is unknown, has been released, or isn't yours; leave its uuid out to get new storage",
				"path", w.Path, "uuid", id.String())
		}
		return
	}
	k := r.kept[at]
	if size != nil && w.Least > k.Size {
		r.object(ivoa.MessageResourceLimit, "{path}: storage {uuid} has {size} GiB, but {want} GiB were asked for",
			"path", w.Path, "uuid", id.String(), "size", strconv.FormatInt(k.Size, 10), "want", strconv.FormatInt(w.Least, 10))
	}
	w.Least, w.most, w.Existing = k.Size, k.Size, k
	if r.Executor != (identity.UUID{}) && r.Executor != k.Executor {
		r.object(ivoa.MessageNotSupported, "{path}: storage {uuid} and the other storage of this request are at different executors", "path", w.Path, "uuid", id.String())
	}
	r.Executor = k.Executor
}

// StorageIDs returns the UUIDs by which a request may refer to kept storage: those of its storage resources, and those
// that volumes mount. A volume that names a component of the request means that component, even if the name is a UUID.
func StorageIDs(req *ivoa.ExecutionRequest) (ids []identity.UUID) {
	add := func(ref string) {
		if id, err := identity.ParseUUID(ref); err == nil {
			ids = append(ids, id)
		}
	}
	for _, s := range req.Storage {
		add(s.Base().UUID())
	}
	if req.Compute == nil {
		return ids
	}
	components := map[string]bool{}
	for _, c := range documents.Walk(&req.Components) {
		components[c.Base().Name()], components[c.Base().UUID()] = true, true
	}
	for _, v := range req.Compute.Mounted().Volumes {
		if v, ok := v.(*ivoa.SimpleVolumeMount); ok && !components[v.Resource] {
			add(v.Resource)
		}
	}
	return ids
}

package request

import (
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/store"
)

// Live are the directories of stores that a request mounts READWRITE, by how its volumes refer
// to them. Each is mounted itself, and is no copy: the session runs at its node, beside others
// that have it. Of says which of the request's data they are.
func Live(req *ivoa.ExecutionRequest) (live map[string]ivoa.Stored, of []bool) {
	live, of = map[string]ivoa.Stored{}, make([]bool, len(req.Data))
	writable := map[string]bool{}
	if req.Compute != nil {
		for _, v := range req.Compute.Mounted().Volumes {
			if v, ok := v.(*ivoa.SimpleVolumeMount); ok && v.Mode == ivoa.ReadWrite && v.Resource != "" {
				writable[v.Resource] = true
			}
		}
	}
	first := len(documents.Walk(&req.Components)) - len(req.Data)
	for i, d := range req.Data {
		at, stored := ivoa.LocationOf(d).Stored()
		if !stored || !at.Directory() {
			continue
		}
		for _, name := range []string{documents.PlaceRef(first + i), d.Base().Name(), d.Base().UUID()} {
			if writable[name] {
				live[name], of[i] = at, true
			}
		}
	}
	return live, of
}

// MarkExisting copies the mark Existed from places to the live directories of a request.
func MarkExisting(req *ivoa.ExecutionRequest, places []store.Place) {
	_, live := Live(req)
	for i, d := range req.Data {
		if at, _ := ivoa.LocationOf(d).Stored(); live[i] && store.Existed(places, at) {
			simple := d.(*ivoa.SimpleDataResource)
			simple.Location = simple.Location.WithExisted(true)
		}
	}
}

// WorksInPlace reports whether a job has a live directory.
func WorksInPlace(job *ivoa.Session) bool {
	live, _ := Live(&ivoa.ExecutionRequest{Components: job.Components})
	return len(live) > 0
}

// mountLive returns the staging of a directory that is mounted itself, and objects if that lies at another site.
func (r *reader) mountLive(at ivoa.Location) store.Staging {
	stored, _ := at.Stored()
	if r.needLive(stored.Store); stored.Path != "" {
		r.needDescriptors()
	}
	if r.ours != (identity.Tag{}) && identity.NodeName(at.Site()).Tag() != r.ours {
		r.objectHere(ivoa.MessageNotSupported, "the job changes {location} in place, so it can run only at {node}", "location", at.String(), "node", at.Site())
	}
	return store.Staging{Location: at, Live: true}
}

// LastStaged is the number of the last of a question's data that is staged.
func (q *Parsed) LastStaged() int {
	for n := len(q.Staging); n > 0; n-- {
		if !q.Staging[n-1].Live {
			return n
		}
	}
	return 0
}

package request

import (
	"maps"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
	"starling/scheduling/bandwidth"
)

func isLayer(d ivoa.DataResource) bool {
	_, is := ivoa.LayerOf(d)
	return is
}

// isWorkdirUpload reports whether data are an archive that is unpacked into its volume itself.
func isWorkdirUpload(d ivoa.DataResource) bool {
	f, uploaded := ivoa.LocationOf(d).Upload()
	return uploaded && f.Name == ""
}

// Tracked is the directory that later sessions may inherit from a session: the one in which it starts, if that was
// uploaded or inherited. Storage that is kept is passed on by itself.
func Tracked(s *store.Session, req *ivoa.ExecutionRequest) string {
	if slices.ContainsFunc(req.Data, isLayer) || slices.ContainsFunc(req.Data, isWorkdirUpload) && !slices.ContainsFunc(DespatchedStorage(s), despatch.Storage.Kept) {
		return Workdir(req)
	}
	return ""
}

// Joins reports whether a session reads the results of several jobs whose directory it has. It then has each one's
// version of a file, and is likely to expect that they differ.
func Joins(req *ivoa.ExecutionRequest) bool {
	earlier, read := map[string]bool{}, map[string]bool{}
	for _, job := range req.Synced {
		earlier[job] = true
	}
	for _, d := range req.Data {
		if job, is := ivoa.LayerOf(d); is {
			earlier[job] = true
		} else if at, _ := ivoa.LocationOf(d).Stored(); at.Store == ivoa.StoreSessions {
			read[at.Path[:strings.IndexAny(at.Path+"/", "./")]] = true
		}
	}
	maps.DeleteFunc(read, func(job string, _ bool) bool { return !earlier[job] })
	return len(read) > 1
}

// keepChain counts the uploaded directory as present at a site that has run one of the jobs before it, and so has
// fetched it. Otherwise the node with the upload would draw each step away from its predecessor's results.
func (r *reader) keepChain(items []bandwidth.Item) {
	own := slices.IndexFunc(r.Request.Data, func(d ivoa.DataResource) bool {
		return isLayer(d) && identity.NodeName(ivoa.LocationOf(d).Site()).Tag() == r.ours
	})
	for i, d := range r.Request.Data {
		if own >= 0 && isWorkdirUpload(d) {
			items[i].Sources = items[own].Sources
		}
	}
}

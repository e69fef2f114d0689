package request

import (
	"net/url"
	"path"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
	"starling/scheduling/bandwidth"
)

// heldLocation is the address of data in a store or among the uploads. It is zero for other data.
func heldLocation(d ivoa.DataResource) ivoa.Location {
	if location := ivoa.LocationOf(d); location.Site() != "" {
		return location.Address()
	}
	return ivoa.Location{}
}

// sourceOf is the address from which data are staged.
func sourceOf(d ivoa.DataResource, s store.Staging) ivoa.Location {
	if simple, is := d.(*ivoa.SimpleDataResource); is {
		return simple.Location.Address()
	}
	return s.Location
}

// sentHere leaves data out of the estimate that all lie at this node already: nothing has to
// come, and there is nothing to say of it.
func sentHere(r *reader) {
	leaveUnfetched(r)
	for i, s := range r.Staging {
		if needsNoTransfer(r, i) {
			continue
		}
		if len(s.Files) > 0 || identity.NodeName(s.Location.Site()).Tag() != r.ours {
			return
		}
	}
	if len(r.Staging) > 0 {
		r.Transfer, r.Demand.Preparing = bandwidth.Plan{Bytes: r.Transfer.Bytes}, 0
	}
}

// StagedPath is where an executor reads what its user has sent, in the API of its own
// node: by the attempt, and the action that fetches it.
func StagedPath(ref identity.UUID, action string) string {
	return "/history/" + ref.String() + "/data/" + action
}

// fromHere has an executor fetch an upload, or a file in a store, from its own node. It leaves other stages as they are.
func fromHere(stage *despatch.Stage, source ivoa.Location, ref identity.UUID, action string) {
	if source.Site() == "" {
		return
	}
	f, _ := source.Upload()
	if at, stored := source.Stored(); stored {
		f = ivoa.SentFile{Name: at.Name(), SHA256: stage.SHA256}
		if at.Directory() {
			f.Name += "/"
		}
	}
	if results, is := source.Selection(); is {
		stage.WorkLinks = results.WorkLinks()
	}
	name := strings.TrimSuffix(f.Name, "/")
	if f.Directory() && stage.File != "" {
		name, stage.File = stage.File, ""
	}
	if stage.Layer {
		name = ""
	}
	stage.Here, stage.SHA256, stage.Unpack = true, f.SHA256, f.Directory()
	stage.Location = StagedPath(ref, action) + "/" + url.PathEscape(name)
	if stage.Unpack {
		stage.Path, stage.Location = path.Join(stage.Path, name), StagedPath(ref, action)+"/archive.tar"
	}
}

package request

import (
	"net/url"
	"path"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/scheduling/bandwidth"
)

// heldLocation is the location of data that a node has, since their user has sent them or
// they lie in a store; "" of others.
func heldLocation(d ivoa.DataResource) string {
	simple, ok := d.(*ivoa.SimpleDataResource)
	if !ok || ivoa.HolderOf(simple.Location) == "" {
		return ""
	}
	content, _ := ivoa.ParseContent(simple.Location)
	return content.Location
}

// sentHere leaves data out of the estimate that all lie at this node already: nothing has to
// come, and there is nothing to say of it.
func sentHere(r *reader) {
	leaveUnfetched(r)
	for i, s := range r.Staging {
		if needsNoTransfer(r, i) {
			continue
		}
		if len(s.Files) > 0 || identity.NodeName(ivoa.HolderOf(s.Location)).Tag() != r.ours {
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

// fromHere has an executor fetch what the user has sent, or has in a store, from its own
// node, which has it or gets it.
func fromHere(stage *despatch.Stage, ref identity.UUID, action string) {
	f, sent, err := ivoa.ParseSent(stage.Location)
	if at, stored, unread := ivoa.ParseStored(stage.Location); stored {
		f, sent, err = ivoa.SentFile{Name: at.Name(), SHA256: stage.SHA256}, true, unread
		if at.Directory() {
			f.Name += "/"
		}
		if results, _ := ivoa.ParseSelection(at.Path); at.IsSelection() {
			stage.WorkLinks = results.WorkLinks()
		}
	}
	if !sent || err != nil {
		return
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

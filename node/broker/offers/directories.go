package offers

import (
	"context"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/filestore"
	"starling/node/store"
)

// A directory that a job mounts is made if it is missing. So a job records which were there at its submission: an
// empty one in their place would let it complete with nothing done.

// MarkDirectories notes that in the request of an array or a job that waits, whose directories may be at any site. If
// that site doesn't answer, it makes no offer either.
func (svc *Service) MarkDirectories(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest) {
	var places []store.Place
	for p, f := range svc.findDirectories(ctx, caller, req) {
		places = append(places, store.Place{Location: p.At().Location().Unredacted(), Existed: f.Exists})
	}
	request.MarkExisting(req, places)
}

// findDirectories looks up the directories that a request mounts, and that aren't marked yet.
func (svc *Service) findDirectories(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest) map[fanout.Place]finding {
	byNode := map[identity.NodeName][]fanout.Place{}
	for _, p := range filestore.InputsOf(req) {
		node := identity.NodeName(p.At().Node)
		wanted := p.Use == fanout.Mount && !p.Location.Existed()
		if wanted && (node == svc.Name || svc.known(node) == nil) {
			byNode[node] = append(byNode[node], p)
		}
	}
	found := map[fanout.Place]finding{}
	for node, places := range byNode {
		_, findings := svc.checkNode(ctx, caller, node, fanout.GrantRequest{Measure: true, Places: places}, "")
		for i, f := range findings {
			found[places[i]] = f
		}
	}
	return found
}

// needsOf returns the references of a request. That stays as it is, since a peer compares the data of an offer with its
// own.
func (c storeCheck) needsOf(req *ivoa.ExecutionRequest) store.Needs {
	needs := request.NeedsOf(req)
	for p, f := range c.findings {
		for i := range needs.Places {
			if f.Exists && needs.Places[i].Mounted && needs.Places[i].Location == p.At().Location().Unredacted() {
				needs.Places[i].Existed = true
			}
		}
	}
	return needs
}

package offers

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/filestore"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
	"starling/node/worker"
)

const (
	// mostLookedUp are how many data are looked up at a time.
	mostLookedUp = 32
	// lookUpPatience is how long that may take, at least.
	lookUpPatience = 5 * time.Second
)

// storeCheck is what the nodes that have the stores say about the places of a request.
type storeCheck struct {
	findings map[fanout.Place]finding
	grants   fanout.Grants
}

type finding struct {
	fanout.Finding
	// objects says that the answer is NO. It isn't for a node that doesn't answer, and may be back when the job runs.
	objects    bool
	unanswered bool
	// mayPass says that the store or its node has only failed for now.
	mayPass bool
}

// causeToRead says what a finding that objects to an input means for an accepted job.
func (f finding) causeToRead() verdict.Cause {
	switch {
	case isFullHome(f.Reason):
		return verdict.Quota
	case f.Absent || f.Refused:
		return verdict.Invalid
	case f.mayPass:
		return verdict.InputDown
	}
	return verdict.Unfit
}

// causeToWrite is the same for a place for results. Its owner may yet be given the right to write there.
func (f finding) causeToWrite() verdict.Cause {
	if cause := f.causeToRead(); cause != verdict.Invalid {
		return cause
	}
	return verdict.Unfit
}

// mounts returns how many each input takes that can be read in place.
func (c storeCheck) mounts() map[ivoa.Stored]int {
	mounts := map[ivoa.Stored]int{}
	for p, f := range c.findings {
		if f.Mounts > 0 {
			mounts[p.At()] = f.Mounts
		}
	}
	return mounts
}

// stamps returns fanout.Finding.Stamp for each data resource of a request.
func (c storeCheck) stamps(req *ivoa.ExecutionRequest) (stamps []string) {
	byPlace := map[ivoa.Stored]string{} // a location may have got its size since
	for p, f := range c.findings {
		if f.Stamp != "" {
			byPlace[p.At()] = f.Stamp
		}
	}
	for _, p := range filestore.InputsOf(req) {
		stamps = append(stamps, byPlace[p.At()])
	}
	return stamps
}

// lacksGrants reports whether a node hasn't answered, and no other site could ask it later, since tokens are exchanged.
func (svc *Service) lacksGrants(c storeCheck, how Asking) bool {
	return svc.PeerKeeper != nil && svc.Enabled(feature.Grants) && !how.Estimate && how.Purpose != ToPlace &&
		slices.ContainsFunc(slices.Collect(maps.Values(c.findings)), func(f finding) bool { return f.unanswered })
}

// canGetGrantsLater reports whether the job may run here, and this node keeps tokens for it: it is a run, a workflow, or has waited.
func (svc *Service) canGetGrantsLater(caller identity.Caller, req *ivoa.ExecutionRequest, how Asking) bool {
	_, isWorkflow := req.Executable.(*ivoa.Workflow)
	return (caller.PeerToken != nil || isWorkflow) && (len(how.Sites) == 0 || slices.Contains(how.Sites, svc.Name))
}

// requireGrants objects to the places of nodes that haven't answered.
func (c storeCheck) requireGrants() {
	for p, f := range c.findings {
		if f.unanswered {
			f.Reason, f.objects = fmt.Sprintf("%s can't be asked for access in your absence, and it isn't responding now: %s. Try again later", p.At().Node, f.Reason), true
			c.findings[p] = f
		}
	}
}

// lookUp has each place that a request names in a store judged and measured by its node. It adds the slash that the
// location of a directory lacks.
func (svc *Service) lookUp(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, how Asking) storeCheck {
	byStores(svc, req)
	check := func() storeCheck {
		return svc.checkStores(ctx, caller, fanout.GrantRequest{Measure: true, Accepted: how.isAccepted(), Places: filestore.PlacesOf(req)}, how.Grants)
	}
	c, isChanged := check(), false
	for i, p := range filestore.InputsOf(req) {
		// A peer compares the data of an offer with its own.
		if simple, is := req.Data[i].(*ivoa.SimpleDataResource); is && c.findings[p].IsDirectory && len(caller.Via) == 0 {
			simple.Location, isChanged = simple.Location.AsDirectory(), true
		}
	}
	if isChanged {
		return check()
	}
	return c
}

// checkStores asks each node once. A grant that is held already stands in where a node gives no new one.
func (svc *Service) checkStores(ctx context.Context, caller identity.Caller, all fanout.GrantRequest, held fanout.Grants) storeCheck {
	c := storeCheck{map[fanout.Place]finding{}, fanout.Grants{}}
	byNode := map[identity.NodeName][]fanout.Place{}
	for _, p := range all.Places {
		node := identity.NodeName(p.At().Node)
		if node != svc.Name && p.Use == fanout.Mount { // only that node can make an offer, and judges then
			continue
		}
		if node != svc.Name && len(caller.Via) == 0 {
			if err := svc.reachable(caller, p.At()); err != nil {
				c.findings[p] = finding{Finding: fanout.Finding{Reason: cmp.Or(problem.Reason(err), err.Error())}, objects: true}
				continue
			}
		}
		byNode[node] = append(byNode[node], p)
	}
	var mu sync.Mutex
	var calls worker.Group
	room := fanout.MaxGrantBytes // a job that lacks a grant asks for it when it runs
	for node, places := range byNode {
		calls.Go(func() {
			r := all
			r.Places = places
			grant, findings := svc.checkNode(ctx, caller, node, r, held[node])
			mu.Lock()
			defer mu.Unlock()
			if grant != "" && len(grant) <= room && svc.Network != nil {
				c.grants[node], room = grant, room-len(grant)
			}
			for i, f := range findings {
				c.findings[places[i]] = f
			}
		})
	}
	calls.Wait()
	return c
}

func (svc *Service) checkNode(ctx context.Context, caller identity.Caller, node identity.NodeName, r fanout.GrantRequest, held string) (grant string, findings []finding) {
	if node != svc.Name && len(caller.Via) > 0 { // the peer that asks has done it
		return held, nil
	}
	timeout := svc.Placement.Deadline
	if r.Measure {
		timeout = max(timeout, lookUpPatience)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	answer, err := svc.stores.CheckAt(ctx, caller, node, r)
	if err != nil && filestore.Covers(held, r.Places) {
		return held, nil
	}
	for i, p := range r.Places {
		switch {
		case err == nil:
			f := answer.Findings[i]
			if f.AsUser { // the job is kept to that site instead
				f.Refused, f.Reason = false, ""
			}
			findings = append(findings, finding{Finding: f, objects: f.Refused || f.Absent || f.Reason != "" && node == svc.Name, mayPass: true})
		case fanout.NeedsToken(err) && svc.Enabled(feature.Grants): // nor would the job get a grant later
			findings = append(findings, finding{Finding: fanout.Finding{Reason: fmt.Sprintf("%s gives the job no access to its store %s: %v", node, p.At().Store, err)}, objects: true})
		default:
			findings = append(findings, finding{Finding: fanout.Finding{Reason: err.Error()}, unanswered: node != svc.Name, mayPass: true})
		}
	}
	return answer.Grant, findings
}

// applyToInputs writes the sizes of a request's data into their locations, where all nodes that place the session read
// them. It returns an objection for each that isn't there, or isn't the caller's.
func (svc *Service) applyToInputs(caller identity.Caller, req *ivoa.ExecutionRequest, stores storeCheck) (missing []objection) {
	for i, p := range filestore.InputsOf(req) {
		f, at := stores.findings[p], p.At()
		if remote := identity.NodeName(at.Node) != svc.Name; f.Reason != "" && remote && at.Store == ivoa.StoreSessions {
			// An older node gives a job all results that are shared with its payer, so an outsider needs its yes now.
			f.Reason, f.objects = at.Node+" can't provide the results: "+f.Reason, f.objects || caller.Outsider
		} else if f.Absent && remote {
			f.Reason = at.Node + ": " + f.Reason
		}
		if f.objects {
			missing = append(missing, objection{f.causeToRead(), ivoa.NewMessage(svc.Now().Time(), ivoa.LevelError, ivoa.MessageResourceNotFound, "input {input}: {reason}",
				"input", cmp.Or(req.Data[i].Base().Name(), strconv.Itoa(i+1)),
				"path", "/data/"+strconv.Itoa(i)+"/location", "reason", f.Reason, "data", req.Data[i].Base().Name(),
				absentValue, strconv.FormatBool(f.Absent), refusedValue, strconv.FormatBool(f.Refused))})
		}
		if simple, is := req.Data[i].(*ivoa.SimpleDataResource); is && f.Bytes > 0 && len(caller.Via) == 0 { // else it has been said
			simple.Location = simple.Location.WithAbout(f.Bytes)
		}
	}
	return missing
}

// keepAccess gives the sessions of a request what they need to use stores.
func (q *Inquiry) keepAccess(caller identity.Caller, stores storeCheck) {
	synced := len(q.Request.Synced) > 0 // their provenance is read as the caller
	if places := filestore.PlacesOf(q.Request); len(places) > 0 || synced {
		q.storeAccess = store.StoreAccess{For: new(store.SubjectOf(caller)), Grants: stores.grants}
		q.storeAccess.ReadsResults = synced || slices.ContainsFunc(places, func(p fanout.Place) bool { return p.At().Store == ivoa.StoreSessions })
	}
}

// GrantsForRuns gets grants for all runs of an array, or for a job that waits, while their user is present: some sites
// sign none without her token. The inquiry is that of the first run, and objects to a store that refuses a later one.
func (q *Inquiry) GrantsForRuns(ctx context.Context, caller identity.Caller, job identity.UUID, req *ivoa.ExecutionRequest, timing *ivoa.ArrayTiming) fanout.Grants {
	if q.Hopeless {
		return nil
	}
	places := placesOfRuns(req, timing)
	stores := q.svc.checkStores(ctx, caller, fanout.GrantRequest{Job: job, Runs: true, Places: places}, nil)
	for _, p := range places {
		if f := stores.findings[p]; f.Refused {
			q.objectTo(request.Sending{At: "/data", Called: p.Location.String()}, f.Reason)
			break
		}
	}
	return stores.grants
}

// maxGrantedItems is more than fit into a grant. Each run asks for a grant of its own anyway.
const maxGrantedItems = 10_000

func beforePlaceholders(location string) string {
	fixed, _, _ := strings.Cut(strings.ReplaceAll(location, "%7B", "{"), "{")
	return fixed
}

func placesOfRuns(req *ivoa.ExecutionRequest, timing *ivoa.ArrayTiming) []fanout.Place {
	places := filestore.PlacesOf(req)
	for i, p := range places {
		if timing.Varies(p.Location.Unredacted()) {
			places[i].Location, places[i].Prefix = p.Location.Rewrite(beforePlaceholders), true
		}
	}
	for _, in := range timing.AllInputs() {
		for _, item := range in.Items[:min(len(in.Items), maxGrantedItems)] {
			for _, location := range ivoa.ItemLocations(item) {
				places = append(places, fanout.Place{Location: location, Use: fanout.Read})
			}
		}
	}
	return slices.DeleteFunc(places, func(p fanout.Place) bool { return p.At().Node == "" })
}

// reachable says why a caller's job can't use a place at another node, as far as this node knows. A node
// of an older release learns only who pays for the job, and not whether she is a member.
func (svc *Service) reachable(caller identity.Caller, at ivoa.Stored) error {
	if caller.Outsider && at.Store == ivoa.StoreProposal {
		return filestore.NoMember(caller.Proposal)
	}
	return svc.known(identity.NodeName(at.Node))
}

// known says why another node has no files of users by name; nil: it may have some.
func (svc *Service) known(node identity.NodeName) error {
	if svc.Network == nil {
		return noNode(node)
	}
	if _, known := svc.Network.Owner(node.Tag()); !known {
		return noNode(node)
	}
	for _, k := range svc.Network.Known() {
		if k.Node == node && k.Slow != nil && !k.Slow.Stores {
			return fmt.Errorf("node %s stores no user files: it isn't set up for that, or its release is too old", node)
		}
	}
	return nil
}

func noNode(node identity.NodeName) error {
	return fmt.Errorf("there is no node %s in this federation", node)
}

package offers

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/filestore"
	"starling/node/problem"
)

const (
	// mostLookedUp are how many data are looked up at a time.
	mostLookedUp = 32
	// lookUpPatience is how long that may take, at least.
	lookUpPatience = 5 * time.Second
)

// lookUp finds out how large the data are that lie in stores, and says so in their locations:
// those who place the session, here and at other nodes, read it there. What isn't there, or
// isn't the caller's, is in what it returns. Whether another node has what is to be there, it says
// when the data are fetched.
func (svc *Service) lookUp(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest) (missing []ivoa.Message) {
	ctx, cancel := context.WithTimeout(ctx, max(svc.Placement.Deadline, lookUpPatience))
	defer cancel()
	byStores(svc, req)
	_, live := request.Live(req)
	written := request.Written(req)
	errs := make([]error, len(req.Data))
	places := make(chan struct{}, mostLookedUp)
	var all sync.WaitGroup
	for i, d := range req.Data {
		simple, ok := d.(*ivoa.SimpleDataResource)
		if !ok || written[i] {
			continue
		}
		at, stored, err := ivoa.ParseStored(simple.Location)
		here := identity.NodeName(at.Node) == svc.Name
		if !stored || err != nil || !here && (live[i] || len(caller.Via) > 0) {
			continue
		}
		places <- struct{}{}
		all.Go(func() {
			defer func() { <-places }()
			var bytes int64
			if here {
				bytes, errs[i] = svc.measure(ctx, caller, at, live[i])
			} else if errs[i] = svc.reachable(caller, at); errs[i] == nil {
				var err error // without a size, placement guesses
				bytes, err = svc.Network.StoredSize(ctx, caller, at)
				// That node will give a job all results that are shared with its payer, so an outsider needs its yes now.
				if at.IsSelection() && isAbsent(err) || err != nil && caller.Outsider && at.Store == ivoa.StoreSessions {
					errs[i] = problem.New(problem.CodeNotFound, "%s can't provide the results: %v", at.Node, err)
				}
			}
			if errs[i] == nil && bytes > 0 && len(caller.Via) == 0 { // else it has been said
				simple.Location = about(simple.Location, bytes)
			}
		})
	}
	all.Wait()
	for i, err := range errs {
		if err != nil {
			missing = append(missing, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelError, ivoa.MessageResourceNotFound, "{path}: {reason}",
				"path", "/data/"+strconv.Itoa(i)+"/location", "reason", cmp.Or(problem.Reason(err), err.Error()),
				"data", req.Data[i].Base().Name(), absentValue, strconv.FormatBool(isAbsent(err))))
		}
	}
	return missing
}

// about adds to a location how many bytes are there.
func about(location string, bytes int64) string {
	before := "#"
	if strings.Contains(location, "#") {
		before = "&"
	}
	return location + before + "about=" + strconv.FormatInt(bytes, 10)
}

// measure looks up data in a store of this node; of a directory that is to be mounted live it
// only looks whether that may be.
func (svc *Service) measure(ctx context.Context, caller identity.Caller, at ivoa.Stored, live bool) (int64, error) {
	if live {
		_, err := svc.stores.Open(caller, at, filestore.ToMount)
		return 0, err
	}
	s, err := svc.stores.Open(caller, at, filestore.ToRead)
	if err != nil {
		return 0, err
	}
	return filestore.Size(ctx, s, at.Path)
}

// reachable says why a caller's job can't use a place at another node, as far as this node knows. That node
// learns only who pays for the job, and not whether she is a member.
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

package staging

import (
	"context"
	"errors"
	"sync"
	"time"

	"starling/federation/identity"
	"starling/node/data/blob"
	"starling/node/problem"
)

// provisional are the files that have come with requests of which none was accepted yet, with the
// number of such requests under way: the tasks of a workflow often bring the same script.
type provisional struct {
	settling sync.Mutex
	waiting  map[blob.File]*int
}

// Inputs are the files that come with one request, such as a TES task. Those that the node didn't
// have before are deleted again if the request is refused. A nil *Inputs does nothing.
type Inputs struct {
	svc   *Service
	user  string
	files map[blob.File]*int
}

// Inputs begins to follow a request. Settle ends it.
func (svc *Service) Inputs(caller identity.Caller) *Inputs {
	user, err := svc.sender(caller)
	if err != nil {
		return nil // Send says why
	}
	return &Inputs{svc, user, map[blob.File]*int{}}
}

// Add announces a file, before it is sent.
func (in *Inputs) Add(sha256 string) {
	if in == nil {
		return
	}
	svc, f := in.svc, blob.OfUser(in.user, sha256)
	svc.settling.Lock()
	defer svc.settling.Unlock()
	if svc.waiting[f] == nil {
		if _, found := svc.node.UserFiles.Touch(f, sha256); found {
			return
		}
		svc.waiting[f] = new(int)
	}
	if requests := svc.waiting[f]; in.files[f] != requests {
		*requests++
		in.files[f] = requests
	}
}

// Settle is told why the request failed, or nil. Only its first call counts.
func (in *Inputs) Settle(outcome error) {
	if in == nil {
		return
	}
	svc := in.svc
	svc.settling.Lock()
	defer svc.settling.Unlock()
	for f, requests := range in.files {
		if *requests--; svc.waiting[f] != requests || refused(outcome) && *requests > 0 {
			continue
		}
		delete(svc.waiting, f)
		if !refused(outcome) {
			continue
		}
		// The request has touched the file itself, so any time will do.
		if _, err := svc.node.UserFiles.Remove(f, time.Now().Add(time.Hour)); err != nil {
			svc.node.Log.Error("an input of a refused request can't be removed", "error", err)
		}
	}
	clear(in.files)
}

// refused reports whether a request has certainly made no session. One that timed out may have been
// accepted at another node.
func refused(outcome error) bool {
	var told *problem.Problem
	if errors.As(outcome, &told) {
		return told.Code != problem.CodeUnavailable
	}
	return outcome != nil && !errors.Is(outcome, context.Canceled) && !errors.Is(outcome, context.DeadlineExceeded)
}

// confirm keeps a file, whatever becomes of the requests that it came with.
func (svc *Service) confirm(f blob.File) {
	svc.settling.Lock()
	defer svc.settling.Unlock()
	delete(svc.waiting, f)
}

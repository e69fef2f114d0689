package staging

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/data/blob"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// DeleteUploads deletes the caller's uploads that no live session and no open offer needs, at any
// node. Where that isn't known it deletes the parts of broken uploads only, and returns why.
func (svc *Service) DeleteUploads(ctx context.Context, caller identity.Caller) (blob.Removal, error) {
	user, err := svc.sender(caller)
	if err != nil {
		return blob.Removal{}, err
	}
	began := time.Now() // a request that comes meanwhile touches its files
	needed, unknown := svc.needed(ctx, caller)
	r, err := svc.node.UserFiles.Clear(blob.Owner(user), began, func(sha256 string) bool { return unknown != nil || needed[sha256] != "" })
	if unknown != nil {
		return r, unknown
	}
	return r, err
}

// DeleteUpload deletes one upload of the caller's, unless a live session or an open offer needs it.
func (svc *Service) DeleteUpload(ctx context.Context, caller identity.Caller, sha256 string) error {
	user, err := svc.sender(caller)
	if err != nil {
		return err
	}
	missing := problem.New(problem.CodeNotFound, "you have no such file here")
	if !blob.Checksum(sha256) {
		return missing
	}
	f := blob.OfUser(user, sha256)
	began := time.Now()
	if whole, err := svc.node.UserFiles.Open(f, sha256); err == nil {
		_ = whole.Close()
		needed, err := svc.needed(ctx, caller)
		if err != nil {
			return err
		}
		if session := needed[sha256]; session != "" {
			return problem.New(problem.CodeConflict, "job %s needs this file; wait until it has ended or its offer has expired, or cancel it", session)
		}
	}
	switch r, err := svc.node.UserFiles.Remove(f, began); {
	case err != nil:
		return err
	case r.Kept.Files > 0:
		return problem.New(problem.CodeConflict, "this file is being sent or used right now; try again later")
	case r.Removed.Files == 0:
		return missing
	}
	return nil
}

// needed maps the checksums of the caller's files to a live session or an open offer that names them.
func (svc *Service) needed(ctx context.Context, caller identity.Caller) (map[string]string, error) {
	needed := map[string]string{}
	svc.node.Engine.Decide(func(tx *engine.Tx) {
		for id, s := range tx.Resident() {
			if string(s.Owners.User.ID) != caller.User {
				continue
			}
			for _, f := range sentFiles(s) {
				needed[f.SHA256] = id.String()
			}
		}
	})
	if err := svc.eachListedFile(caller.User, func(s *store.Session, f ivoa.SentFile) { needed[f.SHA256] = s.ID.String() }); err != nil {
		return nil, err
	}
	if svc.node.Network == nil {
		return needed, nil
	}
	for _, k := range svc.node.Network.Known() {
		if k.Self {
			continue
		}
		if err := svc.neededAt(ctx, caller, k.Node, needed); err != nil {
			return nil, problem.New(problem.CodeUnavailable, "node %s can't say which files your jobs there need: %v. "+
				"No complete upload was deleted; try again later", k.Node, err)
		}
	}
	return needed, nil
}

// uploadLocation finds the checksums of uploads wherever a session's document names one: among
// its data, or the attachments of a workflow.
var uploadLocation = regexp.MustCompile(`/uploads/([0-9a-f]{64})`)

const (
	// listPage sessions are asked for at a time, and each page may take listTimeout.
	listPage    = 100
	listTimeout = 10 * time.Second
)

// neededAt adds what the caller's sessions and offers at another node name. It reads her ordinary
// list of sessions, which nodes of every release have.
func (svc *Service) neededAt(ctx context.Context, caller identity.Caller, node identity.NodeName, needed map[string]string) error {
	list := fanout.List{Filter: url.Values{"owner": {caller.User}, "parts": {"true"}}, Limit: listPage, Deadline: listTimeout}
	for _, phase := range []ivoa.SessionPhase{
		ivoa.SessionOffered, ivoa.SessionAccepted, ivoa.SessionWaiting, ivoa.SessionPreparing, ivoa.SessionAvailable, ivoa.SessionRunning, ivoa.SessionReleasing,
	} {
		list.Filter.Add("phase", string(phase))
	}
	for {
		page := svc.node.Network.Sessions(ctx, caller, list, []identity.NodeName{node})[0]
		var fault *fanout.Fault
		if errors.As(page.Err, &fault) && fault.Status == http.StatusForbidden {
			return nil // it doesn't serve her
		}
		if page.Err != nil {
			return page.Err
		}
		for _, s := range page.Sessions {
			document, err := ivoa.Encode(ivoa.JSON, s)
			if err != nil {
				return err
			}
			for _, found := range uploadLocation.FindAllSubmatch(document, -1) {
				needed[string(found[1])] = s.UUID()
			}
		}
		if list.Before = page.Rest; page.Rest.IsZero() {
			return nil
		}
	}
}

package filestore

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/worker"
)

const (
	// parallelChecks is how many places are looked up at a time.
	parallelChecks = 32
	// measureTimeout ends before the asking node gives up: a huge directory then lacks its size, and not its grant.
	measureTimeout = 4 * time.Second
	// renewTimeout bounds the request for a new grant.
	renewTimeout = 30 * time.Second
)

// PlacesOf lists what a request names in stores, with the locations as it has them.
func PlacesOf(req *ivoa.ExecutionRequest) (places []fanout.Place) {
	places = InputsOf(req)
	for _, sending := range request.Sendings(req) {
		places = append(places, fanout.Place{Location: sending.Location, Use: fanout.Write})
	}
	return slices.DeleteFunc(places, func(p fanout.Place) bool { return p.At().Node == "" })
}

// InputsOf returns a place for each data resource of a request. It is zero unless that has a location to read or mount.
func InputsOf(req *ivoa.ExecutionRequest) []fanout.Place {
	_, live := request.Live(req)
	written, places := request.Written(req), make([]fanout.Place, len(req.Data))
	for i, d := range req.Data {
		switch simple, is := d.(*ivoa.SimpleDataResource); {
		case is && live[i]:
			places[i] = fanout.Place{Location: simple.Location, Use: fanout.Mount}
		case is && !written[i]:
			places[i] = fanout.Place{Location: simple.Location, Use: fanout.Read}
		}
	}
	return places
}

// CheckAt is Check at any node, for a job of the caller's.
func (svc *Service) CheckAt(ctx context.Context, caller identity.Caller, node identity.NodeName, r fanout.GrantRequest) (fanout.GrantAnswer, error) {
	r.Owner, r.Proposal = caller.User, caller.Proposal
	if node == svc.node.Name {
		return svc.Check(ctx, caller, r)
	}
	return svc.node.Network.CheckStores(ctx, caller, node, r)
}

// Check judges places in this node's stores, and signs a grant for those that the caller may use.
func (svc *Service) Check(ctx context.Context, caller identity.Caller, r fanout.GrantRequest) (a fanout.GrantAnswer, err error) {
	if r.Copier != "" {
		return svc.grantCopy(caller, r)
	}
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	caller.Charge(r.Proposal) // unless this site knows her as a member, she is an outsider
	g := &grant{
		Owner: r.Owner, Proposal: r.Proposal, Job: r.Job, Runs: r.Runs,
		User: caller.User, UserIssuer: caller.Subject.Issuer, Groups: caller.Groups, Proposals: caller.Proposals, Outsider: caller.Outsider,
	}
	a.Findings = make([]fanout.Finding, len(r.Places))
	var measuring worker.Group
	measuring.SetLimit(parallelChecks)
	for i, p := range r.Places {
		s, err := svc.openPlace(caller, p)
		if isAsUser(err) {
			a.Findings[i] = findAsUser(p)
			continue
		}
		if d, is := s.(directory); is && err == nil && r.Measure && !r.Accepted && p.Use != fanout.Read {
			if full := d.admit(ctx); isPermanent(full) {
				err = full
			}
		}
		if err != nil {
			a.Findings[i] = fanout.Finding{Refused: isPermanent(err), Reason: reasonOf(err)}
			continue
		}
		g.add(p)
		if p.Use == fanout.Mount {
			a.Findings[i] = findDirectory(ctx, s, p)
		}
		if r.Measure && p.Use == fanout.Read {
			measuring.Go(func() { a.Findings[i] = svc.measure(ctx, s, p.At()) })
		}
	}
	measuring.Wait()
	a.Grant, err = svc.sign(g)
	return a, err
}

func (svc *Service) openPlace(caller identity.Caller, p fanout.Place) (Store, error) {
	want, known := map[fanout.Use]Access{fanout.Read: ToRead, fanout.Write: ToWrite, fanout.Mount: ToMount}[p.Use]
	if !known || p.At().Node == "" {
		return nil, problem.New(problem.CodeInvalid, "want a location starling://NODE/STORE/PATH, and the use read, write or mount")
	}
	return svc.Open(caller, p.At(), want)
}

func (svc *Service) measure(ctx context.Context, s Store, at ivoa.Stored) fanout.Finding {
	content, err := Read(ctx, s, at.Path)
	switch {
	case err == nil:
		f := fanout.Finding{Bytes: content.Bytes, Stamp: content.stamp()}
		if content.Close(); content.Bytes >= request.MinShared && !content.followed {
			f.Mounts = len(svc.locate(s, at))
		}
		return f
	case ctx.Err() != nil && !isPermanent(err):
		return fanout.Finding{Mounts: len(svc.locate(s, at))}
	case problem.Is(err, problem.CodeForbidden):
		return fanout.Finding{Refused: true, Reason: reasonOf(err)}
	}
	f := fanout.Finding{Absent: isPermanent(err), Reason: reasonOf(err)}
	if f.Absent && !at.Directory() {
		info, err := s.Stat(ctx, at.Path+"/")
		f.IsDirectory = err == nil && info.Directory
	}
	return f
}

func isPermanent(err error) bool {
	p, is := errors.AsType[*problem.Problem](err)
	return is && p.Code != problem.CodeUnavailable
}

func reasonOf(err error) string {
	return cmp.Or(problem.Reason(err), "the store can't be read at present")
}

// WithGrant calls use with a session's grant for places at another node. It gets a new grant if there is none, as when
// that node was down at the ask, or if use returns fanout.ErrNoGrant. Its own errors are fanout.Final or fanout.NoAnswer.
func (svc *Service) WithGrant(ctx context.Context, s *store.Session, node identity.NodeName, places []fanout.Place, use func(grant string) error) error {
	held := s.StoreAccess.Grants[node]
	if s.StoreAccess.For == nil {
		return finalWithoutGrant(use(held), node)
	}
	if Covers(held, places) {
		if err := use(held); !errors.Is(err, fanout.ErrNoGrant) {
			return err
		}
	}
	renewed, err := svc.renew(ctx, s, node, places)
	if err != nil {
		return err
	}
	return finalWithoutGrant(use(renewed), node)
}

func finalWithoutGrant(err error, node identity.NodeName) error {
	if errors.Is(err, fanout.ErrNoGrant) {
		return fanout.Final(string(node) + " has not granted this to the job, and can't be asked in your absence: submit the job again")
	}
	return err
}

// renew returns "" if a node signs no grant in the user's absence. Until an upgrade is final it doesn't ask for one.
func (svc *Service) renew(ctx context.Context, s *store.Session, node identity.NodeName, places []fanout.Place) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, renewTimeout)
	defer cancel()
	a, err := svc.CheckAt(ctx, svc.ownerOf(s), node, fanout.GrantRequest{Job: s.ID, Places: places})
	if err != nil && !fanout.NeedsToken(err) {
		return "", fanout.NoAnswer{Cause: err}
	}
	for _, f := range a.Findings {
		if f.Refused {
			return "", fanout.Final(f.Reason)
		} else if f.Reason != "" && a.Grant != "" {
			return "", fanout.NoAnswer{Cause: errors.New(f.Reason)}
		}
	}
	return a.Grant, nil
}

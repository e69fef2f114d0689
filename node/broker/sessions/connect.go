package sessions

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/broker/dispatch"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/notebook"
	"starling/node/problem"
	"starling/node/store"
)

// Target is where a connector leads.
type Target struct {
	Session   identity.UUID
	Connector string
	User      string // on whose behalf it is used
	Scheme    string // http or https
	To        netip.AddrPort
	// Path is what the connector's own path stands for there; it begins and
	// ends with a slash.
	Path string
	// Whole says that the program's other paths may be reached, too.
	Whole bool
	// Authorization is what the program wants to see in the header of this name; "": whatever
	// its users send.
	Authorization string
	// Ends is when the session's time is up, where that is soon; zero: it isn't.
	Ends time.Time
	// Done is closed when nobody may use the connector any more: its attempt
	// is being stopped, or has ended.
	Done <-chan struct{}
}

// Connect returns where a connector leads, for the session's owner alone.
func (svc *Service) Connect(ctx context.Context, caller identity.Caller, id identity.UUID, name string) (Target, error) {
	s, err := svc.Stored(caller, toUse, id)
	if err != nil {
		return Target{}, err
	}
	return svc.target(s, name, caller.User)
}

// ConnectGranted is Connect for who shows a grant instead of a token. A grant
// is good for one connector of one session, as long as that lasts.
func (svc *Service) ConnectGranted(ctx context.Context, grant string, id identity.UUID, name string) (Target, error) {
	s, g, err := svc.granted(grant, id, name)
	if err != nil {
		return Target{}, err
	}
	return svc.target(s, name, g.User)
}

// target finds where a connector of a session leads, or says why nowhere.
func (svc *Service) target(s *store.Session, name, user string) (Target, error) {
	at := slices.IndexFunc(s.Connectors, func(c store.Connector) bool { return c.Name == name })
	switch {
	case at < 0 && store.Terminal(s.Phase):
		return Target{}, problem.New(problem.CodeGone, "job %s has ended, and its connectors are closed", s.ID)
	case at < 0:
		return Target{}, problem.New(problem.CodeNotFound, "job %s has no connector %q; %s", s.ID, name, namesOf(s.Connectors))
	}
	c := s.Connectors[at]
	if c.URL != "" {
		return Target{}, problem.New(problem.CodeInvalid, "connector %s is a page of another service: open %s", name, c.URL)
	}
	if c.Protocol == despatch.ProtocolTCP {
		return Target{}, problem.New(problem.CodeInvalid, "connector %s uses TCP, which this node doesn't forward; connect to %s from within the site's network", name, c.Origin)
	}
	gone := problem.New(problem.CodeGone, "connector %s of job %s is closed", name, s.ID)
	if !documents.Usable(s, c) {
		return Target{}, gone
	}
	to, err := dispatch.OriginOf(c.Connector, "")
	if err != nil {
		return Target{}, err
	}
	open := Target{
		Session: s.ID, Connector: name, User: user, Scheme: dispatch.SchemeOf(c.Protocol), To: to, Whole: c.Whole,
		Path: "/" + strings.TrimLeft(strings.TrimRight(c.Path, "/")+"/", "/"),
	}
	if c.Path == notebook.Path(s.ID) {
		open.Authorization = svc.Notebooks.Key.Authorization(s.ID, s.Attempt.Ref)
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		a := svc.dispatch.Attempts(tx)[s.Attempt.Ref]
		if a == nil || a.Stop != nil || svc.booking.Executors(tx)[a.Executor] == nil {
			err = gone
			return
		}
		if closed := svc.dispatch.MayLead(svc.booking.Executors(tx)[a.Executor].Executor, to); closed != nil {
			err = problem.New(problem.CodeForbidden, "connector %s is closed: %v", name, closed)
			return
		}
		open.Done = a.Stopped
		if a.NearlyUp(tx, s) {
			open.Ends = s.Plan.RunEnd().Time()
		}
	})
	if err != nil {
		return Target{}, err
	}
	return open, nil
}

// namesOf says which connectors there are.
func namesOf(list []store.Connector) string {
	if len(list) == 0 {
		return "so far it has none"
	}
	names := make([]string, len(list))
	for i, c := range list {
		names[i] = c.Name
	}
	return fmt.Sprintf("it has %s", strings.Join(names, ", "))
}

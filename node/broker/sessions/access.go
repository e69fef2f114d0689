package sessions

import (
	"cmp"
	"context"
	"slices"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// Here, and nowhere else, it is decided who may do what (promise 8). What a client
// names, by its UUID or by a secret, is looked up here on behalf of the client, and
// is handed on only to who may have it; of what is another's nobody is told even that
// it is there. access_test.go holds every call of the API to this.

// permission is what a caller wants of something that has an owner: the word for people,
// and what the audit trail calls it.
type permission struct {
	word    string
	action  audit.Action
	changes bool // it is for owners and operators alone
	noted   bool // that those who see everybody's things did it to another's is recorded
	managed bool // it is also for the managers of the proposal that pays
}

// What may be wanted. A change is recorded by the write that makes it.
var (
	ToRead        = permission{word: "read", action: audit.ActionRead}
	toOpen        = permission{word: "open", action: audit.ActionOpen, noted: true}
	toUse         = permission{word: "connect to", action: audit.ActionConnect, changes: true}
	toOpenShell   = permission{word: "open a shell in", action: audit.ActionShell, changes: true}
	toAccept      = permission{word: "accept", action: audit.ActionAccept, changes: true}
	toReject      = permission{word: "reject", action: audit.ActionReject, changes: true}
	toCancel      = permission{word: "cancel", action: audit.ActionCancel, changes: true, managed: true}
	toExtend      = permission{word: "extend", action: audit.ActionExtend, changes: true}
	toChange      = permission{word: "change", action: audit.ActionChange, changes: true}
	toHold        = permission{word: "hold", action: audit.ActionHold, changes: true, managed: true}
	toRelease     = permission{word: "release", action: audit.ActionRelease, changes: true, managed: true}
	toMoveToFront = permission{word: "move", action: audit.ActionFront, changes: true}
	toShare       = permission{word: "share", action: audit.ActionShare, changes: true}
	toUnshare     = permission{word: "unshare", action: audit.ActionUnshare, changes: true}
	// toSeeResult is for the answer to an update, of which a manager gets a summary.
	toSeeResult = permission{word: "read", action: audit.ActionRead, managed: true}
	// ToExplain is for the owner and those who see all, as the history is that an explanation rests on.
	ToExplain = permission{word: "explain", action: audit.ActionRead}
	toDelete  = permission{word: "delete the results of", action: audit.ActionDelete, changes: true}
	toSend    = permission{word: "send the results of", action: audit.ActionSend, changes: true}
)

// MayHearOf reports whether an answer about another job may name a session. A workflow's engine hears of none.
func MayHearOf(caller identity.Caller, s *store.Session) bool {
	return caller.Run.IsZero() && caller.MayRead(string(s.Owners.User.ID))
}

// may is the rule of ownership: nil, or why a caller may not have what a user owns.
// Refusals are noted, but nobody's word is taken for what isn't there.
func (svc *Service) may(caller identity.Caller, p permission, kind string, id identity.UUID, owner string) error {
	d := audit.Event{Caller: caller, Action: p.action, Object: audit.Object(kind, id), Rule: audit.RuleOwner}
	switch {
	case owner == "" || !caller.MayRead(owner):
		return svc.audit.Refuse(d, problem.Missing(kind, id))
	case p.changes && !caller.MayChange(owner):
		return svc.audit.Refuse(d, problem.New(problem.CodeForbidden, "you may read %s %s, but not %s it", kind, id, p.word))
	}
	if d.Rule = audit.RuleOf(caller, owner, p.changes); p.noted && d.Rule != audit.RuleOwner {
		svc.audit.Note(d, accounting.Allowed)
	}
	return nil
}

// Stored reads a session on behalf of a caller, as it is on the disk.
func (svc *Service) Stored(caller identity.Caller, p permission, id identity.UUID) (*store.Session, error) {
	s, err := svc.find(id)
	if err != nil {
		return nil, err
	}
	return svc.mine(caller, p, s)
}

// decided makes a decision about a session on behalf of a caller: about the live one, or
// else about what is stored of one that has ended.
func (svc *Service) decided(ctx context.Context, caller identity.Caller, p permission, id identity.UUID, decide func(*engine.Tx, *store.Session) error) error {
	var ended *store.Session
	for {
		found := false
		err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
			s := cmp.Or(ownLive(tx, id), ended)
			if found = s != nil; !found {
				return nil
			}
			if _, err := svc.mine(caller, p, s); err != nil {
				return err
			}
			if s.Absent != nil {
				return svc.errAbsent(s)
			}
			return decide(tx, s)
		})
		if found {
			return err
		}
		if ended, err = svc.find(id); err != nil {
			return err
		}
	}
}

// latest finds a session on behalf of a caller as it was last decided, which may not be
// durable yet.
func (svc *Service) latest(caller identity.Caller, p permission, id identity.UUID) (s *store.Session, err error) {
	svc.Engine.Decide(func(tx *engine.Tx) { s = ownLive(tx, id) })
	if s == nil {
		if s, err = svc.find(id); err != nil {
			return nil, err
		}
	}
	return svc.mine(caller, p, s)
}

// ownLive returns a live session, unless another node has it by now.
func ownLive(tx *engine.Tx, id identity.UUID) *store.Session {
	if s := tx.Session(id); s != nil && !s.Custody.Gone {
		return s
	}
	return nil
}

// elsewhere returns an absent session on behalf of a caller, and nil for any other.
func (svc *Service) elsewhere(caller identity.Caller, p permission, id identity.UUID) (*store.Session, error) {
	if svc.Network == nil {
		return nil, nil
	}
	s, err := svc.latest(caller, p, id)
	if err != nil || s.Absent == nil {
		return nil, err
	}
	return s, nil
}

// mine hands a session on to a caller who may have it.
func (svc *Service) mine(caller identity.Caller, p permission, s *store.Session) (*store.Session, error) {
	// An engine has the steps of its run, and nothing else of its user's but the files of earlier runs' steps, to resume.
	if !caller.Run.IsZero() && s.Part.Of != caller.Run.Session && (p != toOpen || s.Part.During.IsZero()) {
		return nil, problem.Missing("session", s.ID)
	}
	owner := string(s.Owners.User.ID)
	did := audit.Event{Caller: caller, Action: p.action, Object: audit.Object("session", s.ID), Rule: audit.RuleOwner}
	if isManager(caller, s) && p.managed {
		return s, nil
	}
	if isManager(caller, s) && documents.IsOnlyManaged(s, caller) {
		listed := "it with `starling jobs --proposal " + string(s.Owners.Proposal.ID)
		if s.Array != nil {
			listed = "its runs with `starling jobs --proposal " + string(s.Owners.Proposal.ID) + " --part-of " + s.ID.String()
		}
		return nil, svc.audit.Refuse(did, problem.New(problem.CodeNotFound, "job %s is private; as a manager you can hold, release and cancel it, and list %s`. "+
			"To read it, ask its owner to type `starling share %[1]s`", s.ID, listed))
	}
	if isColleague(caller, s) {
		if did.Rule = audit.RuleShared; p != ToRead && p != toOpen && p != toSeeResult {
			return nil, svc.audit.Refuse(did, problem.New(problem.CodeForbidden, "job %s is shared with you for reading; only its owner, %s, can %s it", s.ID, owner, p.word))
		}
		if p.noted {
			svc.audit.Note(did, accounting.Allowed)
		}
		return s, nil
	}
	if err := svc.may(caller, p, "session", s.ID, owner); err != nil {
		return nil, err
	}
	// A notebook runs code as its owner, with her tokens and her home.
	if (p == toChange || p == toShare || p == toUnshare || p == toUse) && caller.User != owner {
		return nil, svc.audit.Refuse(did, problem.New(problem.CodeForbidden, "only its owner, %s, can %s job %s", owner, p.word, s.ID))
	}
	return s, nil
}

// isManager reports whether the caller manages the proposal that pays for a job.
func isManager(caller identity.Caller, s *store.Session) bool {
	return store.Accepted(s) && caller.Manages(string(s.Owners.Proposal.ID))
}

// isColleague reports whether the caller may read a session only because it is shared with her proposal.
func isColleague(caller identity.Caller, s *store.Session) bool {
	return mayHaveColleagues(caller) && caller.User != string(s.Owners.User.ID) && store.Accepted(s) && caller.ReadsShared(store.SharedWith(s))
}

// mayHaveColleagues reports whether sharing can show the caller more than she sees anyway.
func mayHaveColleagues(caller identity.Caller) bool {
	return (caller.Proposal != "" || len(caller.Proposals)+len(caller.Managed) > 0) && caller.Has(identity.RoleUser) && caller.Run.IsZero() && !caller.SeesAll()
}

// listScope is whose sessions a list has.
type listScope struct {
	own    bool   // all sessions of owner are in it
	owner  string // "": everybody
	shared string // the proposal whose shared sessions are in it; "": none
}

// scopeOf decides whose sessions a caller gets who lists them by a filter.
func (svc *Service) scopeOf(caller identity.Caller, filter SessionFilter) (listScope, error) {
	if caller.Manages(filter.Proposal) { // the filter leaves out all that the proposal doesn't pay for
		return listScope{owner: filter.Owner, own: true}, nil
	}
	if filter.Proposal == "" || caller.SeesAll() {
		user, err := svc.whose(caller, filter.Owner)
		return listScope{owner: user, own: true}, err
	}
	if !mayHaveColleagues(caller) || !caller.IsMember(filter.Proposal) {
		return listScope{}, svc.audit.Refuse(audit.Event{Caller: caller, Action: audit.ActionList, Object: "sessions:proposal:" + filter.Proposal, Rule: audit.RuleShared},
			problem.New(problem.CodeForbidden, "you are not a member of proposal %.100q; `starling whoami` lists yours", filter.Proposal))
	}
	return listScope{owner: caller.User, own: filter.Owner == "" || filter.Owner == caller.User, shared: filter.Proposal}, nil
}

// has reports whether a session is within the scope.
func (scope listScope) has(s *store.Session) bool {
	return scope.own && (scope.owner == "" || scope.owner == string(s.Owners.User.ID)) || scope.shared != "" && store.SharedWith(s) == scope.shared
}

// offerSet reads an offer set on behalf of a caller, with its offers that are kept.
func (svc *Service) offerSet(caller identity.Caller, id identity.UUID) (set *store.OfferSet, sessions []*store.Session, err error) {
	err = svc.Store.View(func(tx *store.Tx) (err error) {
		if set, err = tx.OfferSet(id); err != nil || set == nil {
			return err
		}
		for _, offer := range set.Offers {
			s, err := tx.Session(offer)
			if err != nil {
				return err
			}
			if s != nil && s.Custody.Gone { // its own document says how it stands
				store.ShowAs(s, ivoa.SessionAccepted)
				s.Messages = s.Messages[:len(s.Messages)-1]
			}
			if s != nil {
				sessions = append(sessions, s)
			}
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, nil, err
	case set == nil:
		return nil, nil, problem.Missing("offer set", id)
	}
	if !caller.Run.IsZero() && slices.ContainsFunc(sessions, func(s *store.Session) bool { return s.Part.Of != caller.Run.Session }) {
		return nil, nil, problem.Missing("offer set", id)
	}
	if err := svc.may(caller, ToRead, "offer set", set.ID, set.User); err != nil {
		return nil, nil, err
	}
	return set, sessions, nil
}

// granted finds the session that a grant is for, and the grant: whoever shows it
// may use one connector.
func (svc *Service) granted(grant string, id identity.UUID, connector string) (*store.Session, store.Grant, error) {
	refused := problem.New(problem.CodeForbidden, "this grant is not for connector %s of job %s; ask for a new link", connector, id)
	var s *store.Session
	if err := svc.Store.View(func(tx *store.Tx) (err error) {
		s, err = tx.Session(id)
		return err
	}); err != nil {
		return nil, store.Grant{}, err
	}
	if s == nil {
		return nil, store.Grant{}, refused
	}
	hash := HashOf(grant)
	at := slices.IndexFunc(s.Grants, func(g store.Grant) bool { return g.Connector == connector && g.Hash == hash })
	if at < 0 || s.Grants[at].User != string(s.Owners.User.ID) { // older releases gave operators grants, too
		return nil, store.Grant{}, refused
	}
	return s, s.Grants[at], nil
}

// entered finds the live session that a one-time link leads into, and uses the link
// up.
func (svc *Service) entered(tx *engine.Tx, secret string, id identity.UUID, connector string) (*store.Session, link, error) {
	svc.forgetLinks(tx, id)
	open, hash := svc.state(tx).links[id], HashOf(secret)
	at := slices.IndexFunc(open, func(l link) bool { return l.connector == connector && l.hash == hash })
	if s := tx.Session(id); at >= 0 && s != nil {
		l := open[at]
		svc.keepLinks(tx, id, slices.Delete(open, at, at+1))
		return s, l, nil
	}
	return nil, link{}, problem.New(problem.CodeGone, "this link has already been used, or is more than a minute old; get a new one with starling connect")
}

// mayLend: data are read with a token that is got in exchange for their reader's
// own, and not for that of an operator who acts for her.
func mayLend(caller identity.Caller, s *store.Session) error {
	if owner := string(s.Owners.User.ID); caller.User != owner {
		return problem.New(problem.CodeForbidden, "the data of job %s are read with a token belonging to %s, so only that user can accept the job", s.ID, owner)
	}
	return nil
}

// mayOpenShell: a shell acts as the job's owner, with her tokens and her home, so nobody else gets
// one, whatever else they may do with the job. Nor may it get around a site's rules for commands.
func (svc *Service) mayOpenShell(did audit.Event, s *store.Session) error {
	if did.Caller.User != string(s.Owners.User.ID) || !did.Caller.Run.IsZero() {
		return svc.audit.Refuse(did, problem.New(problem.CodeForbidden, "only the owner of job %s can open a shell in it", s.ID))
	}
	if did.Rule = svc.Policy().RuleOnCommands(); did.Rule != "" {
		return svc.audit.Refuse(did, problem.New(problem.CodeForbidden, "%s doesn't allow shells, because it restricts the commands that jobs run (rule %s)", svc.Name, did.Rule))
	}
	return nil
}

// whose is the user to whom a list is restricted; "" is everybody.
func (svc *Service) whose(caller identity.Caller, asked string) (string, error) {
	if caller.SeesAll() {
		return asked, nil
	}
	if caller.User == "" || asked != "" && asked != caller.User {
		refusal := problem.New(problem.CodeForbidden, "only operators and auditors may list what belongs to others")
		if len(caller.Managed) > 0 {
			refusal.Detail += "; a manager lists her proposal's jobs with --proposal " + caller.Managed[0]
		}
		return "", svc.audit.Refuse(audit.Event{Caller: caller, Action: audit.ActionList, Object: "sessions:" + asked, Rule: audit.RuleOwner}, refusal)
	}
	return caller.User, nil
}

// whoseQueue is whose for the queue and the shares, which the engine of a workflow doesn't see.
func (svc *Service) whoseQueue(caller identity.Caller, asked string) (string, error) {
	if !caller.Run.IsZero() {
		return "", problem.New(problem.CodeForbidden, "a workflow engine's token can't be used to view the queue")
	}
	return svc.whose(caller, asked)
}

func isOperator(caller identity.Caller) bool { return caller.Has(identity.RoleOperator) }

// mayChangeQueue refuses a session's owner the changes that are for operators, and for managers.
func (svc *Service) mayChangeQueue(did audit.Event, c queueChange, held lock) error {
	switch {
	case c.QueueChange == ivoa.QueueFront && c.power < operatorsLock:
		return svc.audit.Refuse(did, problem.New(problem.CodeForbidden, "only operators of %s can move a job to the front of its queue", svc.Name))
	case c.QueueChange != ivoa.QueueRelease || c.power >= held:
		return nil
	case held == managersLock:
		return svc.audit.Refuse(did, problem.New(problem.CodeForbidden, "a manager of its proposal has held the job, so only a manager or an operator can release it"))
	}
	return svc.audit.Refuse(did, problem.New(problem.CodeForbidden, "an operator has held the job, so only an operator of %s can release it", svc.Name))
}

// executorNames are those of all executors, for whoever sees everybody's sessions.
func executorNames(svc *Service, caller identity.Caller) map[identity.UUID]string {
	if !caller.SeesAll() {
		return nil
	}
	names := map[identity.UUID]string{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for id, e := range svc.booking.Executors(tx) {
			names[id] = e.Registration.Name
		}
	})
	return names
}

// peerTimeout is how long another node may take to show a session.
const peerTimeout = 5 * time.Second

// Anywhere reads a session on behalf of a caller, at whichever node has it. That node decides whether the caller may.
func (svc *Service) Anywhere(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error) {
	at := svc.Locate(ctx, id)
	if at.Node == "" || at.Node == svc.Name || at.Lost {
		return svc.Session(ctx, caller, id)
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	s, err := svc.Network.Session(ctx, caller, at.Node, id)
	switch {
	case fanout.HasNone(err):
		return nil, problem.Missing("session", id)
	case err != nil:
		return nil, problem.New(problem.CodeUnavailable, "%s, which has job %s, isn't responding: %v", at.Node, id, err)
	}
	return s, nil
}

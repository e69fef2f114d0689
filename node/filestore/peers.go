package filestore

import (
	"cmp"
	"context"
	"errors"
	"io"
	"path/filepath"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/data/tree"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// Pass is what another node shows to reach a store of this one.
type Pass struct {
	// Hold is the job's. The record has it as pending at that node.
	Hold  accounting.Hold
	Grant string
}

// PeerStore is the part of a store that a job at another node may reach.
type PeerStore struct {
	svc   *Service
	name  string
	store Store
	grant *grant // nil: an older release accepted the job
	event audit.Event
}

// OpenForPeer is Open for a job at another node. The error may be fanout.ErrNoGrant.
func (svc *Service) OpenForPeer(ctx context.Context, pass Pass, name string, want Access) (*PeerStore, error) {
	p := &PeerStore{svc: svc, name: name, event: audit.Event{
		Caller: identity.Caller{User: string(pass.Hold.Owners.User.ID), Via: []identity.NodeName{identity.NodeName(pass.Hold.Node)}},
		Action: audit.ActionStageIn, Object: "session:" + string(pass.Hold.Session), Rule: "grant",
	}}
	if want != ToRead {
		p.event.Action = audit.ActionStageOut
	}
	var err error
	switch p.grant, err = svc.grantOf(ctx, pass); {
	case err != nil:
	case p.grant == nil:
		p.event.Rule = "job of an older release"
		p.store, err = svc.openForOlderJob(pass.Hold.Owners, p.at(""), want)
	default:
		p.event.Caller.User, p.event.Caller.Subject.Issuer = p.grant.User, p.grant.UserIssuer
		p.store, err = svc.Open(p.grant.caller(), p.at(""), want)
	}
	if err != nil {
		return nil, p.refuse("", err)
	}
	p.event.Rule += ", store " + name // so that each store has a record of its own
	return p, nil
}

// grantOf verifies that a grant is this node's, and for the job that shows it. It is nil if the job needs none.
func (svc *Service) grantOf(ctx context.Context, pass Pass) (*grant, error) {
	job, err := identity.ParseUUID(string(pass.Hold.Session))
	if err != nil {
		return nil, fanout.ErrNoGrant
	}
	if pass.Grant == "" {
		if may, err := svc.mayLackGrant(job); may || err != nil {
			return nil, err
		}
	}
	g, err := svc.verify(pass.Grant)
	if owners := pass.Hold.Owners; err != nil || g.Copier != "" || g.Owner != string(owners.User.ID) || g.Proposal != string(owners.Proposal.ID) {
		return nil, fanout.ErrNoGrant
	}
	matches := g.Job == job
	switch {
	case g.Job.IsZero():
		matches, err = svc.bind(g.Serial, job)
	case !matches && g.Runs:
		matches, err = svc.isRun(ctx, job, g.Job, identity.NodeName(pass.Hold.Node))
	}
	if err != nil || !matches {
		return nil, cmp.Or(err, fanout.ErrNoGrant)
	}
	return g, nil
}

// bind ties a grant to the first job that uses it, and reports whether that is this one.
func (svc *Service) bind(serial, job identity.UUID) (bool, error) {
	var first identity.UUID
	read := func(tx *store.Tx) (err error) {
		first, err = tx.GrantJob(serial)
		return err
	}
	if err := svc.node.Store.View(read); err != nil || !first.IsZero() {
		return first == job, err
	}
	expired := svc.node.Now().Add(-scheduling.SpanOf(grantLifetime))
	if err := svc.node.Store.Submit(func(tx *store.Tx) error { return tx.BindGrant(serial, job, expired) }, nil).Wait(); err != nil {
		if svc.node.PeerKeeper != nil { // the peer can get no other grant without its user
			return false, problem.New(problem.CodeUnavailable, "%s can't record the use of the job's grant at present", svc.node.Name)
		}
		return false, nil // as with a full disk: the peer gets a grant that names the job, and needs no write
	}
	err := svc.node.Store.View(read)
	return first == job, err
}

// isRun reports whether a peer's job is a run of an array that hasn't ended. A site that keeps no jobs in the record is
// believed about its own arrays.
func (svc *Service) isRun(ctx context.Context, job, array identity.UUID, peer identity.NodeName) (is bool, err error) {
	err = svc.node.Record.View(ctx, func(view accounting.View) error {
		if ended, err := ledger.FindOutcome(view, array); ended != nil || err != nil {
			return err
		}
		run, err := ledger.FindCustody(view, job)
		is = run == nil && array.Owner() == peer.Tag() || run != nil && string(run.RunOf) == array.String()
		return err
	})
	return is, err
}

func (p *PeerStore) at(path string) ivoa.Stored {
	return ivoa.Stored{Node: string(p.svc.node.Name), Store: p.name, Path: path}
}

func (p *PeerStore) allow(path string) {
	event := p.event
	event.Reason = p.at(path).Location().String()
	p.svc.audit.Note(event, accounting.Allowed)
}

func (p *PeerStore) refuse(path string, err error) error {
	if event := p.event; isPermanent(err) || errors.Is(err, fanout.ErrNoGrant) {
		event.Reason = p.at(path).Location().String() + ": " + cmp.Or(problem.Reason(err), err.Error())
		p.svc.audit.Note(event, accounting.Denied)
	}
	return err
}

var errNotNamed = problem.New(problem.CodeForbidden, "the job's request doesn't name this place")

// Read is ReadForExecutor.
func (p *PeerStore) Read(ctx context.Context, path string) (*Content, error) {
	if p.grant != nil {
		if _, covered := p.grant.top(fanout.Read, p.name, path); !covered {
			return nil, p.refuse(path, errNotNamed)
		}
	}
	p.allow(path)
	return ReadForExecutor(ctx, p.store, path)
}

// Write takes one file from a node that sends no batches, and so knows no grants.
func (p *PeerStore) Write(ctx context.Context, path string, body io.Reader, size int64) error {
	if p.grant != nil {
		return p.refuse(path, errNotNamed)
	}
	p.allow(path)
	_, err := p.store.Write(ctx, path, body, size)
	return err
}

// Unpack is Store.Unpack. It follows no link that the job can have written, since that might lead out of its places.
func (p *PeerStore) Unpack(ctx context.Context, b Batch, archive io.Reader) error {
	if p.grant != nil {
		if top, covered := p.grant.top(fanout.Write, p.name, b.Dir); covered {
			b.Dir = top
		} else if !p.grant.has(keyOf(useParent, p.name, b.Dir)) {
			return p.refuse(b.Dir, errNotNamed)
		}
		b.check = p.checkEntry
	}
	p.allow(b.Dir)
	return p.store.Unpack(ctx, b, archive)
}

func (p *PeerStore) checkEntry(e tree.Entry) error {
	switch top, covered := p.grant.top(fanout.Write, p.name, e.Path); {
	case !covered:
		return p.refuse(e.Path, errNotNamed)
	case e.Kind == tree.Link && e.Path == top && !filepath.IsAbs(e.Target): // stores follow no absolute links
		return p.refuse(e.Path, problem.New(problem.CodeForbidden, "%s is a link that leads out of the results: send the file itself, or its directory", quoted(e.Path)))
	}
	return nil
}

// Ability is AbilityOf the store.
func (p *PeerStore) Ability(r Resume) fanout.Ability { return AbilityOf(p.store, r) }

// AbilityOf says what a store takes, and how much it has of a large file.
func AbilityOf(s Store, r Resume) fanout.Ability {
	if t, ok := s.(directory); ok {
		return fanout.Ability{Batches: true, Links: true, Received: t.Received(r)}
	}
	return fanout.Ability{Batches: true}
}

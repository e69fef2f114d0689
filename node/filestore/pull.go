package filestore

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/data/transfer"
	"starling/node/problem"
)

// A file goes from one site to another without a job like this: its user gets a grant from the source's node that names
// the target's node, and gives it to that node, which fetches the file.

// copyGrantLifetime is how long after the user's request a transfer can begin or resume. No job's end revokes such a grant.
const copyGrantLifetime = time.Hour

// grantCopy lets another node read places that the caller could download.
func (svc *Service) grantCopy(caller identity.Caller, r fanout.GrantRequest) (a fanout.GrantAnswer, err error) {
	g := &grant{
		Copier: r.Copier, Proposal: caller.Proposal,
		User: caller.User, UserIssuer: caller.Subject.Issuer, Groups: caller.Groups, Proposals: caller.Proposals, Outsider: caller.Outsider,
	}
	for _, p := range r.Places {
		if p.Use != fanout.Read || p.Prefix || p.At().Node != string(svc.node.Name) {
			return a, problem.New(problem.CodeInvalid, "a grant for a copy is for reading places starling://%s/STORE/PATH", svc.node.Name)
		}
		if _, err := svc.OpenDirectly(caller, p.At(), ToRead); err != nil {
			return a, err
		}
		g.add(p)
	}
	a.Findings = make([]fanout.Finding, len(r.Places))
	a.Grant, err = svc.signFor(g, copyGrantLifetime)
	return a, err
}

// OpenForCopier is OpenForPeer for a node that copies for a user. The error may be fanout.ErrNoGrant.
func (svc *Service) OpenForCopier(peer identity.NodeName, signed, name string) (p *PeerStore, err error) {
	p = &PeerStore{svc: svc, name: name, event: audit.Event{
		Caller: identity.Caller{Via: []identity.NodeName{peer}}, Action: audit.ActionStageIn, Object: "store:" + name, Rule: "grant for a copy",
	}}
	if p.grant, err = svc.verify(signed); err != nil || p.grant.Copier != peer {
		return nil, p.refuse("", fanout.ErrNoGrant)
	}
	p.event.Caller.User, p.event.Caller.Subject.Issuer = p.grant.User, p.grant.UserIssuer
	if p.store, err = svc.OpenDirectly(p.grant.caller(), p.at(""), ToRead); err != nil {
		return nil, p.refuse("", err)
	}
	return p, nil
}

// Pull is an Upload whose content comes from a store of another node. It resumes as that does. Progress is told
// how many bytes the store has.
func (svc *Service) Pull(ctx context.Context, from ivoa.Stored, signed string, to Store, u Upload, progress func(int64)) error {
	var g grant // the source's node verifies it
	if _, _, err := jwt.NewParser().ParseUnverified(signed, &g); err != nil || g.User != u.User {
		return problem.New(problem.CodeForbidden, "the grant for %s isn't yours", from.Location())
	}
	if svc.node.Network == nil {
		return problem.New(problem.CodeNotFound, "there is no node %s in this federation", from.Node)
	}
	offset, err := u.Received(ctx, to)
	if err != nil || offset == u.Size {
		return err
	}
	wanted := fanout.StoredFile{Grant: signed, At: from}
	wantedSize := u.Size
	if u.SHA256 == "" {
		wanted.Trailer, wantedSize = &fanout.Listed{Bytes: u.Size, Modified: u.Modified}, u.Size+transfer.TrailerSize
	}
	version, size, err := svc.node.Network.StoredVersion(ctx, wanted)
	if err != nil {
		return unpulled(from, err)
	}
	if size != wantedSize {
		return ErrChecksum
	}
	retry := transfer.Retry{Tries: 4, MinBackoff: time.Second, MaxBackoff: 10 * time.Second, Temporary: func(err error) bool {
		return errors.As(err, new(fanout.NoAnswer))
	}}
	content := transfer.NewReader(ctx, retry, time.Minute, offset, func(ctx context.Context, offset int64) (io.ReadCloser, error) {
		wanted.Version, wanted.From = version, offset
		return svc.node.Network.StoredFile(ctx, wanted)
	})
	defer content.Close()
	return u.Write(ctx, to, offset, &pulled{content, from, offset, progress})
}

// pulled counts the bytes of a file that comes from another node, and explains its errors.
type pulled struct {
	io.Reader
	from     ivoa.Stored
	at       int64
	progress func(int64)
}

func (p *pulled) Read(b []byte) (int, error) {
	n, err := p.Reader.Read(b)
	p.at += int64(n)
	p.progress(p.at)
	if err != nil && err != io.EOF {
		err = unpulled(p.from, err)
	}
	return n, err
}

func unpulled(from ivoa.Stored, err error) error {
	if errors.Is(err, fanout.ErrNoGrant) {
		return problem.New(problem.CodeForbidden, "node %s doesn't accept the grant for %s; ask it for a new one", from.Node, from.Location())
	}
	return problem.New(problem.CodeUnavailable, "%s can't be fetched from its node: %v", from.Location(), err)
}

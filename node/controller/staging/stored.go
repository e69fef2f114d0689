package staging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/data/blob"
	"starling/node/data/tree"
	"starling/node/filestore"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
)

// What lies in a store of this node is read there. What lies at another node is brought here
// once for each version of it, and kept as what its user has sent is.

// roleStored is the role of such files: each is called by its location and version.
const roleStored = "stored"

// stored opens what a session reads from a store.
func (svc *Service) stored(ctx context.Context, s *store.Session, at ivoa.Stored) (*File, error) {
	if identity.NodeName(at.Node) == svc.node.Name {
		return svc.openStored(ctx, s, at)
	}
	if svc.node.UserFiles == nil {
		return nil, errNoFiles
	}
	if svc.node.Network == nil {
		return nil, problem.New(problem.CodeGone, "%s is at node %s, which is unreachable", at.Location(), at.Node)
	}
	if err := svc.awaitRecord(ctx); err != nil {
		return nil, svc.away(at, err)
	}
	wanted := fanout.StoredFile{Hold: string(store.HoldOf(s)), At: at}
	for range mostVersions {
		var version string
		var bytes int64
		err := svc.stores.WithGrant(ctx, s, identity.NodeName(at.Node), []fanout.Place{{Location: at.Location(), Use: fanout.Read}}, func(grant string) (err error) {
			wanted.Grant = grant
			version, bytes, err = svc.node.Network.StoredVersion(ctx, wanted)
			return err
		})
		if err != nil {
			return nil, svc.away(at, err)
		}
		kept := blob.File{Attempt: blob.Owner(string(s.Owners.User.ID)), Role: roleStored, Name: at.Location().Unredacted() + "\x00" + version}
		file, err := svc.node.UserFiles.Whole(kept)
		if err != nil {
			return nil, err
		}
		if file != nil {
			return &File{ReadSeekCloser: file, Version: version}, nil
		}
		of := wanted
		of.Version = version
		if err := svc.await(ctx, &borrowing{file: kept, from: at.Node, name: at.Path, get: func(ctx context.Context) error {
			return svc.borrow(ctx, kept, of, bytes)
		}}); err != nil {
			return nil, err
		}
	}
	return nil, svc.away(at, errors.New("it keeps changing while it is read"))
}

// mostVersions of a file that changes while it is read are brought here before an executor is
// told to ask again.
const mostVersions = 3

func (svc *Service) away(at ivoa.Stored, err error) error {
	if errors.As(err, new(fanout.Final)) {
		return problem.New(problem.CodeGone, "%s can't be read: %v", at.Location(), err)
	}
	return svc.notYet(at.Node, err, fmt.Sprintf("%s is unavailable at present: %v", at.Location(), err))
}

// awaitRecord waits until the record has this node's sessions, since the node of a file looks them up there.
func (svc *Service) awaitRecord(ctx context.Context) error {
	if err := svc.node.Barrier(ctx); err != nil {
		return fanout.NoAnswer{Cause: err}
	}
	return nil
}

// notYet says that a file didn't come from a node. It has a verdict if the cause will pass, so that the job waits for that.
func (svc *Service) notYet(node string, err error, detail string) error {
	p := &problem.Problem{Code: problem.CodeUnavailable, Detail: detail}
	switch isAway := errors.As(err, new(fanout.NoAnswer)) || errors.As(err, new(fanout.Temporary)); {
	case isAway && svc.node.IsMember(identity.NodeName(node)):
		p.Code = problem.CodeUnreachable
	case errors.Is(err, blob.ErrFull):
		p.Verdict = verdict.Because(verdict.InputDown, string(svc.node.Name)+" has no room for one of its inputs")
	}
	return p
}

// openStored opens what is in a store of this node, for one of its sessions.
func (svc *Service) openStored(ctx context.Context, s *store.Session, at ivoa.Stored) (*File, error) {
	place, err := svc.stores.OpenFor(s, at, filestore.ToRead)
	if err != nil {
		return nil, err
	}
	content, err := filestore.ReadForExecutor(ctx, place, at.Path)
	if err != nil {
		return nil, err
	}
	return &File{ReadSeekCloser: content, Version: content.Version}, nil
}

// borrow gets a version of a file, from where an earlier transfer ended.
func (svc *Service) borrow(ctx context.Context, kept blob.File, of fanout.StoredFile, bytes int64) error {
	of.From = svc.begun(kept)
	began := time.Now()
	body, err := svc.node.Network.StoredFile(ctx, of)
	if err != nil {
		return err
	}
	defer body.Close()
	have, err := svc.node.UserFiles.Put(kept, blob.Piece{Offset: of.From, Body: body, Bytes: bytes, Whole: true, Limit: math.MaxInt64})
	if err == nil && have < bytes {
		err = fmt.Errorf("%d of %d bytes came", have, bytes)
	}
	if err == nil {
		svc.dispatch.LearnTransfer(of.At.Node, bytes-of.From, time.Since(began))
	}
	return err
}

// LendStored opens what is in a store for another node that has a session which names it, or copies it for its user. The error is for users.
func (svc *Service) LendStored(ctx context.Context, peer identity.NodeName, f fanout.StoredFile) (io.ReadSeekCloser, string, error) {
	var file *filestore.Content
	var place *filestore.PeerStore
	var err error
	if f.Hold == "" {
		place, err = svc.stores.OpenForCopier(peer, f.Grant, f.At.Store)
	} else {
		hold, unheld := svc.record.PendingHold(ctx, peer, f.Hold)
		if unheld != nil {
			return nil, "", errors.New(problem.Reason(unheld))
		}
		place, err = svc.stores.OpenForPeer(ctx, filestore.Pass{Hold: hold, Grant: f.Grant}, f.At.Store, filestore.ToRead)
	}
	if err == nil {
		file, err = place.Read(ctx, f.At.Path)
	}
	if errors.Is(err, fanout.ErrNoGrant) {
		return nil, "", err
	}
	var told *problem.Problem
	if errors.As(err, &told) {
		if told.Code == problem.CodeUnavailable {
			return nil, "", fanout.Temporary(told.Detail)
		}
		return nil, "", fanout.Final(told.Detail)
	}
	if err != nil {
		return nil, "", errors.New(cmp.Or(problem.Reason(err), "it can't be read"))
	}
	if f.Trailer == nil {
		return file, file.Version, nil
	}
	trailed, err := file.WithTrailer(ctx, tree.Entry{Size: f.Trailer.Bytes, Modified: f.Trailer.Modified})
	if err != nil {
		_ = file.Close() // it was only opened
		return nil, "", fanout.Final(cmp.Or(problem.Reason(err), "it can't be read"))
	}
	return trailed, file.Version, nil
}

package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"starling/accounting"
	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/wire"
	"starling/consensus"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/booking"
	"starling/node/cluster"
	"starling/node/foreign"
	"starling/node/problem"
)

// LogStatus answers GET /federation/log.
func (s *nodeHandlers) LogStatus(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, s.Broker.LogStatus())
}

// LeaveFederation answers POST /federation/leave: this node goes for good, and then stops.
func (s *nodeHandlers) LeaveFederation(v *web.Context) error {
	q := v.Query("force")
	force := q.Flag("force")
	if q.Err != nil {
		return q.Err
	}
	return s.govern(v, audit.ActionLeave, "node:"+string(s.Node), func(ctx context.Context) error {
		if err := s.handOverUploads(ctx, force); err != nil {
			return err
		}
		if err := s.Broker.PrepareToLeave(); err != nil {
			return err
		}
		return s.Members.Leave(ctx, s.Broker.Unfinished(), force)
	}, v.Nothing)
}

// handOverUploads refuses to take the last copy of a job's uploads away, unless it is forced.
func (s *nodeHandlers) handOverUploads(ctx context.Context, force bool) error {
	if !force && s.Broker.Unfinished() > 0 { // the node won't leave
		return nil
	}
	stranded, err := s.Broker.HandOverUploads(ctx)
	switch {
	case force:
		return nil
	case stranded > 0:
		return fmt.Errorf("%w: %d of other sites' jobs need uploads of which no other node has a copy yet; try again later, or let them fail with starling leave --force",
			cluster.ErrRefused, stranded)
	}
	return err
}

// RemoveNode answers DELETE /federation/nodes/{name}: a node that is gone for good is
// taken out, here and, unless another node asks, at all the others.
func (s *nodeHandlers) RemoveNode(v *web.Context) error {
	name := v.Param("name")
	if err := identity.NodeName(name).Validate(); err != nil {
		return web.Invalid("name", err.Error())
	}
	var list []remembering
	return s.govern(v, audit.ActionExpel, "node:"+name, func(ctx context.Context) error {
		err := s.Members.Expel(ctx, name)
		if v.Peer == "" && err == nil {
			s.Broker.CloseFor(identity.NodeName(name))
		}
		if v.Peer != "" || s.Peers == nil || err != nil && !errors.Is(err, cluster.ErrUnknown) {
			return err
		}
		var known bool
		if known, list = s.forgetElsewhere(ctx, v, name); known || err == nil {
			return nil
		}
		for _, silent := range list { // who may know it
			err = fmt.Errorf("%w; %s doesn't say whether it knows it: %s", err, silent.Node, silent.Detail)
		}
		return err
	}, func() error {
		if len(list) > 0 {
			return v.AnswerJSON(http.StatusOK, departed{Remembering: list})
		}
		return v.Nothing()
	})
}

// govern lets operators change who is in the federation, and puts on record that they
// did.
func (s *nodeHandlers) govern(v *web.Context, action audit.Action, object string, do func(ctx context.Context) error, answer func() error) error {
	if err := s.Broker.Permit(v.Request().Context(), v.Caller, action, object); err != nil {
		return err
	}
	if s.Members == nil {
		return &web.Fault{Status: http.StatusConflict, Code: "conflict", OfNode: true, Detail: problem.ThisNode + " belongs to no federation: it was started without --gossip and --raft"}
	}
	err := do(v.Request().Context())
	var said *web.Fault // of the request
	switch {
	case err == nil:
		return answer()
	case errors.As(err, &said):
		return err
	case errors.Is(err, cluster.ErrRefused):
		return &web.Fault{Status: http.StatusConflict, Code: "conflict", Detail: err.Error()}
	case errors.Is(err, cluster.ErrUnknown):
		return &web.Fault{Status: http.StatusNotFound, Code: "not-found", Detail: err.Error()}
	default:
		return &web.Fault{Status: http.StatusServiceUnavailable, Code: "unavailable", Retry: 5 * time.Second,
			Detail: err.Error() + ". Nothing is lost; try again"}
	}
}

// nodeHandlers answers for how the federation's nodes are, and who is one of them.
type nodeHandlers struct {
	*web.Service
	Node       identity.NodeName
	Broker     Operation
	Members    Federation  // nil: this node is alone
	Peers      proxy.Peers // likewise
	Authorizer proxy.Authorizer
	Pause      time.Duration // between looks at nodes that are followed
	Heartbeat  time.Duration // of a silent event stream
	Board      nodeBoard
}

// Operation says how the node is, and who may decide about it.
type Operation interface {
	Permitter
	Revoker
	Finaliser
	NameAssigner
	Approver
	Status
}

// Status is the state of the node as a whole.
type Status interface {
	Ready() []string    // what is wrong, in words; empty: ready
	Warnings() []string // what isn't well, though the node takes work
	LogStatus() consensus.Status
	// Digest is how this node is now, and what it can do and asks for it.
	Digest() (digest.Fast, digest.Slow)
	Brokers() []*foreign.Broker // of other makes
	// Maintenance takes executors, or the whole node, out of service for a time.
	Maintenance() booking.MaintenanceOrders
	// DiskUse says who uses the node's disks. Its caller must see all.
	DiskUse(ctx context.Context) (wire.DiskUse, error)
	Unfinished() int // sessions that were accepted and have not ended
	// PrepareToLeave gives back what only this node could spend.
	PrepareToLeave() error
	// HandOverUploads has others copy the uploads that their jobs need, and returns how many jobs still lack some.
	HandOverUploads(ctx context.Context) (stranded int, err error)
	// CloseFor closes what a node that was taken out has open on record, in its own time.
	CloseFor(node identity.NodeName)
}

// Permitter authorises and audits what operators do.
type Permitter interface {
	// Permit says whether a caller may do what only operators may, or read what is for
	// those who see everything, and puts it on record. Objects are "kind:name".
	Permit(ctx context.Context, caller identity.Caller, action audit.Action, object string) error
	// RefuseRole records that a caller has none of the roles that an action needs, and returns the refusal.
	RefuseRole(caller identity.Caller, did audit.Event, roles ...identity.Role) error
}

// Revoker records revocations.
type Revoker interface {
	// Revoke writes to the record that a node's certificate is good for nothing.
	Revoke(ctx context.Context, caller identity.Caller, order accounting.RevokeCertificate) error
}

// Federation is the node's place among others.
type Federation interface {
	// Trouble is what keeps this node from being one of them; nil: nothing does.
	Trouble() error
	// Members are all nodes, this one included.
	Members() []wire.Member
	// Known are those that gossip knows of, with their digests.
	Known() []digest.Known
	// Leave takes this node out of the federation, after which it stops; Expel
	// takes out another that is gone for good. Errors are cluster.ErrRefused,
	// which force overrules where it is for the sake of unfinished sessions,
	// cluster.ErrUnknown, or that nobody can decide it now.
	Leave(ctx context.Context, unfinished int, force bool) error
	Expel(ctx context.Context, node string) error
	// Revocations are the certificates that are good for nothing any more. Revoke
	// adds some of a node, on behalf of a user; record writes each. Errors are as
	// above.
	Revocations() []accounting.RevokeCertificate
	Revoke(ctx context.Context, r wire.Revocation, by string, record func(context.Context, accounting.RevokeCertificate) error) (wire.Exclusion, error)
}

package api

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"net/http"

	"starling/accounting"
	"starling/api/internal/web"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/cluster"
	"starling/node/record"
)

type revocationList struct {
	Revocations []accounting.RevokeCertificate `json:"revocations"`
}

// Revocations answers GET /federation/revocations: which certificates of nodes are
// good for nothing any more.
func (s *nodeHandlers) Revocations(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	if s.Members == nil {
		return v.AnswerJSON(http.StatusOK, revocationList{Revocations: []accounting.RevokeCertificate{}})
	}
	return v.AnswerJSON(http.StatusOK, revocationList{s.Members.Revocations()})
}

// Revoke answers POST /federation/revocations: a node's certificates are good for
// nothing any more.
func (s *nodeHandlers) Revoke(v *web.Context) error {
	var order wire.Revocation
	var out wire.Exclusion
	return s.govern(v, audit.ActionRevoke, "certificate:new", func(ctx context.Context) (err error) {
		if err := v.OnlyJSON(); err != nil {
			return err
		}
		if err := v.DecodeJSON(&order, json.RejectUnknownMembers(true)); err != nil {
			return err
		}
		if err := identity.NodeName(order.Node).Validate(); err != nil {
			return web.Invalid("node", err.Error())
		}
		out, err = s.Members.Revoke(ctx, order, v.Caller.User, func(ctx context.Context, one accounting.RevokeCertificate) error {
			return s.revoke(ctx, v, one)
		})
		return err
	}, func() error {
		if out.Pending {
			return v.AnswerJSON(http.StatusAccepted, out)
		}
		return v.AnswerJSON(http.StatusOK, out)
	})
}

// revoke records a revocation. The error is a *cluster.Unapproved while that waits for a second site.
func (s *nodeHandlers) revoke(ctx context.Context, v *web.Context, one accounting.RevokeCertificate) error {
	if !s.Broker.TakesApprovals() {
		return s.Broker.Revoke(ctx, v.Caller, one)
	}
	certificate := accounting.Certificate{Node: one.Node, Fingerprint: one.Fingerprint}
	decision, err := s.move(ctx, v, record.Proposal{Motion: accounting.Motion{Revoke: &certificate}, Reason: one.Reason})
	if err != nil || decision.InEffect {
		return err
	}
	return &cluster.Unapproved{Advice: append(decision.Messages,
		fmt.Sprintf("the command for that is: starling nodes revoke %s --fingerprint %s", one.Node, one.Fingerprint))}
}

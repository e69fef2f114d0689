package site

import (
	"context"

	"starling/api/despatch"
	"starling/node/store"
)

// QueueOf returns where a batch system gets a job now. What the policy has chosen outranks the account of localUsers. The
// error is that of localusers.Map.Find.
func (n *Node) QueueOf(ctx context.Context, s *store.Session) (despatch.Queue, error) {
	if n.LocalUsers == nil {
		return s.Queue, nil
	}
	mapped, err := n.LocalUsers.Find(ctx, string(s.Owners.User.ID), string(s.Owners.Proposal.ID))
	return s.Queue.Or(mapped), err
}

package staging

import (
	"context"

	"starling/federation/identity"
	"starling/node/problem"
)

// sender is whose files a caller sends and reads: her own, and nobody else's.
func (svc *Service) sender(caller identity.Caller) (string, error) {
	if svc.node.UserFiles == nil {
		return "", errNoFiles
	}
	if caller.User == "" {
		return "", problem.New(problem.CodeForbidden, "only users can upload files, and you don't have the 'user' role")
	}
	return caller.User, nil
}

// borrower is for whom another node may read a file: the owner of a session that was
// accepted there and has not ended, by its hold in the record; or of one whose uploads it keeps.
func (svc *Service) borrower(ctx context.Context, peer identity.NodeName, hold string) (user string, err error) {
	if svc.node.UserFiles == nil {
		return "", errNoFiles
	}
	if user := svc.keeperOf(ctx, peer, hold); user != "" {
		return user, nil
	}
	h, err := svc.record.PendingHold(ctx, peer, hold)
	return string(h.Owners.User.ID), err
}

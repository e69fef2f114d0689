package offers

import (
	"context"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/blob"
	"starling/node/store"
	"starling/node/verdict"
)

// needSent objects to files that should have been sent to this node, and aren't here, or to
// a node that nobody knows. What another node has, that one looks at.
func (q *Inquiry) needSent(ctx context.Context, caller identity.Caller) {
	if q.Purpose == ToPlace { // its keepers have them
		return
	}
	object := func(template string, f ivoa.SentFile) {
		if q.isKeptForArray(ctx, caller, f) {
			return
		}
		q.Hopeless = true
		q.object(verdict.Unfit, ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageResourceNotFound,
			template, "file", f.Name, "sha256", f.SHA256, "node", f.Node))
	}
	for _, s := range q.Staging {
		f, uploaded := s.Location.Upload()
		if !uploaded {
			continue
		}
		if node := identity.NodeName(f.Node); node != q.svc.Name {
			known := false
			if q.svc.Network != nil {
				_, known = q.svc.Network.Owner(node.Tag())
			}
			if !known {
				object("file {file} was sent to {node}, which is not in this federation", f)
			}
			continue
		}
		there := false
		if q.svc.UserFiles != nil {
			_, there = q.svc.UserFiles.Touch(blob.OfUser(caller.User, f.SHA256), f.SHA256)
		}
		if !there {
			object("file {file} is not at {node}: send it with PUT /uploads/{sha256}", f)
		}
	}
}

// isKeptForArray reports whether the request is for a run of the caller's array, and that array's keepers have a file.
func (q *Inquiry) isKeptForArray(ctx context.Context, caller identity.Caller, f ivoa.SentFile) bool {
	id, err := identity.ParseUUID(q.Request.PartOf)
	if err != nil {
		return false
	}
	array, _ := q.svc.Kept(ctx, id) // without the record, the array asks again
	return array != nil && len(array.Keepers) > 0 && string(array.Owners.User.ID) == caller.User &&
		(store.HasItemList(array.Described) || // which only its keepers can read
			slices.ContainsFunc(store.SentFiles(array.Described), func(kept ivoa.SentFile) bool { return kept.SHA256 == f.SHA256 }))
}

package filestore

import (
	"errors"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/fanout"
	"starling/node/problem"
)

// A store with asUser has no Place. The node only decides whom it serves, and a job mounts it with the rights of its login.

// ErrAsUser is the refusal of all that would need the node to open such a store.
func ErrAsUser(at ivoa.Stored) error {
	p := problem.New(problem.CodeForbidden, "only jobs at %s can use the store %s, under their users' own logins: name it in --workdir or --data, and copy or list files in the job",
		at.Node, at.Store)
	p.Field = wire.FieldAsUser
	return p
}

// isAsUser reports whether an error of Open says only that.
func isAsUser(err error) bool {
	p, is := errors.AsType[*problem.Problem](err)
	return is && p.Field == wire.FieldAsUser
}

// findAsUser is what can be said of a place in such a store. A node that doesn't know the kind must not let a job read it elsewhere.
func findAsUser(p fanout.Place) fanout.Finding {
	if p.Use == fanout.Mount {
		return fanout.Finding{AsUser: true}
	}
	return fanout.Finding{AsUser: p.Use == fanout.Read, Refused: true, Reason: reasonOf(ErrAsUser(p.At()))}
}

package dispatch

import (
	"crypto/subtle"
	"fmt"

	"starling/api/despatch"
	"starling/federation/text"
	"starling/node/problem"
)

// checkShared refuses an executor whose shared directory isn't this node's. It takes the marker out of the registration,
// which others can read.
func (svc *Service) checkShared(r *despatch.Registration) error {
	r.Outage = text.Line(r.Outage, maxTrouble)
	theirs, ours := r.Shared, svc.Shared
	if theirs == nil {
		return nil
	}
	var err error
	if ours.Marker, err = svc.SharedMarker(); err != nil {
		return err
	}
	var wrong string
	switch {
	case ours.Directory == "":
		wrong = "this node has no shared.directory: set it in the node's configuration too, or remove it from the executor's"
	case theirs.Directory != ours.Directory:
		wrong = fmt.Sprintf("shared.directory is %s at this node, and must be the same path at the executor", ours.Directory)
	case subtle.ConstantTimeCompare([]byte(theirs.Marker), []byte(ours.Marker)) != 1:
		wrong = fmt.Sprintf("the executor's %s is not the same directory as the node's: their \"marker\" files differ. Is its file system mounted there?", ours.Directory)
	default:
		r.Shared = &despatch.Shared{Directory: ours.Directory, Outage: text.Line(theirs.Outage, maxTrouble), Lacks: text.Line(theirs.Lacks, maxTrouble)}
		return nil
	}
	return &problem.Problem{Code: problem.CodeInvalid, Field: "/shared", Detail: wrong}
}

package localnames

import "starling/federation/identity"

// couldReachNamesake reports whether a caller could open the jobs and files of a local user who hasn't been renamed.
func couldReachNamesake(caller identity.Caller) bool {
	return caller.Namespace == "" && caller.Has(identity.RoleUser)
}

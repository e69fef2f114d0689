package accounting

import "strings"

const localScheme = "local:"

// ActionRename is the action of an audit record that gives a session to a user of its site's own key. The record has
// the id and the time of the session, and the user's present name.
const ActionRename = "rename"

// LocalPrefix begins the names of the users and proposals for which only a site's own key vouches.
func LocalPrefix(site NodeName) string { return localScheme + string(site) + ":" }

// CutLocal splits a name that begins with a LocalPrefix.
func (id OwnerID) CutLocal() (site NodeName, plain OwnerID, local bool) {
	rest, prefixed := strings.CutPrefix(string(id), localScheme)
	name, rest, _ := strings.Cut(rest, ":")
	if !prefixed || rest == "" {
		return "", id, false
	}
	return NodeName(name), OwnerID(rest), true
}

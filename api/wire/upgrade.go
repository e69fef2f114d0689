package wire

import (
	"strings"
)

// An Upgrade is one that hasn't been finalised.
type Upgrade struct {
	Version    int      `json:"version"` // of the commands that the log takes
	Newest     int      `json:"newest"`  // of those that this node knows
	OlderNodes []string `json:"olderNodes,omitempty"`
}

// Advice tells an operator what is left to do.
func (u Upgrade) Advice() string {
	if len(u.OlderNodes) == 0 {
		return "All nodes are upgraded, and can still go back. New features are off until an operator runs: starling nodes finalise"
	}
	return "New features are off until all nodes are upgraded (not yet: " + strings.Join(u.OlderNodes, ", ") + ") and an operator runs: starling nodes finalise"
}

// Finalised is the answer to Finalise.
type Finalised struct {
	Version   int  `json:"version"`             // of the log's commands
	Duplicate bool `json:"duplicate,omitempty"` // there was nothing to finalise
}

// AssignName is an operator's word on a name.
type AssignName struct {
	User string `json:"user"`
	To   string `json:"to"` // "own-key" or "issuer"
}

// AssignedName is the result of an AssignName.
type AssignedName struct {
	Owner string `json:"owner"`
	// Left is the directory in the owner's home with the files whose paths were taken.
	Left string `json:"left,omitempty"`
}

// NoSuchPath is how every release says that it lacks a route. Its code is that of any missing thing, so the words must stay.
const NoSuchPath = "there is no such path"

// LacksRoute reports whether a problem comes from a node that is too old for the request's route.
func LacksRoute(status int, detail string) bool {
	return status == 404 && strings.Contains(detail, NoSuchPath)
}

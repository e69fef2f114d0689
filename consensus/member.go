package consensus

import (
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// Voters are chosen here, not by raft-autopilot: that gives every stable server a vote and removes
// dead ones. Here a few nodes vote, and dead ones stay members.

// A Member is what is known of a node beside the log: what gossip carries.
type Member struct {
	Node string
	// Server is the id of its log now; "" if it isn't known.
	Server string
	// Address is where its log is reached now; "" if it isn't known.
	Address string
	// Alive is whether it is there, and Since for how long it is, or is not.
	Alive bool
	Since time.Time
	// Applied is the log's last entry that its state had when it last said so.
	Applied uint64
	// CommandVersion is the newest version of commands that it understands.
	CommandVersion int
}

// Is reports whether the member is a server, and alive.
func (m Member) Is(s Server) bool {
	return m.Node == s.Node && m.Alive && (m.Server == "" || m.Server == s.ID)
}

// commonVersion is what all servers understand, if this one understands so much. One
// that was never heard of may be of the first version.
func commonVersion(own int, servers []Server, self string, members []Member) int {
	heard := make(map[string]int, len(members))
	for _, m := range members {
		heard[m.Node] = m.CommandVersion
	}
	common := own
	for _, s := range servers {
		if s.ID != self {
			common = min(common, max(1, heard[s.Node]))
		}
	}
	return common
}

// A Server is one member of the log.
type Server struct {
	ID      string `json:"id"`      // the node's name and the mark of its log file
	Node    string `json:"node"`    // the node's name
	Address string `json:"address"` // of its stream layer
	Voter   bool   `json:"voter"`   // a replica otherwise
}

// nodeOf is the name of the node that a server's id names.
func nodeOf(id string) string {
	if i := strings.LastIndexByte(id, '.'); i >= 0 {
		return id[:i]
	}
	return id
}

// serversOf are the members of a configuration.
func serversOf(c raft.Configuration) (list []Server) {
	for _, s := range c.Servers {
		_, address := parseAddress(s.Address)
		list = append(list, Server{ID: string(s.ID), Node: nodeOf(string(s.ID)), Address: address, Voter: s.Suffrage == raft.Voter})
	}
	return list
}

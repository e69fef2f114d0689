package consensus

import (
	"strings"

	"github.com/hashicorp/raft"
)

// serverAddress is such an address.
func serverAddress(id, address string) raft.ServerAddress {
	return raft.ServerAddress(id + "@" + address)
}

// parseAddress is destination backwards.
func parseAddress(d raft.ServerAddress) (id, address string) {
	id, address, _ = strings.Cut(string(d), "@")
	return id, address
}

package votes

import (
	"strings"

	"github.com/hashicorp/raft"
)

// ServerAddress is such an address.
func ServerAddress(id, address string) raft.ServerAddress {
	return raft.ServerAddress(id + "@" + address)
}

// ParseAddress is destination backwards.
func ParseAddress(d raft.ServerAddress) (id, address string) {
	id, address, _ = strings.Cut(string(d), "@")
	return id, address
}

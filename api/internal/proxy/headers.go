package proxy

import (
	"net/http"
	"net/netip"
	"strings"

	"starling/api/internal/web"
)

// What nodes tell each other about requests to what runs in sessions.
const (
	// GrantHeader has the grants that a browser has shown, which its owner judges.
	GrantHeader = "Starling-Grant"
	// ClientHeader is the address from which the client reaches the node it asks.
	ClientHeader = "Starling-Client"
	// AloneHeader says that the program is seen at a host of its own, from the root on. Clients
	// say so, too, that show its pages themselves.
	AloneHeader = "Starling-Alone"
	// ProgramAuthorization is the header Authorization that is for the program.
	ProgramAuthorization = "Starling-Program-Authorization"
	// ProgramHeader marks an answer of a program's, which is not the owner's own word.
	ProgramHeader = "Starling-Program"
)

// InternalHeader reports whether a header is between nodes, or between a node and its clients.
func InternalHeader(name string) bool {
	return strings.HasPrefix(http.CanonicalHeaderKey(name), "Starling-")
}

// ClientOf is the address from which the client reaches the node it asks.
func ClientOf(v *web.Context) string {
	if v.Peer == "" {
		return v.RealIP()
	}
	from, err := netip.ParseAddr(v.Request().Header.Get(ClientHeader))
	if err != nil {
		return v.RealIP()
	}
	return from.Unmap().String()
}

// RestoreHeaders makes the request that another node has passed on the one that its client
// has sent, as far as a program may see it.
func RestoreHeaders(v *web.Context) {
	h := v.Request().Header
	own := h.Get(ProgramAuthorization)
	h.Del("Authorization") // this node's own
	if v.Target != nil && own != "" {
		h.Set("Authorization", own)
	}
}

package flock

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/federation/sockets"
	"starling/federation/sockets/memnet"
)

// latency is that of every link in memory. Without it, users who never rest would stop the virtual clock.
const latency = 5 * time.Millisecond

// network connects the nodes of a flock with each other and with their users.
type network struct {
	memory *memnet.Network // nil with real sockets
	users  sockets.Host    // no cut affects it
	minds  sync.Map        // by node, the http.HandlerFunc that answers in its stead
	// issue gets a token from the issuer that all nodes trust; nil: there is none.
	issue func(u user, audience string) (string, error)
}

func newLoopbackNetwork() *network { return &network{users: sockets.System{}} }

func addrOf(i int) netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 1, byte(i + 1)}) }

func newMemoryNetwork(nodes int) *network {
	memory := memnet.New()
	for from := range nodes + 1 {
		for to := range nodes + 1 {
			memory.Delay(addrOf(from), addrOf(to), latency)
		}
	}
	return &network{memory: memory, users: memory.Host(addrOf(nodes))}
}

// host returns the sockets of a new process.
func (n *network) host(addr netip.Addr) sockets.Host {
	if n.memory == nil {
		return sockets.System{}
	}
	return n.memory.Host(addr)
}

// freeAddresses finds different free ports.
func (n *network) freeAddresses(t testing.TB, addr netip.Addr, free ...*string) {
	host := n.host(addr)
	for _, address := range free {
		listener, err := host.Listen(t.Context(), net.ListenConfig{}, "tcp", addr.String()+":0")
		require.NoError(t, err)
		defer listener.Close()
		*address = listener.Addr().String()
	}
}

// transport connects users to nodes.
func (n *network) transport() *http.Transport {
	return &http.Transport{
		DisableKeepAlives: true, ExpectContinueTimeout: time.Minute,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return n.users.Dial(ctx, net.Dialer{}, address)
		},
	}
}

// intercept wraps the handler with which a node answers its peers.
func (n *network) intercept(name string) func(http.Handler) http.Handler {
	return func(own http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			stored, _ := n.minds.Load(name)
			if mind, _ := stored.(http.HandlerFunc); mind != nil {
				mind(w, r.WithContext(context.WithValue(r.Context(), ownMind{}, own)))
				return
			}
			own.ServeHTTP(w, r)
		})
	}
}

// ownMind is the context key of a node's own handler.
type ownMind struct{}

// asItself answers as the node would.
func asItself(w http.ResponseWriter, r *http.Request) {
	r.Context().Value(ownMind{}).(http.Handler).ServeHTTP(w, r)
}

// answers has something answer other nodes in a node's stead; nil: itself again.
func (n *network) answers(name string, with http.HandlerFunc) { n.minds.Store(name, with) }

// part lets nothing through between nodes of different groups.
func (f *flock) part(groups ...[]*node) {
	for _, group := range groups {
		for _, from := range group {
			for _, to := range slices.Concat(groups...) {
				if !slices.Contains(group, to) {
					f.memory.Cut(from.addr, to.addr)
				}
			}
		}
	}
}

// mend ends all cuts.
func (f *flock) mend() {
	for _, from := range f.nodes {
		for _, to := range f.nodes {
			f.memory.Mend(from.addr, to.addr)
		}
	}
}

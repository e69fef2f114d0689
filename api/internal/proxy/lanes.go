package proxy

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"starling/api/internal/web"
	"starling/federation/identity"
	"starling/federation/peer"
)

// A lane is a class of requests to other nodes. Each is counted by itself, so that none can crowd out another.
type lane string

const (
	briefLane    lane = "requests"  // these have connections of their own
	transferLane lane = "transfers" // end when their bytes have moved
	streamLane   lane = "streams"   // stay open as long as their client likes
)

func (p *proxiedRequest) lane() lane {
	follows := p.QueryParam("follow") != "" && p.QueryParam("follow") != "false"
	switch {
	case p.form == asProgram, p.form == asShell, p.form == asStream && follows, p.Path() == "/sessions/:uuid/events", p.QueryParam("wait") != "":
		return streamLane
	case p.form == asStream, forFiles(p.Path()), strings.HasPrefix(p.Path(), "/history/:ref/files"):
		return transferLane
	}
	return briefLane
}

// How the peer.MostLasting connections to one node are shared out.
const (
	// From busyLink on, a user gets another only while she has few: enough for a `run`, and for a download.
	busyLink     = 72
	fewStreams   = 4
	fewTransfers = 8
	// maxStreams leaves the rest to transfers, also to the node's own.
	maxStreams = peer.MostLasting - 24
)

// links counts the streams and transfers to each node. The zero value is ready.
type links struct {
	mu   sync.Mutex
	open map[linkUse]int
}

// linkUse is a user's part of a lane to a node; without a user, the whole lane.
type linkUse struct {
	node identity.NodeName
	lane lane
	user string
}

// enter takes a connection, or says why there is none.
func (l *links) enter(use linkUse) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	streams := l.open[linkUse{node: use.node, lane: streamLane}]
	all, few := streams+l.open[linkUse{node: use.node, lane: transferLane}], fewTransfers
	if use.lane == streamLane {
		few = fewStreams
	}
	switch {
	case all >= busyLink && l.open[use] >= few:
		return errLink("the link to %s is busy, and %d of its %s are yours; close some, or ask that node itself", use.node, l.open[use], use.lane)
	case all >= peer.MostLasting, use.lane == streamLane && streams >= maxStreams:
		return errLink("the link to %s has no room for more %s; try again later, or ask that node itself", use.node, use.lane)
	}
	l.count(use, 1)
	return nil
}

func (l *links) leave(use linkUse) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.count(use, -1)
}

func (l *links) count(use linkUse, change int) {
	if l.open == nil {
		l.open = map[linkUse]int{}
	}
	for _, key := range []linkUse{use, {node: use.node, lane: use.lane}} {
		if l.open[key] += change; l.open[key] == 0 {
			delete(l.open, key)
		}
	}
}

func errLink(format string, args ...any) error {
	return &web.Fault{Status: http.StatusTooManyRequests, Code: "limit", Retry: 10 * time.Second, Detail: fmt.Sprintf(format, args...)}
}

// reserve takes a place for a request, or says why there is none.
func (s *Proxy) reserve(p *proxiedRequest) (leave func(), err error) {
	return s.reserveFor(linkUse{p.Owner, p.lane(), CountedAs(p.Context)})
}

// ReserveTransfer is reserve for a file that this node fetches from another at a user's request.
func (s *Proxy) ReserveTransfer(v *web.Context, from identity.NodeName) (leave func(), err error) {
	return s.reserveFor(linkUse{from, transferLane, CountedAs(v)})
}

func (s *Proxy) reserveFor(use linkUse) (leave func(), err error) {
	counted, key := s.Requests, string(use.lane)+"/"+use.user
	if use.lane == streamLane {
		counted = s.Lasting
	}
	if err := counted.Enter(key); err != nil {
		return nil, err
	}
	if use.lane == briefLane {
		return func() { counted.Leave(key) }, nil
	}
	if err := s.links.enter(use); err != nil {
		counted.Leave(key)
		return nil, err
	}
	return func() { s.links.leave(use); counted.Leave(key) }, nil
}

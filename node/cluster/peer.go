package cluster

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"

	"starling/consensus"
	"starling/federation/fanout"
	"starling/federation/membership"
	"starling/federation/peer"
	"starling/node/data/transfer"
)

// logPath is where nodes bring what they ask of each other's part of the log.
const logPath = "/peer/log"

// A peerRoute is a path at which nodes ask each other, and its rule. docs/trust.md has the same.
type peerRoute struct {
	rule    peerRule
	handler http.Handler
}

// A peerRule says which nodes may use a route. The handler decides what each of them gets.
type peerRule string

const (
	forMembers peerRule = "member nodes"
	// forNewcomers also admits a node that has a certificate, and hasn't joined yet.
	forNewcomers peerRule = "certified nodes"
)

// peerRoutes has every path of the port between nodes. All others are denied.
func (c *Cluster) peerRoutes() map[string]peerRoute {
	guests := transfer.NewServer(&c.guests, func(r *http.Request) string { return peer.PeerOf(r.Context()) })
	return map[string]peerRoute{
		logPath:             {forNewcomers, only(http.MethodPost, c.answerLog)},
		slowPath:            {forMembers, only(http.MethodGet, c.describing.ServeHTTP)},
		APIPath + "/*":      {forMembers, guests},
		fanout.TellPath:     {forMembers, guests},
		fanout.SentPath:     {forMembers, guests},
		fanout.HandoverPath: {forMembers, guests},
		fanout.ResultPath:   {forMembers, guests},
		fanout.BatchPath:    {forMembers, guests},
		fanout.LendPath:     {forMembers, guests},
	}
}

// only answers other methods with 405.
func only(method string, handle http.HandlerFunc) http.Handler {
	mux := http.NewServeMux()
	mux.Handle(method+" /", handle)
	return mux
}

const onlyToJoin = "a node that belongs to no federation may only ask to join"

// handler answers other nodes. Who they are, the port has found out.
func (c *Cluster) handler() http.Handler {
	routes := c.peerRoutes()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path := r.URL.Path
		if strings.HasPrefix(path, APIPath+"/") {
			path = APIPath + "/*"
		}
		member := peer.PeerOf(r.Context()) != "" && !peer.Newcomer(r.Context())
		switch route, known := routes[path]; {
		case !known:
			http.NotFound(w, r)
		case route.rule == forNewcomers, route.rule == forMembers && member:
			route.handler.ServeHTTP(w, r)
		default:
			http.Error(w, onlyToJoin, http.StatusForbidden)
		}
	})
}

func (c *Cluster) answerLog(w http.ResponseWriter, r *http.Request) {
	request, err := io.ReadAll(http.MaxBytesReader(w, r.Body, consensus.RequestBytes))
	if err != nil {
		http.Error(w, "the request can't be read: "+err.Error(), http.StatusBadRequest)
		return
	}
	if peer.Newcomer(r.Context()) && !consensus.ForNewcomers(request) {
		http.Error(w, onlyToJoin, http.StatusForbidden)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	_, _ = w.Write(c.log.Answer(r.Context(), peer.PeerOf(r.Context()), request)) // the asker will ask again
}

// find is where a node's port is: as gossip says, or else the log of one that
// isn't heard of. Who is there, the port finds out.
func (c *Cluster) find(node string) (address string, known bool) {
	if gossip := c.gossip.Load(); gossip != nil {
		for _, m := range gossip.Members() {
			if m.Name == node && m.State == membership.Alive {
				return m.Raft, true
			}
		}
	}
	if log := c.record.Load(); log != nil {
		for _, s := range log.Servers() {
			if s.Node == node {
				return s.Address, true
			}
		}
	}
	return "", false
}

// forwarder asks other nodes, for the log and for their digests.
type forwarder struct{ http *http.Client }

// mostAnswer bounds an answer, in bytes: a code, a number, and words why not.
const mostAnswer = 64 << 10

// Forward is described at consensus.Forwarder.
func (f forwarder) Forward(ctx context.Context, node string, request []byte) ([]byte, error) {
	ctx = peer.About(ctx, slog.String("kind", consensus.KindOf(request)))
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+node+logPath, bytes.NewReader(request))
	if err != nil {
		return nil, err
	}
	answer, err := f.http.Do(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, mostAnswer))
	if err != nil {
		return nil, fmt.Errorf("read the answer of %s: %w", node, err)
	}
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s answers %s: %.200s", node, answer.Status, body)
	}
	return body, nil
}

package consensus

import (
	"context"
	"slices"
	"time"

	"starling/accounting"
	"starling/consensus/entries"
)

// minProbeTimeout is the least time that a server has to show that it isn't silent.
const minProbeTimeout = 2 * time.Second

// responds calls a server. Unlike gossip, that is this node's own observation.
func (r *core) responds(ctx context.Context, server string) bool {
	if nodeOf(server) == r.node {
		return server == r.id
	}
	probe, cancel := context.WithTimeout(ctx, max(minProbeTimeout, 2*r.timing.Heartbeat))
	defer cancel()
	data, err := r.forwarder.Forward(probe, nodeOf(server), append([]byte{askTerm}, server...))
	if err == nil {
		_, err = readAnswer(data, entries.Group{})
	}
	return err == nil || ctx.Err() != nil // a call that was cut short shows no silence
}

// checkSilence refuses to remove a server on one node's word, if there is a third node to ask (promise 17).
func (r *core) checkSilence(ctx context.Context, from string, s Server) error {
	witnesses := slices.DeleteFunc(r.Servers(), func(w Server) bool { return w.Node == from || w.Node == s.Node })
	if from == s.Node || len(witnesses) == 0 || r.version() < accounting.WitnessesSince {
		return nil
	}
	if from != r.node { // the leader is the second site
		return r.testify(ctx, s.ID)
	}
	ctx, cancel := context.WithTimeout(ctx, r.timing.RPC)
	defer cancel()
	for _, err := range r.askAll(ctx, witnesses, append([]byte{askSilent}, s.ID...)) {
		if err == nil {
			return nil
		}
	}
	return entries.Refuse("%s can't reach %s, but no second site confirms that it is silent; see starling nodes at another site", from, s.Node)
}

// testify is nil if a server doesn't answer this node.
func (r *core) testify(ctx context.Context, server string) error {
	if r.responds(ctx, server) {
		return entries.Refuse("%s is alive: it answers %s", nodeOf(server), r.node)
	}
	return nil
}

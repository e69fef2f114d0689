package cluster

import (
	"context"
	"crypto"
	"slices"
	"time"

	"starling/federation/backoff"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/federation/membership"
)

// acquaintance is a node, as its last note was read.
type acquaintance struct {
	digest.Known
	tag         identity.Tag // of what is its own
	left        bool
	lineage     peerLineage
	note        []byte
	born        time.Time        // of the note
	certificate string           // that it says it has
	key         crypto.PublicKey // with which it signs, if it says that
	again       bool             // it takes assertions again
	at          string           // its server and address
	trouble     error            // in speaking to it, when that was last tried
}

// Known are the nodes that gossip knows of, this one among them, each with the
// digest that it told last. It is cheap: the notes were read when they came. What it
// returns is the caller's, but for the profiles and slow parts, which nobody may
// change.
func (c *Cluster) Known() []digest.Known {
	now := time.Now()
	list := *c.acquaintances.Load()
	known := make([]digest.Known, len(list))
	for i := range list {
		known[i] = list[i].Known
		known[i].Age = max(0, now.Sub(list[i].born))
		if self := c.describing.self.Load(); list[i].Self && self != nil {
			known[i].Said, known[i].Fast, known[i].Slow, known[i].Age = true, self.fast, &self.slow, max(0, c.now().Sub(self.at))
		}
	}
	return known
}

// acquaintances are all nodes that gossip knows of.
type acquaintances []acquaintance

// of is what there is of a node; nothing of one that isn't known.
func (list acquaintances) of(node identity.NodeName) acquaintance {
	if i := slices.IndexFunc(list, func(a acquaintance) bool { return a.Node == node }); i >= 0 {
		return list[i]
	}
	return acquaintance{}
}

// lookEvery gathers the notes that come close together.
const lookEvery = 50 * time.Millisecond

// watch reads the notes as they come, and has the slow parts fetched that they name.
func (c *Cluster) watch(ctx context.Context) {
	for backoff.Sleep(ctx, lookEvery) {
		changed := c.gossip.Load().Changed()
		again := time.NewTimer(c.acquaint(ctx))
		select {
		case <-changed:
		case <-c.lookNow:
		case <-again.C:
		case <-ctx.Done():
		}
		again.Stop()
	}
}

// acquaint reads what is new of the notes, and says when to look again at the latest.
func (c *Cluster) acquaint(ctx context.Context) time.Duration {
	now := time.Now()
	before := map[string]acquaintance{}
	if list := c.acquaintances.Load(); list != nil {
		for _, a := range *list {
			before[string(a.Node)] = a
		}
	}
	var list acquaintances
	for _, m := range c.listedMembers() {
		a := before[m.Name]
		if a.Node == "" {
			a.Node, a.Self, a.tag = identity.NodeName(m.Name), m.Name == c.name, identity.NodeName(m.Name).Tag()
		}
		if !sameBytes(a.note, m.Note) {
			said, _ := readNote(m.Note)
			a.Fast, a.Said = said.fast()
			a.note, a.certificate, a.key, a.again = m.Note, said.Certificate, said.key(), said.Again
		}
		a.lineage.update(m, c.log.Branch())
		a.left = m.State == membership.Left
		a.at = m.Server + " " + m.Raft
		a.born = now.Add(-m.NoteAge)
		a.Alive = m.State == membership.Alive && !c.revoked.excludes(m.Name, a.certificate)
		switch {
		case a.Alive:
			a.Since = time.Time{}
		case m.Seen.Before(c.opened): // it may have been there all the while that this node was down
			a.Since = c.opened
		default:
			a.Since = m.Seen
		}
		list = append(list, a)
	}
	c.checkRecoveries(list)
	next := c.slows.look(ctx, list)
	c.acquaintances.Store(&list)
	return next
}

// listedMembers adds to gossip's list the sites that it has dropped after days of silence. Until they are removed they
// have jobs and need files, so callers must see that they are unreachable.
func (c *Cluster) listedMembers() []membership.Member {
	gossip := c.gossip.Load()
	members, unlisted := gossip.Members(), gossip.Remembered()
	for _, m := range members {
		delete(unlisted, m.Name)
	}
	for _, site := range c.log.Sites() {
		if m, found := unlisted[string(site)]; found {
			members = append(members, m)
		}
	}
	return members
}

// sameBytes reports whether two notes are one: notes are never changed, so one that is
// somewhere else is another.
func sameBytes(a, b []byte) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// signal leaves a token where there is none.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

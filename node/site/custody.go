package site

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
)

// KeepsSessions reports whether new sessions go into the record's custody. That needs a shared log whose members all
// know the commands. Those of a node that takes no other's word for users can't move, but only the record tells others
// how they have ended.
func (n *Node) KeepsSessions() bool {
	return n.Network != nil && (n.Delegated != nil || n.PeerKeeper != nil) && feature.Custody.In(n.Record.SharedVersion())
}

// Keep records that this node has a session. origin is for the first time, or for when the session becomes free to move.
func (n *Node) Keep(tx *engine.Tx, s *store.Session, origin []byte) { n.keep(tx, s, origin, "") }

// ReplaceKeeper records that another node keeps a session's uploads in the place of one that is leaving or gone. If there
// is none it does nothing, so that the record still shows what is to be done.
func (n *Node) ReplaceKeeper(tx *engine.Tx, s *store.Session, keeper identity.NodeName) {
	if len(n.keepers(s, keeper)) > 1 {
		n.keep(tx, s, nil, keeper)
	}
}

func (n *Node) keep(tx *engine.Tx, s *store.Session, origin []byte, leaving identity.NodeName) {
	c := accounting.KeepSession{Time: accounting.Instant(tx.Now()), Custody: accounting.Custody{
		Session: accounting.SessionID(s.ID.String()), Node: accounting.NodeName(n.Name), Epoch: s.Custody.Epoch, Owners: s.Owners, Array: s.Array != nil,
	}}
	if s.Array == nil {
		c.Hold = accounting.HoldID(store.ExecutionOf(s).String())
	}
	if !store.ArrayOf(s).IsZero() {
		c.RunOf, c.Run = accounting.SessionID(s.Part.Of.String()), s.Part.Name
	}
	described := store.Portable(s)
	c.State, c.Period = encodeState(described), cmp.Or(s.Period, accounting.PeriodAt(tx.Now().Time()))
	if fixed := described.Custody.Fixed; fixed == "" || fixed == store.FixedByQuarantine { // it can move again once it is released
		c.Origin, c.Keepers = origin, n.keepers(s, leaving)
	}
	tx.Record(c)
}

// encodeState writes a session's description. One that is too large is cut, and then says that the session can't move.
func encodeState(described *store.Session) []byte {
	if state := encode(described); len(state) <= accounting.MaxStateBytes {
		return state
	}
	described.Places = nil // only its own site then protects them
	if state := encode(described); len(state) <= accounting.MaxStateBytes {
		return state
	}
	described.Labels, described.Staging, described.Custody.Fixed = nil, nil, "it has too many labels or files"
	if a := described.Array; a != nil && len(encode(described)) > accounting.MaxStateBytes {
		a.Indices, a.Unlisted, described.Custody.Fixed = "", true, "it repeats too many scattered runs"
	}
	return encode(described)
}

// encode writes one of our own records, which can't fail. Bytes that are no text are replaced.
func encode(record any) []byte {
	data, _ := json.Marshal(record, jsontext.AllowInvalidUTF8(true))
	return data
}

// OnlyAt is why a session that names only its own site can't move.
func OnlyAt(here identity.NodeName) string { return "it may run only at " + string(here) }

// EncodeOrigin writes what the record keeps of a request, or says why the session can't move.
func (n *Node) EncodeOrigin(o store.Origin) (origin []byte, fixed string) {
	if n.Delegated == nil {
		return nil, string(n.Name) + " passes no job on without its user's token (auth.delegation: exchange)"
	}
	if slices.Equal(o.Sites, []identity.NodeName{n.Name}) {
		return nil, OnlyAt(n.Name)
	}
	if origin = encode(o); len(origin) > accounting.MaxOriginBytes {
		return nil, fmt.Sprintf("its request has more than %d KiB", accounting.MaxOriginBytes>>10)
	}
	return origin, ""
}

// keepers returns the two nodes that keep a session's uploads: this one, and the one that they were sent to or else any
// other. One user's sessions get the same other node, which so has each file once.
func (n *Node) keepers(s *store.Session, leaving identity.NodeName) []accounting.NodeName {
	files := store.SentFiles(s)
	if len(files) == 0 {
		return nil
	}
	keepers := []accounting.NodeName{accounting.NodeName(n.Name)}
	others := slices.DeleteFunc(n.Living(), func(node identity.NodeName) bool { return node == n.Name || node == leaving })
	if first := identity.NodeName(files[0].Node); slices.Contains(others, first) {
		return append(keepers, accounting.NodeName(first))
	}
	if len(others) > 0 {
		keepers = append(keepers, accounting.NodeName(Rendezvous([]byte(s.Owners.User.ID), others)))
	}
	return keepers
}

// Living lists the nodes that are alive, this one first, even before gossip lists it.
func (n *Node) Living() []identity.NodeName {
	nodes := []identity.NodeName{n.Name}
	for _, k := range n.Network.Known() {
		if k.Alive && k.Node != n.Name {
			nodes = append(nodes, k.Node)
		}
	}
	return nodes
}

// Rendezvous picks one of some nodes for a key. Nodes that know the same names pick the same, without talking.
func Rendezvous(key []byte, nodes []identity.NodeName) identity.NodeName {
	score := func(node identity.NodeName) uint64 { return xxhash.Sum64(append([]byte(node+"\x00"), key...)) }
	return slices.MaxFunc(nodes, func(a, b identity.NodeName) int { return cmp.Compare(score(a), score(b)) })
}

// Peer returns what gossip says of a node. One that it doesn't know isn't alive.
func (n *Node) Peer(name identity.NodeName) digest.Known {
	for _, k := range n.Network.Known() {
		if k.Node == name {
			k.Alive = k.Alive || k.Self
			return k
		}
	}
	return digest.Known{Node: name}
}

// Kept is a session as the record has it.
type Kept struct {
	accounting.Custody
	Described *store.Session // store.Portable, with its owners
	Origin    *store.Origin  // nil: it can't move, or was closed
	Moves     []accounting.Move
}

// FirstPlacement reports whether a deferred job is on its way to the site with the best offer. A takeover has no offer.
func (k *Kept) FirstPlacement() bool { return k.Described.Deferred != nil && k.OfferSet != "" }

// ReadKept reads a session in custody; nil if there is none.
func ReadKept(view accounting.View, id identity.UUID) (*Kept, error) {
	custody, err := ledger.FindCustody(view, id)
	if custody == nil || err != nil {
		return nil, err
	}
	k := &Kept{Custody: *custody, Described: new(store.Session)}
	err = json.Unmarshal(custody.State, k.Described)
	if origin := ledger.FindOrigin(view, id); origin != nil && err == nil {
		k.Origin = new(store.Origin)
		err = json.Unmarshal(origin, k.Origin)
		k.Origin.RestoreOptions(k.Described)
		store.RestoreTerms(k.Described, k.Origin.Request)
		k.Described.StoreAccess.Grants = k.Origin.Grants
	}
	if err != nil {
		return nil, fmt.Errorf("read what %s has recorded of job %s: %w", custody.Node, id, err)
	}
	k.Described.Admission, k.Described.Obstacle = nil, nil // whatever a peer has written: these are each site's own
	k.Described.ID, k.Described.Owners, k.Described.Custody.Epoch = id, custody.Owners, custody.Epoch
	moved, err := ledger.FindRelocation(view, id)
	if moved != nil {
		k.Moves = moved.Moves
	}
	return k, err
}

// IsHeld reports whether the record has a session as held.
func IsHeld(view accounting.View, id identity.UUID) bool {
	var described struct {
		Held bool `json:"held"`
	}
	custody, _ := ledger.FindCustody(view, id)
	return custody != nil && json.Unmarshal(custody.State, &described) == nil && described.Held
}

// Kept is ReadKept with a view of its own.
func (n *Node) Kept(ctx context.Context, id identity.UUID) (k *Kept, err error) {
	err = n.Record.View(ctx, func(view accounting.View) (err error) {
		k, err = ReadKept(view, id)
		return err
	})
	return k, err
}

// PeerWith returns the other node that has a session; false if it is this one, or none that is known.
func (n *Node) PeerWith(id identity.UUID) (identity.NodeName, bool) {
	node := n.Locate(context.Background(), id).Node
	return node, node != "" && node != n.Name
}

package api

import (
	"net/http"
	"slices"
	"time"

	"starling/api/internal/web"
	"starling/api/wire"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/node"
	"starling/node/cluster"
)

// nodeEntry is one node in GET /federation/nodes: what gossip and the log say of
// it, and what it has to give where that is known.
type nodeEntry struct {
	Name       string  `json:"name"`
	URL        string  `json:"url"`
	Alive      bool    `json:"alive"`
	AgeSeconds float64 `json:"ageSeconds"` // of what it said of itself
	Answer     string  `json:"answer"`     // how full the site is
	*wire.Availability
	Member *wire.Member        `json:"member,omitempty"` // nil: the node is alone
	Broker *wire.ForeignBroker `json:"broker,omitempty"` // it is no node, but a broker of another make
}

type nodeList struct {
	Nodes   []nodeEntry   `json:"nodes"`
	Upgrade *wire.Upgrade `json:"upgrade,omitempty"`
	Outage  string        `json:"outage,omitempty"` // which sites are down
}

// Nodes answers GET /federation/nodes: how every node is, as this one knows it; as a
// list, or as a stream that goes on.
func (s *nodeHandlers) Nodes(v *web.Context) error {
	kind, err := v.Prefers(web.JsonType, web.EventStream)
	if err != nil {
		return err
	}
	if kind == web.EventStream {
		return s.follow(v)
	}
	list := s.nodeList(v.Base)
	list.Upgrade = s.Broker.LogStatus().Upgrade
	if s.Members == nil {
		return v.AnswerJSON(http.StatusOK, list)
	}
	if down := outage(s.Members.Members()); down != "" {
		list.Outage = sentence(down)
	}
	return v.AnswerJSON(http.StatusOK, list)
}

// nodeList lists the nodes, and after them the brokers of other makes that this one asks.
func (s *nodeHandlers) nodeList(base string) nodeList {
	list := s.memberList(base)
	for _, b := range s.Broker.Brokers() {
		if slices.ContainsFunc(list.Nodes, func(e nodeEntry) bool { return e.Name == string(b.Name) }) {
			continue // it isn't asked either
		}
		health := b.Health()
		entry := nodeEntry{Name: string(b.Name), URL: b.URL, Alive: health.Trouble == nil, Broker: &wire.ForeignBroker{Via: string(s.Node), Heard: !health.Heard.IsZero()}}
		if entry.Broker.Heard {
			entry.AgeSeconds = b.Now().Sub(health.Heard).Seconds()
		}
		if !entry.Alive {
			entry.Broker.Trouble = health.Trouble.Error()
		}
		list.Nodes = append(list.Nodes, entry)
	}
	for i, entry := range list.Nodes {
		list.Nodes[i].Answer = loadAnswer(entry)
	}
	return list
}

// memberList is how every node is at this moment: the own one, which clients reach at
// the base, live, the others as they have told.
func (s *nodeHandlers) memberList(base string) nodeList {
	fast, slow := s.Broker.Digest()
	own := node.AvailabilityOf(fast, &slow)
	if s.Members == nil {
		return nodeList{Nodes: []nodeEntry{{Name: string(s.Node), URL: base, Alive: true, Availability: &own}}}
	}
	known := map[identity.NodeName]digest.Known{}
	for _, k := range s.Members.Known() {
		known[k.Node] = k
	}
	list := nodeList{Nodes: []nodeEntry{}}
	for _, m := range s.Members.Members() {
		entry := nodeEntry{Name: m.Name, URL: m.URL, Alive: m.State == cluster.Alive, AgeSeconds: m.AgeSeconds, Member: &m}
		if m.Self {
			entry.URL, entry.Availability = base, &own
		} else if k := known[identity.NodeName(m.Name)]; k.Said {
			told := node.AvailabilityOf(k.Fast, k.Slow)
			entry.Availability = &told
		}
		list.Nodes = append(list.Nodes, entry)
	}
	return list
}

// follow answers with server-sent events: first "nodes", which is the whole list;
// then, at most once a second, "node" for each whose entry has changed, and "gone"
// with the name of each that is not listed any more. Nothing is replayed: a client
// that comes back begins with the list again.
func (s *nodeHandlers) follow(v *web.Context) error {
	if err := s.Streams.Enter(v.Caller.User); err != nil {
		return err
	}
	defer s.Streams.Leave(v.Caller.User)
	ctx, done := s.Streams.Until(v.Request().Context())
	defer done()
	if v.Request().Method == http.MethodHead {
		v.Header().Set("Content-Type", web.EventStream)
		v.Response().WriteHeader(http.StatusOK)
		return nil
	}
	out := nodeEvents{federation: s, EventWriter: web.EventWriter{Context: v}, listed: map[string]bool{}}
	out.Begin()
	out.look()
	look, beat := time.NewTicker(s.Pause), time.NewTicker(s.Heartbeat)
	defer look.Stop()
	defer beat.Stop()
	for out.Flush(); out.Err == nil; out.Flush() {
		select {
		case <-look.C:
			out.look()
		case <-beat.C:
			out.Beat()
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}

// nodeEvents writes how the nodes are, and what changes.
type nodeEvents struct {
	web.EventWriter
	federation *nodeHandlers
	seen       uint64 // edition of the board
	listed     map[string]bool
}

// look writes what has changed on the board since the last look.
func (w *nodeEvents) look() {
	s := w.federation
	all, edition := s.Board.look(time.Now(), s.Pause, func() nodeList { return s.nodeList("") })
	first, list, listed := w.seen == 0, nodeList{Nodes: []nodeEntry{}}, make(map[string]bool, len(all))
	for _, p := range all {
		listed[p.entry.Name] = true
		if p.edition <= w.seen {
			continue
		}
		if p.entry.own() {
			p.entry.URL = w.Base
		}
		if list.Nodes = append(list.Nodes, p.entry); !first {
			w.Put("", "node", p.entry)
		}
	}
	if first {
		w.Put("", "nodes", list)
	}
	for name := range w.listed {
		if !listed[name] {
			w.Put("", "gone", map[string]string{"name": name})
		}
	}
	w.seen, w.listed = edition, listed
}

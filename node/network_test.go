package node

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/backoff"
	"starling/federation/delegation"
	"starling/federation/digest"
	"starling/federation/fanout"
	"starling/federation/identity"
	nodes "starling/federation/peer"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/config"
	"starling/node/problem"
	"starling/node/site"
)

// field is brokers that reach each other as nodes of a federation do, but for the
// network and package api: package fanout is real, and what is said is JSON.
type field struct {
	t      testing.TB
	worlds map[identity.NodeName]*world
	lies   sync.Map // by node

	mu   sync.Mutex
	cut  map[identity.NodeName]bool
	slow map[identity.NodeName]time.Duration
	sent []string // requests, as FROM METHOD TO PATH
}

// newField starts nodes of these names, each with 8 cores.
func newField(t testing.TB, names []identity.NodeName, edit ...func(*site.Options)) *field {
	f := &field{
		t: t, worlds: map[identity.NodeName]*world{}, cut: map[identity.NodeName]bool{}, slow: map[identity.NodeName]time.Duration{},
	}
	for _, name := range names {
		w := newWorld(t, append([]func(*site.Options){func(o *site.Options) {
			end := &end{field: f, name: name}
			o.Name, o.Network, o.Placement = name, end, config.Default(true).Placement
			end.Peers = &fanout.Peers{Transport: end, Authorizer: end, Base: "http://" + string(name), Now: time.Now}
		}}, edit...)...)
		f.mu.Lock()
		f.worlds[name] = w
		f.mu.Unlock()
	}
	return f
}

// started returns the nodes so far: the first ones look for peers while the others still start.
func (f *field) started() map[identity.NodeName]*world {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.worlds)
}

// end is one node's end of the field.
type end struct {
	*field
	name identity.NodeName
	*fanout.Peers
}

func (e *end) Owner(tag identity.Tag) (identity.NodeName, bool) {
	for name := range e.started() {
		if name.Tag() == tag {
			return name, true
		}
	}
	return "", false
}

func (e *end) Known() (list []digest.Known) {
	for name, w := range e.started() {
		k := digest.Known{Node: name, Self: name == e.name, Alive: true, Said: true}
		slow := digest.Slow{}
		at := w.reached.Load()
		if at == nil {
			k.Alive = false
			list = append(list, k)
			continue
		}
		k.Fast, slow = at.Digest()
		k.Slow = &slow
		list = append(list, k)
	}
	return list
}

const testCaller = "X-Test-Caller"

func (e *end) Authorize(_ context.Context, r *http.Request, caller identity.Caller, to identity.NodeName) error {
	if ends := caller.Subject.Expires; !ends.IsZero() && !time.Now().Before(ends) {
		return delegation.ErrExpired
	}
	r.Header.Set(testCaller, caller.User)
	return nil
}

var errCut = errors.New("connection refused")

// RoundTrip has a node answer, at once unless it is slow.
func (e *end) RoundTrip(r *http.Request) (*http.Response, error) {
	to := identity.NodeName(r.URL.Host)
	f := e.field
	f.mu.Lock()
	f.sent = append(f.sent, string(e.name)+" "+r.Method+" "+string(to)+" "+r.URL.Path)
	cut, slow := f.cut[to] || f.cut[e.name], f.slow[to]
	instead, lies := f.lies.Load(to)
	f.mu.Unlock()
	var at *Broker
	if world := f.started()[to]; world != nil {
		at = world.reached.Load()
	}
	if cut || at == nil {
		return nil, errCut
	}
	// No timer of length 0: Go's race detector crashes if two are due at once in a bubble.
	if slow > 0 && !backoff.Sleep(r.Context(), slow) || r.Context().Err() != nil {
		return nil, r.Context().Err()
	}
	w := httptest.NewRecorder()
	in := r.WithContext(nodes.WithPeer(r.Context(), nodes.Peer{Node: string(e.name)}))
	if !lies || !instead.(lie)(w, in) {
		f.serve(at, e.name, w, in)
	}
	return w.Result(), nil
}

// serve is what a node's API does with a request of another node.
func (f *field) serve(at *Broker, from identity.NodeName, w http.ResponseWriter, r *http.Request) {
	caller := identity.Caller{User: r.Header.Get(testCaller), Roles: alice.Roles, Via: []identity.NodeName{from}}
	path := strings.TrimPrefix(r.URL.Path, "/peer/api")
	id, _ := identity.ParseUUID(path[strings.LastIndexByte(path, '/')+1:])
	body, _ := io.ReadAll(r.Body)
	switch {
	case r.URL.Path == fanout.TellPath:
		r.Body = io.NopCloser(strings.NewReader(string(body)))
		fanout.Listener(at.Offers).ServeHTTP(w, r)
	case r.URL.Path == fanout.LendPath:
		fanout.LendingStored(aliceLender{at}).ServeHTTP(w, r)
	case path == fanout.GrantRoute:
		var asked fanout.GrantRequest
		require.NoError(f.t, json.Unmarshal(body, &asked))
		answer, err := at.Stores.Check(r.Context(), caller, asked)
		require.NoError(f.t, err)
		require.NoError(f.t, json.NewEncoder(w).Encode(answer))
	case path == "/requests":
		var req ivoa.ExecutionRequest
		notices, err := ivoa.Decode(ivoa.JSON, body, ivoa.Limits{}, &req)
		require.NoError(f.t, err)
		options, err := submit.Parse(r.Header)
		require.NoError(f.t, err)
		how := offers.Asking{Options: options}
		require.NoError(f.t, how.ReadPeer(r.Header))
		offers, err := at.Sessions.Ask(r.Context(), caller, &req, notices, how)
		f.answer(w, http.StatusSeeOther, offers, err)
	case strings.HasPrefix(path, "/offersets/"):
		offers, err := at.Sessions.OfferSet(r.Context(), caller, id)
		f.answer(w, http.StatusOK, offers, err)
	case path == "/queue", path == "/shares":
		filter := sessions.QueueFilter{User: r.URL.Query().Get("user")}
		filter.Limit, _ = strconv.Atoi(r.URL.Query().Get("limit"))
		var report any
		var err error
		if report, err = at.Sessions.Queue(r.Context(), caller, filter); path == "/shares" {
			report, err = at.Sessions.Shares(r.Context(), caller, filter)
		}
		if err != nil {
			f.answer(w, 0, nil, err)
			return
		}
		require.NoError(f.t, json.NewEncoder(w).Encode(report))
	case path == "/sessions":
		q := r.URL.Query()
		filter := sessions.SessionFilter{Owner: q.Get("owner"), Name: q.Get("name"), Kind: q.Get("kind"), Part: q.Get("part"), Parts: q.Get("parts") != ""}
		filter.PartOf, _ = identity.ParseUUID(q.Get("partOf"))
		for _, phase := range q["phase"] {
			filter.Phases = append(filter.Phases, ivoa.SessionPhase(phase))
		}
		filter.Since, _ = time.Parse(time.RFC3339Nano, q.Get("since"))
		filter.Until, _ = time.Parse(time.RFC3339Nano, q.Get("until"))
		limit, _ := strconv.Atoi(q.Get("limit"))
		page, err := at.Sessions.Sessions(r.Context(), caller, filter, q.Get("cursor"), limit)
		list := &ivoa.SessionList{Sessions: page.Sessions}
		if page.Cursor != "" {
			list.Next = path + "?" + url.Values{"cursor": {page.Cursor}}.Encode()
		}
		f.answer(w, http.StatusOK, list, err)
	case r.Method == http.MethodGet:
		s, err := at.Sessions.Session(r.Context(), caller, id)
		f.answer(w, http.StatusOK, s, err)
	default:
		var change ivoa.Update
		_, err := ivoa.Decode(ivoa.JSON, body, ivoa.Limits{}, &change)
		require.NoError(f.t, err)
		s, err := at.Sessions.Update(r.Context(), caller, id, change, r.Header.Get("Idempotency-Key"))
		var p *problem.Problem
		if errors.As(err, &p) && p.Session != nil {
			f.answer(w, http.StatusConflict, p.Session, nil)
			return
		}
		f.answer(w, http.StatusOK, s, err)
	}
}

// answer writes a document, or why there is none. Documents have paths for URLs,
// which are as good as URLs of this node.
func (f *field) answer(w http.ResponseWriter, status int, document any, err error) {
	var p *problem.Problem
	switch {
	case errors.As(err, &p):
		w.WriteHeader(map[problem.Code]int{problem.CodeNotFound: 404, problem.CodeForbidden: 403, problem.CodeInvalid: 400, problem.CodeConflict: 409, problem.CodeUnavailable: 503}[p.Code])
		_, _ = w.Write([]byte(`{"detail":"` + p.Detail + `"}`))
		return
	case err != nil:
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	body, err := ivoa.Encode(ivoa.JSON, document)
	require.NoError(f.t, err)
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

// A lie may answer instead of a node, and reports whether it has.
type lie func(http.ResponseWriter, *http.Request) bool

func (f *field) lie(node identity.NodeName, instead lie) { f.lies.Store(node, instead) }

func (f *field) stopLying(node identity.NodeName) { f.lies.Delete(node) }

// set changes how a node is reached.
func (f *field) set(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

// said lists what was sent, so far, to a path.
func (f *field) said(path string) (list []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range f.sent {
		if strings.HasSuffix(s, path) {
			list = append(list, s)
		}
	}
	return list
}

// ownerOf is the world that has a session.
func (f *field) ownerOf(s *ivoa.Session) *world {
	u := id(f.t, s)
	for name, w := range f.worlds {
		if name.Tag() == u.Owner() {
			return w
		}
	}
	require.FailNow(f.t, "nobody has it", s.UUID())
	return nil
}

// from is the first offer of a node.
func (f *field) from(set *ivoa.OfferSet, name identity.NodeName) *ivoa.Session {
	for _, s := range set.Offers {
		if id(f.t, s).Owner() == name.Tag() {
			return s
		}
	}
	require.FailNow(f.t, "no offer", "of %s among %d: %v", name, len(set.Offers), textsOfSet(set))
	return nil
}

func textsOfSet(set *ivoa.OfferSet) (texts []string) {
	for _, m := range set.Meta.Messages {
		texts = append(texts, m.Text)
	}
	return texts
}

// phase is a session's, as its owner has it.
func (f *field) phase(s *ivoa.Session) ivoa.SessionPhase { return f.ownerOf(s).session(s).Phase }

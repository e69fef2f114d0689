// Package foreigntest stands in for Calycopis, the IVOA's reference broker, with the habits of its version of August 2026:
//
//   - It requires an image's digest. It gives the reasons of a NO as warnings, which have a template and no values.
//   - It offers twice the cores and time that are asked for, whatever the maximum is, at up to four
//     starts within two hours. Of a requested interval it reads only the beginning.
//   - It states an offer's cores as its memory, too. Above 16 of either, it crashes unless the compute resource has a name.
//   - Its sessions are PREPARING from their acceptance and never RUNNING. They have no options, schedule
//     or connectors, and keep their expiry, which it doesn't check.
//   - It answers a cancel or a rejection with the new phase, and doesn't save that phase.
//   - It answers an update that it can't make with 200 and the unchanged session, and a missing
//     session with an empty 404.
//
// It builds its documents as maps, so that it shares no mistake with package ivoa.
package foreigntest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing/iotest"
	"time"

	"starling/api/ivoa"
	"starling/federation/backoff"
)

// Object is a JSON object.
type Object = map[string]any

// Call is a request that the broker got, with its answer.
type Call struct {
	Method, Path string
	Header       http.Header
	Body, Answer []byte
	Status       int
	Location     string
}

// Reference is the broker. It runs nothing: a test moves its sessions on with SetPhase.
type Reference struct {
	// BytesPerSecond slows the stdout that RoundTrip serves; 0: no limit.
	BytesPerSecond int

	URL   string
	Token string  // that it requires, except of anonymous GETs; "": none
	User  string  // if set, it has no issuer, and wants Token as this user's password
	Price float64 // of each offer; 0: it quotes none
	// October makes it the version of October 2026, as its source reads. That version saves every phase,
	// states the memory that it books, and serves the last 65,536 characters of output.
	October bool
	// Edit, if not nil, changes each offer.
	Edit func(offer Object)

	mu       sync.Mutex
	minted   int
	sessions map[string]Object
	siblings map[string][]string
	accepted []string
	stdout   map[string]string
	calls    []Call
	fault    Fault
}

// Fault takes a request in place of the broker, to which it may pass it on.
type Fault func(w http.ResponseWriter, r *http.Request, broker http.HandlerFunc)

// New returns a broker that calls itself by a URL.
func New(url string) *Reference {
	return &Reference{URL: url, sessions: map[string]Object{}, siblings: map[string][]string{}, stdout: map[string]string{}}
}

// Break sets a fault; nil repairs the broker.
func (b *Reference) Break(f Fault) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fault = f
}

// RoundTrip serves a request without a network, for tests in virtual time.
func (b *Reference) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if r.Body == nil {
		r.Body = http.NoBody
	}
	b.ServeHTTP(w, r)
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	answer := w.Result()
	if answer.ContentLength > int64(w.Body.Len()) {
		answer.Body = io.NopCloser(io.MultiReader(w.Body, iotest.ErrReader(io.ErrUnexpectedEOF)))
	}
	if strings.HasSuffix(r.URL.Path, "stdout-get") && b.BytesPerSecond > 0 {
		answer.Body = slowBody{answer.Body, r, b.BytesPerSecond}
	}
	return answer, nil
}

type slowBody struct {
	io.ReadCloser
	request        *http.Request
	bytesPerSecond int
}

func (s slowBody) Read(p []byte) (int, error) {
	if !backoff.Sleep(s.request.Context(), time.Second) {
		return 0, s.request.Context().Err()
	}
	return s.ReadCloser.Read(p[:min(len(p), s.bytesPerSecond)])
}

// ServeHTTP implements http.Handler.
func (b *Reference) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	fault := b.fault
	b.mu.Unlock()
	if fault != nil {
		fault(w, r, b.serve)
		return
	}
	b.serve(w, r)
}

func (b *Reference) serve(w http.ResponseWriter, r *http.Request) {
	call := Call{Method: r.Method, Path: r.URL.Path, Header: r.Header.Clone()}
	call.Body, _ = io.ReadAll(r.Body)
	var document Object
	_ = json.Unmarshal(call.Body, &document) // a GET has none
	b.mu.Lock()
	defer b.mu.Unlock()
	id, stdout := strings.CutSuffix(strings.TrimPrefix(call.Path, "/sessions/"), "/docker/stdout-get")
	var answer Object
	switch call.Status = http.StatusOK; {
	case (r.Method != http.MethodGet || r.Header.Get("Authorization") != "") && !b.authenticated(r):
		call.Status = http.StatusUnauthorized
	case call.Path == "/requests" && tooLarge(document) && at(document, "compute", "meta")["name"] == nil:
		call.Status = http.StatusInternalServerError
	case call.Path == "/requests":
		answer = b.offerSet(document)
		call.Status, call.Location = http.StatusSeeOther, at(answer, "meta")["url"].(string)
		w.Header().Set("Location", call.Location)
	case b.sessions[id] == nil:
		call.Status = http.StatusNotFound
	case stdout:
		call.Answer = []byte(b.stdout[id])
		if all := []rune(b.stdout[id]); len(all) > 65536 {
			call.Answer = []byte("...[truncated]...\n" + string(all[len(all)-65536:]))
		}
	default:
		answer = b.update(id, document["value"])
	}
	if answer != nil {
		call.Answer, _ = json.Marshal(answer)
		w.Header().Set("Content-Type", "application/json")
	}
	b.calls = append(b.calls, call)
	w.WriteHeader(call.Status)
	_, _ = io.Copy(w, bytes.NewReader(call.Answer))
}

func (b *Reference) authenticated(r *http.Request) bool {
	if user, password, _ := r.BasicAuth(); b.User != "" {
		return user == b.User && password == b.Token
	}
	return b.Token == "" || r.Header.Get("Authorization") == "Bearer "+b.Token
}

func at(o Object, path ...string) Object {
	for _, name := range path {
		o, _ = o[name].(Object)
	}
	return o
}

func (b *Reference) meta(collection string) Object {
	b.minted++
	id := fmt.Sprintf("ca1c0915-0000-4000-8000-%012x", b.minted)
	return Object{"uuid": id, "url": b.URL + "/" + collection + "/" + id, "created": time.Now().UTC().Format(time.RFC3339Nano)}
}

func least(request Object, resource string) float64 {
	amount, _ := at(request, "compute", resource)["min"].(float64)
	return amount
}

func tooLarge(request Object) bool {
	return max(least(request, "cores"), least(request, "memory")) > 16
}

// objection returns the template of the message with which a request is refused, or "".
func objection(request Object) string {
	switch {
	case at(request, "executable", "image")["digest"] == nil:
		return "DockerContainer - image digest is required"
	case tooLarge(request):
		return "Minimum cores exceeds available resources [${resource}][${cores}][${limit}]"
	}
	return ""
}

func (b *Reference) offerSet(request Object) Object {
	meta := b.meta("offersets")
	set := Object{"kind": ivoa.KindOfferSet, "meta": meta, "result": "NO"}
	requested := at(request, "schedule", "requested")
	duration, _ := ivoa.ParseDuration(fmt.Sprint(requested["duration"]))
	if why := objection(request); why != "" {
		meta["messages"] = []any{Object{"kind": "urn:invalid-value", "level": "WARN", "template": why}}
		return set
	}
	const horizon = 2 * time.Hour
	if duration < time.Minute || duration > horizon {
		return set
	}
	duration = min(2*duration, horizon)
	start := time.Now().Truncate(time.Minute).Add(time.Minute)
	if interval, err := ivoa.ParseInterval(fmt.Sprint(requested["start"])); err == nil && interval.Start.After(start) {
		start = interval.Start
	}
	var offers []any
	var ids []string
	for i := range min(4, int(horizon/duration)) {
		offer := b.offer(request, start.Add(time.Duration(i)*duration), duration)
		id := at(offer, "meta")["uuid"].(string)
		if b.Edit != nil {
			b.Edit(offer)
		}
		b.sessions[id], offers, ids = offer, append(offers, offer), append(ids, id)
	}
	for _, id := range ids {
		b.siblings[id] = ids
	}
	set["result"], set["offers"] = "YES", offers
	return set
}

func (b *Reference) offer(request Object, start time.Time, duration time.Duration) Object {
	component := func(asked Object, collection string) Object {
		c := maps.Clone(asked)
		c["meta"], c["phase"] = b.meta(collection), "INITIALIZING"
		c["schedule"] = Object{"preparing": Object{"duration": "PT30S"}, "available": Object{"start": "1970-01-01T00:00:30Z/PT0S"}}
		return c
	}
	schedule := Object{
		"preparing": Object{"start": start.Add(-35 * time.Second).UTC().Format(time.RFC3339), "duration": "PT35S"},
		"available": Object{"start": start.UTC().Format(time.RFC3339) + "/PT0S", "duration": ivoa.FormatDuration(duration)},
	}
	executable, compute := component(at(request, "executable"), "executables"), component(at(request, "compute"), "compute")
	image := maps.Clone(at(executable, "image"))
	image["platform"], executable["image"], executable["privileged"] = Object{"architecture": "amd64", "os": "linux"}, image, false
	cores, memory := 2*least(request, "cores"), 2*least(request, "memory")
	if !b.October {
		memory = cores
	}
	compute["cores"], compute["memory"] = Object{"min": cores, "max": cores}, Object{"min": memory, "max": memory}
	compute["schedule"] = schedule
	offer := Object{
		"kind": ivoa.KindScheduledSession, "meta": b.meta("sessions"), "phase": "OFFERED", "expires": time.Now().Add(5 * time.Minute).UTC().Format(time.RFC3339Nano),
		"executable": executable, "compute": compute,
	}
	if asked, has := request["data"].([]any); has {
		var data []any
		for _, d := range asked {
			data = append(data, component(d.(Object), "data"))
		}
		offer["data"] = data
	}
	if b.Price > 0 {
		cost := func(kind, description string, most float64) Object {
			return Object{"kind": ivoa.KindFloatCost, "type": kind, "description": description, "min": most / 5, "max": most}
		}
		offer["costs"] = []any{cost(ivoa.CostMonetary, "Money", b.Price), cost(ivoa.CostEnergy, "Energy in kWh", 0.1), cost(ivoa.CostCarbon, "Carbon in gCO2", 25)}
		compute["costs"] = []any{cost(ivoa.CostMonetary, "Money per hour", b.Price/2)}
	}
	return offer
}

// update returns the answer to a request for a phase, which may differ from the saved session.
func (b *Reference) update(id string, to any) Object {
	saved := b.sessions[id]
	answer := maps.Clone(saved)
	switch phase := saved["phase"]; {
	case to == "ACCEPTED" && phase == "OFFERED":
		for _, sibling := range b.siblings[id] {
			b.sessions[sibling]["phase"] = "REJECTED"
		}
		answer["phase"], saved["phase"], b.accepted = to, "PREPARING", append(b.accepted, id)
		if b.October && saved["connectors"] == nil {
			saved["connectors"] = Stdout(b.URL + "/sessions/" + id + "/docker/stdout-get")
		}
	case to == "REJECTED" && phase == "OFFERED",
		to == "CANCELLED" && slices.Contains([]any{"OFFERED", "ACCEPTED", "WAITING", "PREPARING", "AVAILABLE"}, phase):
		answer["phase"] = to
		if b.October {
			saved["phase"] = to
		}
	}
	return answer
}

// Stdout returns the connectors of a session whose standard output is at a location.
func Stdout(location string) []any {
	return []any{Object{"kind": ivoa.KindDockerStdout, "protocol": "HTTP", "location": location}}
}

// Accepted lists the sessions that were ever accepted, in order.
func (b *Reference) Accepted() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.accepted)
}

// Phases counts the sessions by phase.
func (b *Reference) Phases() map[string]int {
	b.mu.Lock()
	defer b.mu.Unlock()
	count := map[string]int{}
	for _, s := range b.sessions {
		count[s["phase"].(string)]++
	}
	return count
}

// SetPhase moves a session on, and appends to its standard output.
func (b *Reference) SetPhase(id, phase, printed string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sessions[id]["phase"] = phase
	b.stdout[id] += printed
}

// Forget loses all sessions, as a restart with an in-memory database does.
func (b *Reference) Forget() {
	b.mu.Lock()
	defer b.mu.Unlock()
	clear(b.sessions)
}

// Calls lists all that the broker was asked.
func (b *Reference) Calls() []Call {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.calls)
}

package load

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"starling/api/ivoa"
	"starling/federation/backoff"
)

// What is read of the standard's documents.
type (
	session struct {
		Phase   string
		Expires time.Time
		Meta    struct {
			UUID     string
			Created  time.Time
			Messages []struct{ Kind, Message string }
		}
	}
	offerSet struct {
		Result string
		Meta   struct{ UUID string }
		Offers []session
	}
	object = map[string]any
)

// knownPhase is a session's phase; "" if only its last known phase is told, since its site is unreachable.
func (s session) knownPhase() string {
	for _, m := range s.Meta.Messages {
		if m.Kind == "urn:starling:message:absent" {
			return ""
		}
	}
	return s.Phase
}

// Kinds, as clients write them.
const (
	kindSequence = "urn:starling:executable:sequence-1.0"
	kindCompute  = "https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds/compute/simple-compute-resource.yaml"
)

// work is what executors of a load do: wait, and send a file.
type work struct {
	Seconds float64 `json:"seconds"`
	Bytes   int     `json:"bytes"`
	Endless bool    `json:"endless"` // until it is told to stop
	// Undisturbed work must complete: no user comes back to its offers, no executor gives it up, and it has time to spare.
	Undisturbed bool `json:"undisturbed"`
}

func drawWork(draw *rand.Rand) work {
	w := work{Seconds: 0.02 + draw.Float64()/2}
	if draw.IntN(2) == 0 {
		w.Bytes = 1 + draw.IntN(200_000)
	}
	return w
}

// request is the work as a document. It begins within seconds, so that a load can end.
func (w work) request(draw *rand.Rand) object {
	cores, duration := 1+draw.IntN(6), "PT10S"
	if w.Endless {
		cores, duration = 1, "PT20M"
	} else if w.Undisturbed {
		duration = "PT30S"
	}
	start := time.Now().UTC().Format("2006-01-02T15:04:05.000Z") + "/PT5S"
	return object{
		"executable": object{"kind": kindSequence, "actions": []any{w}},
		"compute":    object{"kind": kindCompute, "cores": object{"min": cores, "max": cores}, "memory": object{"min": 1, "max": 1}},
		"schedule":   object{"requested": object{"duration": duration, "start": start}},
		"costs":      generousCosts(),
	}
}

// generousCosts lets a job move to a dearer site.
func generousCosts() []object {
	return []object{{"kind": ivoa.KindFloatCost, "type": ivoa.CostMonetary, "max": 1}}
}

// tasks are what users come for.
var tasks = []struct {
	percent int
	do      func(*Load, *rand.Rand)
}{
	{13, (*Load).runWork},
	{4, (*Load).runAtOnce},
	{2, (*Load).cancelWork},
	{2, (*Load).acceptLate},
	{30, (*Load).readSession},
	{4, (*Load).readHistory},
	{40, (*Load).look},
	{5, (*Load).pry},
}

// visit does one task after the other until the users go home.
func (l *Load) visit(draw *rand.Rand) {
	between := float64(time.Second) * visitors / l.Rate
	for backoff.Sleep(l.using, time.Duration(draw.ExpFloat64()*between)) {
		at := draw.IntN(100)
		for _, task := range tasks {
			if at -= task.percent; at < 0 {
				task.do(l, draw)
				break
			}
		}
	}
}

// runWork asks for offers, and mostly takes one.
func (l *Load) runWork(draw *rand.Rand) {
	who := user(draw.IntN(users))
	offers := l.ask(draw, who, drawWork(draw))
	if len(offers) == 0 {
		return
	}
	one, other := oneOf(draw, offers), oneOf(draw, offers)
	switch draw.IntN(10) {
	case 0: // let them lapse
	case 1:
		for _, id := range offers {
			l.change(Reject, who, id, "REJECTED", l.anywhere(draw))
		}
	case 2, 3: // take two at one instant, at two sites; they may be the same
		var both sync.WaitGroup
		first, second := l.anywhere(draw), l.anywhere(draw)
		both.Go(func() { l.accept(who, one, first) })
		both.Go(func() { l.accept(who, other, second) })
		both.Wait()
	default:
		l.accept(who, one, l.anywhere(draw))
	}
}

// ask asks any site for offers, and returns their UUIDs.
func (l *Load) ask(draw *rand.Rand, who Person, w work) (offers []string) {
	l.do(l.working, request{
		kind: Ask, who: who, method: "POST", path: "/requests", body: w.request(draw), sites: l.anywhere(draw),
		read: func(o *Op, body []byte) {
			set := decode[offerSet](body)
			if o.Object = set.Meta.UUID; set.Result != "YES" {
				o.Outcome, o.Answer = Refused, body
				return
			}
			for _, offer := range set.Offers {
				offers = append(offers, offer.Meta.UUID)
				if !w.Undisturbed {
					l.known.add(&l.known.offers, owned{offer.Meta.UUID, who})
				}
				if !l.Forget {
					l.journal.note(func(r *Record) {
						r.Offers[offer.Meta.UUID] = &Offer{set.Meta.UUID, o.Call, l.Now(), offer.Expires.Sub(offer.Meta.Created)}
					})
				}
			}
		},
	})
	return offers
}

// accept takes an offer.
func (l *Load) accept(who Person, id string, sites []int) {
	if l.change(Accept, who, id, "ACCEPTED", sites).Outcome == Acknowledged {
		l.known.add(&l.known.sessions, owned{id, who})
	}
}

// change asks for a phase of a session, until there is an answer.
func (l *Load) change(kind Kind, who Person, id, phase string, sites []int) *Op {
	return l.do(l.working, request{
		kind: kind, who: who, method: "POST", path: "/sessions/" + id, object: id, key: string(kind) + "-" + id, sites: sites, persists: true,
		body: object{"kind": "uri:enum-value-update", "path": "/phase", "value": phase},
	})
}

// runAtOnce asks and accepts in one, sometimes twice. The site remembers the key, so that it
// is the same session.
func (l *Load) runAtOnce(draw *rand.Rand) {
	who := user(draw.IntN(users))
	q := request{
		kind: Direct, who: who, method: "POST", path: "/direct", body: drawWork(draw).request(draw),
		key: fmt.Sprintf("direct-%x-%x", l.Seed, draw.Uint64()), sites: []int{draw.IntN(len(l.Sites))}, persists: true,
		read: func(o *Op, body []byte) { o.Object = decode[session](body).Meta.UUID },
	}
	for range 1 + draw.IntN(2) {
		if o := l.do(l.working, q); o.Outcome == Acknowledged {
			l.known.add(&l.known.sessions, owned{o.Object, who})
		}
	}
}

// cancelWork begins work that doesn't end by itself, and cancels it.
func (l *Load) cancelWork(draw *rand.Rand) {
	who := user(draw.IntN(users))
	offers := l.ask(draw, who, work{Endless: true})
	if len(offers) == 0 {
		return
	}
	l.accept(who, offers[0], l.anywhere(draw))
	backoff.Sleep(l.using, time.Duration(draw.IntN(3000))*time.Millisecond)
	l.change(Cancel, who, offers[0], "CANCELLED", l.anywhere(draw))
}

// acceptLate tries to take an offer that may have lapsed.
func (l *Load) acceptLate(draw *rand.Rand) {
	if offer, found := l.known.oneOf(draw, &l.known.offers); found {
		l.accept(offer.by, offer.id, l.anywhere(draw))
		l.change(Cancel, offer.by, offer.id, "CANCELLED", l.anywhere(draw)) // it may be endless
	}
}

// readSession looks at a session, accepted or not.
func (l *Load) readSession(draw *rand.Rand) {
	if s, found := l.known.oneOf(draw, oneOf(draw, []*[]owned{&l.known.sessions, &l.known.offers})); found {
		l.do(l.working, request{kind: Read, who: s.by, method: "GET", path: "/sessions/" + s.id, object: s.id, sites: l.anywhere(draw)})
	}
}

// look reads what is only looked at.
func (l *Load) look(draw *rand.Rand) {
	who := user(draw.IntN(users))
	path := oneOf(draw, []string{
		"/sessions?limit=10", "/history?limit=20", "/accounts?limit=50&owner=user:" + who.Name, "/budgets?owner=user:" + who.Name, "/federation/nodes",
	})
	l.do(l.working, request{kind: Look, who: who, method: "GET", path: path, sites: l.anywhere(draw)})
}

// pry tries what only the owner of a session may.
func (l *Load) pry(draw *rand.Rand) {
	s, found := l.known.oneOf(draw, oneOf(draw, []*[]owned{&l.known.sessions, &l.known.offers}))
	if !found {
		return
	}
	q := request{kind: Pry, who: stranger, method: "GET", path: "/sessions/" + s.id, object: s.id, sites: l.anywhere(draw)}
	switch draw.IntN(4) {
	case 0:
		q.method, q.body = "POST", object{"kind": "uri:enum-value-update", "path": "/phase", "value": oneOf(draw, []string{"ACCEPTED", "CANCELLED"})}
	case 1:
		q.path += oneOf(draw, []string{"/files", "/stdout", "/events"})
	}
	l.do(l.working, q)
}

// oneOf draws one.
func oneOf[T any](draw *rand.Rand, some []T) T { return some[draw.IntN(len(some))] }

// known is what users have been told of, and may come back to: the latest of each.
type known struct {
	mu               sync.Mutex
	sessions, offers []owned
}

type owned struct {
	id string
	by Person
}

func (k *known) add(to *[]owned, one owned) {
	const most = 500
	k.mu.Lock()
	defer k.mu.Unlock()
	if *to = append(*to, one); len(*to) > most {
		*to = (*to)[1:]
	}
}

func (k *known) oneOf(draw *rand.Rand, of *[]owned) (one owned, found bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(*of) == 0 {
		return owned{}, false
	}
	return oneOf(draw, *of), true
}

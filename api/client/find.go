package client

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
)

// Found is the session that a user means.
type Found struct {
	ID string // "": there is none
	// Plain says that its site has just shown it as a job that is no array, so that nobody need ask again.
	Plain bool
	// Attempt is set where it was found by one of its attempts.
	Attempt *accounting.HistoryEntry
	// Name is set where it was found by its name, and Newest where there are older ones of
	// that name.
	Name   string
	Newest bool
	// Missing says which sites' sessions were not looked at.
	Missing []ivoa.Message
	// Declined is set in the place of ID where only rejected or expired offers have the name: the
	// newest of them.
	Declined *ivoa.Session
}

// Ran are the phases of sessions that were accepted.
var Ran = []ivoa.SessionPhase{
	ivoa.SessionAccepted, ivoa.SessionWaiting, ivoa.SessionPreparing, ivoa.SessionAvailable, ivoa.SessionRunning,
	ivoa.SessionReleasing, ivoa.SessionCompleted, ivoa.SessionFailed, ivoa.SessionCancelled,
}

// Find returns the session that a user means by a text: its UUID or the beginning of that,
// its name, or the UUID of one of its attempts or of the offer set that it was chosen from.
// Sessions that were accepted are preferred, and of those with one name the newest; a name never
// means an offer that was rejected or has expired. Where
// phases are given, sessions in these are preferred, and it is an error if several fit. Of an
// array's runs each is meant by the array and its index: fit_17.
func (c *Client) Find(ctx context.Context, text string, phases ...ivoa.SessionPhase) (Found, error) {
	if text = strings.TrimSpace(text); text == "" { // as a filter it would match every job
		return Found{}, nil
	}
	found, err := c.find(ctx, text, phases)
	if err != nil || found.ID != "" {
		return found, err
	}
	if part, err := c.findPart(ctx, text); err != nil || part.ID != "" {
		return part, err
	}
	return found, nil
}

func (c *Client) find(ctx context.Context, text string, phases []ivoa.SessionPhase) (Found, error) {
	if id, err := identity.ParseUUID(text); err == nil {
		return c.findWhole(ctx, id.String(), phases)
	}
	span, isBeginning := beginning(text)
	if isBeginning {
		if found, err := c.findBeginning(ctx, text, span, phases); err != nil || found.ID != "" {
			return found, err
		}
	}
	found, err := c.findName(ctx, text, phases)
	if err != nil || found.ID != "" || !isBeginning {
		return found, err
	}
	attempts, err := c.attempts(ctx, span)
	switch {
	case err != nil:
		return Found{}, err
	case len(attempts) == 1:
		return Found{ID: string(attempts[0].Session), Attempt: &attempts[0]}, nil
	}
	if shared, err := c.findShared(ctx, text, span); err != nil || shared.ID != "" {
		return shared, err
	}
	return found, nil
}

// findWhole finds a session by a whole UUID. One that nothing is known of is returned as it
// is: the node says why when it is asked for it.
func (c *Client) findWhole(ctx context.Context, id string, phases []ivoa.SessionPhase) (Found, error) {
	if s, err := c.Session(ctx, id); !NotFound(err) {
		return Found{ID: id, Plain: err == nil && s.Array == nil}, nil
	}
	if entry, err := c.HistoryEntry(ctx, id); err == nil {
		return Found{ID: string(entry.Session), Attempt: entry}, nil
	}
	set, err := c.OfferSet(ctx, id)
	if err != nil || len(set.Offers) == 0 {
		return Found{ID: id}, nil
	}
	for _, wanted := range [][]ivoa.SessionPhase{phases, Ran} {
		chosen := slices.DeleteFunc(slices.Clone(set.Offers), func(s *ivoa.Session) bool { return !slices.Contains(wanted, s.Phase) })
		if len(chosen) > 0 {
			return one(chosen, id)
		}
	}
	return one(set.Offers, id)
}

// span is the first and the last of the UUIDs that begin alike.
type span struct{ first, last identity.UUID }

// beginning reads the beginning of a UUID. What is shorter than four characters is rather a name.
func beginning(text string) (s span, ok bool) {
	const least = "00000000-0000-0000-0000-000000000000"
	if len(text) < 4 || len(text) >= len(least) {
		return s, false
	}
	var err error
	if s.first, err = identity.ParseUUID(text + least[len(text):]); err != nil {
		return s, false
	}
	s.last, err = identity.ParseUUID(text + strings.ReplaceAll(least, "0", "f")[len(text):])
	return s, err == nil
}

func (s span) has(id string) bool { return id >= s.first.String() && id <= s.last.String() }

// mostAlike is how many are looked at whose UUIDs begin with the same time.
const mostAlike = 100

func (c *Client) findBeginning(ctx context.Context, text string, s span, phases []ivoa.SessionPhase) (Found, error) {
	filter := SessionFilter{Limit: mostAlike, Since: atMillis(s.first.Milliseconds()), Until: atMillis(s.last.Milliseconds() + 1)}
	for _, filter.Phases = range preferences(phases) {
		list, err := c.someSessions(ctx, filter)
		if err != nil {
			return Found{}, err
		}
		alike := slices.DeleteFunc(list.Sessions, func(x *ivoa.Session) bool { return !s.has(x.UUID()) })
		if len(alike) > 0 {
			return one(alike, text)
		}
	}
	filter.Phases, filter.Parts = Names(Ran), true
	list, err := c.someSessions(ctx, filter)
	if err != nil { // an older node has none
		return Found{}, nil
	}
	if alike := slices.DeleteFunc(list.Sessions, func(x *ivoa.Session) bool { return !s.has(x.UUID()) }); len(alike) > 0 {
		return one(alike, text)
	}
	return Found{}, nil
}

func (c *Client) findName(ctx context.Context, name string, phases []ivoa.SessionPhase) (Found, error) {
	who, err := c.Whoami(ctx)
	if err != nil {
		return Found{}, err
	}
	filter := SessionFilter{Name: name, Owner: who.User, Limit: 2}
	var missing []ivoa.Message
	// An offer may be accepted between two of these queries, so the one for open offers takes
	// accepted sessions too. The last one, for any phase, only serves the error message.
	order := preferences(phases)
	order = slices.Insert(order, len(order)-1, append(Names(Ran), string(ivoa.SessionOffered)))
	for i, wanted := range order {
		filter.Phases = wanted
		list, err := c.someSessions(ctx, filter)
		if err != nil {
			return Found{}, err
		}
		missing = addMissing(missing, list.Messages)
		switch {
		case len(list.Sessions) == 0:
		case len(phases) > 0 && i == 0:
			found, err := one(list.Sessions, name)
			found.Name, found.Missing = name, missing
			return found, err
		case list.Sessions[0].Phase == ivoa.SessionRejected, list.Sessions[0].Phase == ivoa.SessionExpired:
			return Found{Declined: list.Sessions[0], Missing: missing}, nil
		default:
			newest := list.Sessions[0]
			return Found{ID: newest.UUID(), Plain: newest.Array == nil && len(missing) == 0, Name: name, Newest: len(list.Sessions) > 1, Missing: missing}, nil
		}
	}
	return Found{Missing: missing}, nil
}

// Newest finds the newest session that fits a filter.
func (c *Client) Newest(ctx context.Context, filter SessionFilter) (Found, error) {
	filter.Limit = 2
	list, err := c.someSessions(ctx, filter)
	if err != nil {
		return Found{}, err
	}
	found := Found{Missing: list.Messages}
	if len(list.Sessions) > 0 {
		found.ID, found.Name = list.Sessions[0].UUID(), list.Sessions[0].Name()
	}
	return found, nil
}

// preferences are the phases in which sessions are looked for, one after the other.
func preferences(phases []ivoa.SessionPhase) [][]string {
	all := [][]string{Names(Ran), nil}
	if len(phases) > 0 {
		all = slices.Insert(all, 0, Names(phases))
	}
	return all
}

// Names are the phases as filters have them.
func Names(phases []ivoa.SessionPhase) []string {
	var list []string
	for _, phase := range phases {
		list = append(list, string(phase))
	}
	return list
}

// someSessions returns the first page that isn't empty: a node looks at so many sessions at a time.
func (c *Client) someSessions(ctx context.Context, filter SessionFilter) (*ivoa.SessionList, error) {
	list, err := c.Sessions(ctx, filter, false)
	for err == nil && len(list.Sessions) == 0 && list.Next != "" {
		path, query, wrong := c.following(list.Next)
		if wrong != nil {
			return nil, wrong
		}
		missing := list.Messages
		list = new(ivoa.SessionList)
		err = c.get(ctx, path, query, list)
		c.complete(ctx, list, query)
		list.Messages = addMissing(missing, list.Messages)
	}
	return list, err
}

// addMissing joins the messages of two lists, one for each site. A site that missed one list may answer the next.
func addMissing(missing, more []ivoa.Message) []ivoa.Message {
	for _, m := range more {
		if !slices.ContainsFunc(missing, func(other ivoa.Message) bool { return other.Values["site"] == m.Values["site"] }) {
			missing = append(missing, m)
		}
	}
	return missing
}

// one returns the only session of a list, or says which there are.
func one(list []*ivoa.Session, text string) (Found, error) {
	if len(list) == 1 {
		return Found{ID: list[0].UUID()}, nil
	}
	const most = 5
	var b strings.Builder
	fmt.Fprintf(&b, "%q means several jobs; give the id of one:", text)
	for i, s := range list {
		if i == most {
			b.WriteString("\n…")
			break
		}
		b.WriteString("\n" + strings.TrimSpace(fmt.Sprintf("%s %s %s", s.UUID(), s.Phase, s.Name())))
	}
	return Found{}, &Ambiguous{b.String()}
}

// Ambiguous says that a text means several things.
type Ambiguous struct{ said string }

// Error says which.
func (a *Ambiguous) Error() string { return a.said }

// FindAttempt returns the UUID of the only attempt whose UUID begins so, "" where there is none.
func (c *Client) FindAttempt(ctx context.Context, text string) (string, error) {
	s, ok := beginning(strings.TrimSpace(text))
	if !ok {
		return "", nil
	}
	attempts, err := c.attempts(ctx, s)
	if err != nil || len(attempts) != 1 {
		return "", err
	}
	return string(attempts[0].HistoryRef), nil
}

// attempts are those whose UUIDs are in a span. They are listed by when they were opened,
// which is the time in their UUIDs but for a moment.
func (c *Client) attempts(ctx context.Context, s span) ([]accounting.HistoryEntry, error) {
	const moment = 5000 // ms
	list, err := c.History(ctx, HistoryFilter{
		Since: atMillis(s.first.Milliseconds() - moment), Until: atMillis(s.last.Milliseconds() + moment), Limit: mostAlike,
	}, false)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list.History, func(h accounting.HistoryEntry) bool { return !s.has(string(h.HistoryRef)) }), nil
}

// atMillis is a time in Unix milliseconds, within what nodes can write.
func atMillis(ms int64) time.Time {
	const last = 7_258_118_400_000 // the year 2200
	return time.UnixMilli(min(max(ms, 1), last))
}

// AttemptID is the attempt by which the session was found; "": by none.
func (f Found) AttemptID() string {
	if f.Attempt == nil {
		return ""
	}
	return string(f.Attempt.HistoryRef)
}

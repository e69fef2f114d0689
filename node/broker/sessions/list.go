package sessions

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/site"
)

// Sessions of all nodes are one list, ordered by UUID, which begins with the time. So
// a UUID is a cursor for every node, and none need remember what another one has said.

// MessageMissing says that a list lacks a site's sessions, and why.
const MessageMissing = "urn:starling:message:missing"

// Listed is a session in a list.
type Listed struct {
	ID      identity.UUID
	view    *ivoa.Session
	size    int       // of the view, in bytes
	started time.Time // its last attempt
}

func listed(id identity.UUID, view *ivoa.Session) Listed {
	return Listed{id, view, documents.Size(view), view.Started.Time}
}

// A page with a limit of n ends once it has pageBytes + n*entryBytes. Ordinary sessions never fill that, and nodes of
// earlier releases refuse a page that is much larger.
const (
	pageBytes  = 1 << 20
	entryBytes = 12 << 10
)

// pageRoom counts what a page has, so that it ends at its limit or at its bound in bytes.
type pageRoom struct{ limit, sessions, bytes int }

func (r *pageRoom) add(bytes int) { r.sessions, r.bytes = r.sessions+1, r.bytes+bytes }

// full lets two sessions of any size in: clients ask for two to see whether a name is ambiguous.
func (r *pageRoom) full() bool {
	return r.sessions >= r.limit || r.sessions >= 2 && r.bytes >= pageBytes+r.limit*entryBytes
}

// Stretch is sessions, newest first, of which none is missing that is not older than
// rest; zero: there are no more at all.
type Stretch struct {
	Sessions []Listed
	Rest     identity.UUID
}

// Merge is the newest of some lists, as far as all of them go and a page has room.
func Merge(lists []Stretch, limit int) (all Stretch) {
	for _, one := range lists {
		all.Sessions = append(all.Sessions, one.Sessions...)
		if bytes.Compare(one.Rest[:], all.Rest[:]) > 0 {
			all.Rest = one.Rest
		}
	}
	// Two sites list a session that is moving, or that was taken over from one that has just returned. The later attempt counts.
	slices.SortStableFunc(all.Sessions, func(x, y Listed) int {
		return cmp.Or(bytes.Compare(y.ID[:], x.ID[:]), y.started.Compare(x.started))
	})
	all.Sessions = slices.CompactFunc(all.Sessions, func(x, y Listed) bool { return x.ID == y.ID })
	if older := slices.IndexFunc(all.Sessions, func(s Listed) bool { return bytes.Compare(s.ID[:], all.Rest[:]) < 0 }); older >= 0 {
		all.Sessions = all.Sessions[:older]
	}
	room := pageRoom{limit: limit}
	for i, s := range all.Sessions {
		if room.full() {
			return Stretch{all.Sessions[:i], all.Sessions[i-1].ID}
		}
		room.add(s.size)
	}
	return all
}

func (s Stretch) page(messages []ivoa.Message) SessionPage {
	page := SessionPage{Sessions: make([]*ivoa.Session, len(s.Sessions)), Messages: messages}
	for i, l := range s.Sessions {
		page.Sessions[i] = l.view
	}
	if !s.Rest.IsZero() {
		page.Cursor = s.Rest.String()
	}
	return page
}

// othersSessions lists what other nodes have, and says of which ones that is missing.
func (svc *Service) othersSessions(ctx context.Context, caller identity.Caller, scope listScope, filter SessionFilter, before identity.UUID, limit int) (lists []Stretch, messages []ivoa.Message) {
	now := svc.Now().Time()
	missing := func(node identity.NodeName, level ivoa.Level, reason string, more ...string) {
		values := append([]string{"site", string(node), "reason", reason}, more...)
		messages = append(messages, ivoa.NewMessage(now, level, MessageMissing, "the jobs of {site} are missing: {reason}", values...))
	}
	var nodes []identity.NodeName
	known := svc.Network.Known()
	absent := append(svc.formerCustodians(ctx, known), "")
	for _, k := range known {
		switch {
		case k.Self:
		case k.Alive:
			nodes = append(nodes, k.Node)
		case svc.KeepsSessions() && !k.Since.IsZero():
			absent = append(absent, k.Node)
			template := "{site} is unreachable since {since}: its jobs are shown with their last known phase, and some may be missing"
			messages = append(messages, ivoa.NewMessage(now, ivoa.LevelWarn, MessageMissing, template, "site", string(k.Node), "since", ivoa.FormatInstant(k.Since)))
		default:
			absent = append(absent, k.Node)
			missing(k.Node, ivoa.LevelWarn, "it can't be reached at the moment")
		}
	}
	for _, answer := range askAll(ctx, svc.Network, caller, filter, fanout.List{Before: before, Limit: limit, Deadline: svc.listDeadline(filter, limit)}, nodes) {
		if answer.Err != nil && answer.AskAt != "" {
			missing(answer.Node, ivoa.LevelWarn, answer.Err.Error(), "askAt", answer.AskAt)
			continue
		}
		if answer.Err != nil {
			level := ivoa.LevelWarn
			// A node for which a job has no token would answer its user.
			lacksToken := caller.PeerToken != nil && fanout.NeedsToken(answer.Err)
			if fanout.IsFault(answer.Err, fanout.Refused) && !lacksToken { // by its rules, and not by accident
				level = ivoa.LevelInfo
			} else {
				absent = append(absent, answer.Node)
			}
			missing(answer.Node, level, answer.Err.Error())
			svc.Log.InfoContext(ctx, "a node is left out of a list of sessions", "node", answer.Node, "reason", answer.Err, "cause", errors.Unwrap(answer.Err))
			continue
		}
		if answer.Withheld != "" {
			template := "other users' jobs at {site} are missing: {reason}"
			messages = append(messages, ivoa.NewMessage(now, ivoa.LevelWarn, MessageMissing, template, "site", string(answer.Node), "reason", answer.Withheld, "askAt", answer.AskAt))
		}
		one := Stretch{Rest: answer.Rest}
		for i, s := range answer.Sessions {
			one.Sessions = append(one.Sessions, listed(answer.IDs[i], s))
		}
		lists = append(lists, one)
	}
	for _, node := range absent {
		one, err := svc.absentSessions(ctx, caller, scope, node, filter, before, limit)
		if err != nil {
			svc.Log.WarnContext(ctx, "sessions can't be listed from the record", "node", node, "error", err)
			missing(cmp.Or(node, "sites that they move between"), ivoa.LevelWarn, "the federation's record can't be read")
		}
		lists = append(lists, one)
	}
	slices.SortFunc(messages, func(x, y ivoa.Message) int { return strings.Compare(x.Values["site"], y.Values["site"]) })
	return lists, messages
}

// timePerRun is the time that a peer gets for each entry on a page of runs. A thousand of them are some megabytes, which
// take a busy site seconds to write and a far link many round trips to carry.
const timePerRun = 15 * time.Millisecond

// listDeadline is how long peers may take for a page. A command on an array fails without all its runs, so it waits longer.
func (svc *Service) listDeadline(filter SessionFilter, limit int) time.Duration {
	if filter.PartOf.IsZero() || filter.Part != "" {
		return svc.Placement.Deadline
	}
	return svc.Placement.Deadline + time.Duration(limit)*timePerRun
}

// askAll asks nodes for their lists. Older ones refuse to be asked for parts and labels, and have
// none; and for kinds and beginnings of names, which are then looked for among all that they have.
func askAll(ctx context.Context, network site.Network, caller identity.Caller, filter SessionFilter, list fanout.List, nodes []identity.NodeName) (answers []fanout.Listing) {
	list.Filter = filter.query()
	var old []identity.NodeName
	for _, answer := range network.Sessions(ctx, caller, list, nodes) {
		var f *fanout.Fault
		if filter.Proposal != "" && errors.As(answer.Err, &f) && f.Status == http.StatusBadRequest {
			answer.Err = &fanout.Fault{Kind: fanout.Broken, Detail: "its version of Starling can't list jobs by proposal"}
		}
		if filter.newer() && errors.As(answer.Err, &f) && f.Status == http.StatusBadRequest {
			old = append(old, answer.Node)
			continue
		}
		answers = append(answers, answer)
	}
	if len(old) == 0 || !filter.PartOf.IsZero() || len(filter.Labels) > 0 {
		return answers
	}
	wanted := filter
	filter.Parts, filter.Kind, filter.NamePrefix, filter.Brief, filter.Rows = false, "", "", false, false
	list.Filter = filter.query()
	for _, answer := range network.Sessions(ctx, caller, list, old) {
		answers = append(answers, wanted.among(answer))
	}
	return answers
}

// newer reports whether a filter asks for what the first release doesn't know.
func (f *SessionFilter) newer() bool {
	return f.Parts || !f.PartOf.IsZero() || f.Kind != "" || f.NamePrefix != "" || len(f.Labels) > 0 || f.Brief || f.Rows
}

// among leaves of an older node's list what is wanted.
func (f *SessionFilter) among(all fanout.Listing) fanout.Listing {
	some := all
	some.Sessions, some.IDs = nil, nil
	for i, s := range all.Sessions {
		if strings.HasPrefix(s.Name(), f.NamePrefix) && (f.Kind == "" || s.Executable != nil && isKind(s.Executable.Base().Kind, f.Kind)) {
			some.Sessions, some.IDs = append(some.Sessions, s), append(some.IDs, all.IDs[i])
		}
	}
	return some
}

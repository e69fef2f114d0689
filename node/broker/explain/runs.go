package explain

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/store"
	"starling/scheduling"
)

// Stranded counts the runs of an array that are at an unreachable site, and have the same prospect.
type Stranded struct {
	Site identity.NodeName
	// Since is when the site fell silent, and Takeover when the others take its jobs; 0: unknown.
	Since, Takeover scheduling.Instant
	Stay            string // why they can't move; "": they can
	Runs            int
}

// stranded finds the runs of an array that are at unreachable sites.
func (svc *Service) stranded(ctx context.Context, s *store.Session, runs []store.Run) (all []Stranded, err error) {
	if !s.In(store.StageParent) || svc.Network == nil {
		return nil, nil
	}
	for _, run := range runs {
		peer := svc.Peer(svc.Locate(ctx, run.ID).Node)
		if peer.Alive || peer.Node == "" {
			continue
		}
		stay, err := svc.whyStays(ctx, s, run.ID)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(all, func(g Stranded) bool { return g.Site == peer.Node && g.Stay == stay }); i >= 0 {
			all[i].Runs++
			continue
		}
		group := Stranded{Site: peer.Node, Stay: stay, Runs: 1}
		if !peer.Since.IsZero() {
			group.Since, group.Takeover = scheduling.InstantOf(peer.Since), scheduling.InstantOf(peer.Since.Add(svc.Sessions.Takeover))
		}
		all = append(all, group)
	}
	return all, nil
}

// whyStays says why a run won't be taken over; "" if it will.
func (svc *Service) whyStays(ctx context.Context, array *store.Session, run identity.UUID) (string, error) {
	switch {
	case !array.Custody.Kept:
		return "jobs didn't move in this federation when the array was accepted", nil
	case array.NoRestart:
		return "it must not run twice", nil
	}
	k, err := svc.Kept(ctx, run)
	if k == nil {
		return "", err
	}
	return cmp.Or(k.Note, k.Described.Custody.Fixed), nil
}

// countRuns adds to an array's summary how many of its runs are running and waiting.
func (t *teller) countRuns() {
	if !t.Session.In(store.StageParent) || t.Session.Array.Indices == "" {
		return
	}
	a := t.Session.Array
	pending := a.Pending().Count()
	t.out.Summary += "; runs: " + count(t.StartedRuns) + " running, " + count(t.QueuedRuns+pending) + " waiting"
	var causes []string
	for _, cause := range slices.Sorted(maps.Keys(t.RunWaits.Counts)) {
		causes = append(causes, cause+": "+count(t.RunWaits.Counts[cause]))
	}
	if len(causes) > 0 && !t.Session.Held { // else that is the cause for all
		t.out.Summary += " (" + strings.Join(causes, ", ") + ")"
	}
	if indices, _ := ivoa.ParseOwnIndices(a.Indices); indices.AtOnce > 0 && pending > 0 {
		t.out.Summary += ", at most " + count(indices.AtOnce) + " at a time"
	}
}

// isStalled reports whether the session is an array that has begun, and of which no run can go on.
func (t *teller) isStalled() bool {
	return t.RunWaits.Stalled && t.Session.Phase == ivoa.SessionRunning
}

// maxHeldText bounds the list of held runs in a summary.
const maxHeldText = 200

// heldRuns adds the runs that were held before their turn to an array's summary. No list shows them.
func (t *teller) heldRuns() {
	if !t.Session.In(store.StageParent) {
		return
	}
	indices, _ := ivoa.ParseOwnIndices(t.Session.Array.Indices) // none if it has none yet
	if held := indices.Select(t.Session.Array.Held.All).String(); held != "" {
		t.out.Summary += "; held runs: " + text.Line(held, maxHeldText)
	}
}

// followedArrays adds to an array's summary which others its pending runs wait for.
func (t *teller) followedArrays() {
	if !t.Session.In(store.StageParent) || len(t.Session.Array.Pending()) == 0 {
		return
	}
	for _, id := range t.Session.Array.AfterEach {
		t.out.Summary += "; each run waits for the same run of " + id.String()
	}
}

// strandedRuns adds the unreachable sites of an array's runs to its summary and its last chapter.
func (t *teller) strandedRuns() {
	for _, g := range t.Stranded {
		template, pairs := "{site} is unreachable", []string{"site", string(g.Site), "runs", count(g.Runs)}
		if g.Since != 0 {
			template, pairs = template+" since {since}", append(pairs, "since", instant(g.Since))
		}
		template += " and has {runs} of its runs, which "
		switch {
		case g.Stay != "":
			template, pairs = template+"can't move: {reason}", append(pairs, "reason", g.Stay)
		case g.Takeover > t.Now:
			template, pairs = template+"will move to another site at {takeover}", append(pairs, "takeover", instant(g.Takeover))
		default:
			template += "will move to another site once a majority of the sites agrees"
		}
		m := ivoa.NewMessage(t.Now.Time(), ivoa.LevelWarn, kindWait, template, pairs...)
		t.out.Summary += "; " + m.Text
		if n := len(t.out.Chapters); n > 0 {
			t.out.Chapters[n-1].Reasons = append(t.out.Chapters[n-1].Reasons, m)
		}
	}
}

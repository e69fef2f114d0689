package check

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"starling/api/client"
	"starling/deploy/test/faults/load"
)

// evidence is all that the checks look at.
type evidence struct {
	record *load.Record
	cuts   []Cut
	sites  []*testimony
	// files are the sums of what the sites have of the files that were sent, by attempt.
	files map[string]string
}

// testimony is what one site tells.
type testimony struct {
	site     string
	record   recordSum
	sessions map[string]session
	history  []attempt
	budgets  []budget
	accounts []account
	said     map[string]string // each object as it was told, by its name
}

type (
	// recordSum is of all that a node's record holds after an entry, also what it tells nobody.
	recordSum struct {
		Entry uint64
		Sum   string
	}
	session struct {
		Phase, PartOf, Part string
		Array               *struct{} // its attempts are those of its runs
		Meta                struct {
			UUID     string
			Messages []message
		}
	}
	message struct{ Kind, Message string }
	attempt struct {
		HistoryRef, Session, Phase, Node string
		Opened, Ended                    time.Time
		Superseded                       bool
		Charges                          []struct{ Name, Amount string }
		Bill                             []json.RawMessage
		Pending                          bool // it isn't in the log yet
	}
	budget struct {
		Owner, Resource, Period, Limit string
		Allocated, Charged, Held       json.Number
	}
	account struct {
		ID, Owner, Resource, Unit, Side string
		Balance                         json.Number
		entries                         []entry // as the first site tells
	}
	entry struct {
		Kind, HistoryRef string
		Amount           json.Number
	}
)

// collect asks all sites for what they have, until they tell the same and nothing is on its
// way any more, or the context ends. What they told last counts then.
func collect(ctx context.Context, sites []load.Site, record *load.Record) (*evidence, error) {
	var latest *evidence
	for {
		e := &evidence{record: record, sites: make([]*testimony, len(sites)), files: map[string]string{}}
		errs := make([]error, len(sites))
		var asked sync.WaitGroup
		for i, site := range sites {
			asked.Go(func() { e.sites[i], errs[i] = hear(ctx, site, i == 0) })
		}
		asked.Wait()
		err := errors.Join(errs...)
		if err == nil {
			latest = e
			err = e.moves()
		}
		if err == nil {
			return e, e.fetchFiles(ctx, sites)
		}
		select {
		case <-ctx.Done():
			if latest == nil {
				return nil, fmt.Errorf("ask the sites what they have: %w", err)
			}
			return latest, nil
		case <-time.After(500 * time.Millisecond):
		}
	}
}

// moves says what isn't at rest yet, if anything.
func (e *evidence) moves() error {
	for _, t := range e.sites {
		for id, s := range t.sessions {
			if !terminal(s.Phase) {
				return fmt.Errorf("session %s is %s at %s", id, s.Phase, t.site)
			}
		}
		if t.record.Entry != e.sites[0].record.Entry || !maps.Equal(t.said, e.sites[0].said) {
			return fmt.Errorf("%s and %s have different records", e.sites[0].site, t.site)
		}
	}
	return nil
}

// hear asks a site for all that it tells; entries are the ledger's, in detail.
func hear(ctx context.Context, site load.Site, entries bool) (*testimony, error) {
	t := &testimony{site: site.Name, sessions: map[string]session{}, said: map[string]string{}}
	before, err := recordOf(ctx, site)
	if err != nil {
		return nil, err
	}
	sessions, err := list[session](ctx, site, "/sessions?limit=200&parts=true&phase=COMPLETED&phase=FAILED&phase=CANCELLED&phase=ACCEPTED&phase=WAITING&phase=PREPARING&phase=AVAILABLE&phase=RUNNING&phase=RELEASING", "sessions", nil)
	if err != nil {
		return nil, err
	}
	for _, s := range sessions {
		t.sessions[s.Meta.UUID], t.said["session "+s.Meta.UUID] = s, s.Phase
	}
	if t.history, err = list(ctx, site, "/history?limit=1000", "history", func(a attempt, said string) { t.said["attempt "+a.HistoryRef] = said }); err != nil {
		return nil, err
	}
	if t.budgets, err = list(ctx, site, "/budgets?limit=1000", "budgets", func(b budget, said string) {
		t.said["budget of "+b.Owner+" for "+b.Resource+" in "+b.Period] = said
	}); err != nil {
		return nil, err
	}
	if t.accounts, err = list(ctx, site, "/accounts?limit=1000", "accounts", func(a account, said string) { t.said["account "+a.ID] = said }); err != nil {
		return nil, err
	}
	for i := range t.accounts {
		if !entries {
			break
		}
		if t.accounts[i].entries, err = list[entry](ctx, site, "/accounts/"+t.accounts[i].ID+"/entries?limit=1000", "entries", nil); err != nil {
			return nil, err
		}
	}
	if t.record, err = recordOf(ctx, site); err == nil && t.record != before {
		err = fmt.Errorf("the record of %s grows while it is told", site.Name)
	}
	return t, err
}

// recordOf is how far a site's record goes, if nothing of its own waits for the log.
func recordOf(ctx context.Context, site load.Site) (recordSum, error) {
	var log struct {
		Outbox struct{ Depth int }
		Record recordSum
	}
	body, err := get(ctx, site, "/federation/log")
	if err == nil {
		err = json.Unmarshal(body, &log)
	}
	if err == nil && log.Outbox.Depth > 0 {
		err = fmt.Errorf("%d records of %s are not in the log", log.Outbox.Depth, site.Name)
	}
	return log.Record, err
}

// list reads a list, page by page, as the operator. Each is called with every item as it was told.
func list[T any](ctx context.Context, site load.Site, path, plural string, each func(item T, said string)) (items []T, err error) {
	for path != "" {
		body, err := get(ctx, site, path)
		if err != nil {
			return nil, err
		}
		var page map[string]json.RawMessage
		if err := json.Unmarshal(body, &page); err != nil {
			return nil, fmt.Errorf("%s at %s: %w", path, site.Name, err)
		}
		if missing := page["messages"]; len(missing) > len("[]") {
			return nil, fmt.Errorf("%s at %s lacks some: %s", path, site.Name, missing)
		}
		var some []json.RawMessage
		if page[plural] != nil { // an empty list is left out
			if err := json.Unmarshal(page[plural], &some); err != nil {
				return nil, fmt.Errorf("%s at %s: %w", path, site.Name, err)
			}
		}
		for _, said := range some {
			var item T
			if err := json.Unmarshal(said, &item); err != nil {
				return nil, fmt.Errorf("%s at %s: %w", path, site.Name, err)
			}
			if items = append(items, item); each != nil {
				each(item, string(said))
			}
		}
		path = ""
		_ = json.Unmarshal(page["next"], &path) // the last page has none
	}
	return items, nil
}

// fetchFiles reads each file that was sent with a completed attempt, at one site or another.
func (e *evidence) fetchFiles(ctx context.Context, sites []load.Site) error {
	counts := map[string]bool{}
	for _, a := range e.sites[0].history {
		counts[a.HistoryRef] = !a.Superseded
	}
	for i, a := range e.record.Attempts {
		if a.File == nil || a.Completed == 0 || a.Outcome != "COMPLETED" || !counts[a.Ref] || e.record.Loss.Made(a.Ref) {
			continue
		}
		site := sites[i%len(sites)]
		body, err := get(ctx, site, "/sessions/"+a.Session+"/files/"+url.PathEscape(a.File.Name))
		if err != nil {
			e.files[a.Ref] = err.Error()
			continue
		}
		sum := sha256.Sum256(body)
		e.files[a.Ref] = hex.EncodeToString(sum[:])
	}
	return ctx.Err()
}

// get reads a document as the operator.
func get(ctx context.Context, site load.Site, path string) ([]byte, error) {
	token, err := site.Token(load.Operator)
	if err != nil {
		return nil, err
	}
	return client.Plain{Base: site.URL, Token: token, HTTP: site.Client, Timeout: 30 * time.Second}.Expect(ctx, http.StatusOK, http.MethodGet, path, nil)
}

func terminal(phase string) bool {
	return slices.Contains([]string{"COMPLETED", "FAILED", "CANCELLED", "REJECTED", "EXPIRED"}, phase)
}

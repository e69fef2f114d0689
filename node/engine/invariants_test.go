package engine

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/store"
)

// world is an engine with one waiting job. A queued one is paged out between transactions.
type world struct {
	*Engine
	t        *testing.T
	id       identity.UUID
	log      strings.Builder
	registry *prometheus.Registry
	crashed  any
}

func newWorld(t *testing.T, strict, queued bool) *world {
	disk, err := store.Open(store.Options{Path: filepath.Join(t.TempDir(), "sessions.db"), Now: time.Now})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, disk.Close()) })
	w, now := &world{t: t, registry: prometheus.NewRegistry()}, time.Now()
	w.Engine = New(Options{
		Store: disk, Log: slog.New(slog.NewTextHandler(&w.log, nil)), Metrics: w.registry, Strict: strict,
		Now: func() time.Time { now = now.Add(time.Second); return now },
	})
	w.OnCrash(func(reason any, _ []byte) { w.crashed = reason })
	w.id = store.NewMint("here", 0).New(w.Now())
	w.commit(func(tx *Tx) {
		s := &store.Session{ID: w.id, Plan: store.Plan{Queued: queued}}
		store.Fire(s, store.EventAdmit, tx.Now())
		tx.Add(s)
	})
	return w
}

func (w *world) commit(run func(*Tx)) {
	w.Decide(run)
	require.NoError(w.t, w.Settle(w.t.Context()))
}

// change edits the job, and returns the version before.
func (w *world) change(edit func(*store.Session)) (was *store.Session) {
	w.commit(func(tx *Tx) { was = tx.Session(w.id); tx.Change(was, edit) })
	return was
}

// counted lists the metrics that aren't 0.
func (w *world) counted() (names []string) {
	families, err := w.registry.Gather()
	require.NoError(w.t, err)
	for _, family := range families {
		for _, m := range family.Metric {
			name := family.GetName()
			for _, label := range m.Label {
				name += " " + label.GetValue()
			}
			if m.Counter.GetValue() > 0 {
				names = append(names, name)
			}
		}
	}
	return names
}

func TestABugPanicsInTestsAndIsContainedInProduction(t *testing.T) {
	rename := func(s *store.Session) { s.Name = "renamed" }
	hold := func(s *store.Session) { s.Held = true; store.Fire(s, store.EventHold, s.Modified) }
	cancel := func(s *store.Session) { store.Fire(s, store.EventCancel, s.Modified) }
	staleWithin := func(edit func(*store.Session)) func(*world) {
		return func(w *world) {
			w.commit(func(tx *Tx) { s := tx.Session(w.id); tx.Change(s, edit); tx.Change(s, rename) })
		}
	}
	staleLater := func(edit func(*store.Session)) func(*world) {
		return func(w *world) { s := w.change(edit); w.commit(func(tx *Tx) { tx.Change(s, rename) }) }
	}
	const stale, transition = "starling_invalid_changes_total stale", "starling_invalid_changes_total transition"
	for _, c := range []struct {
		name           string
		bug            func(*world)
		metric, stored string
	}{
		{"an unlisted transition is committed", func(w *world) { w.change(func(s *store.Session) { s.Held = true }) }, transition, "held"},
		{"a stale copy undoes nothing", staleWithin(hold), stale, "held renamed"},
		{"an earlier transaction's copy undoes nothing", staleLater(hold), stale, "held renamed"},
		{"a stale copy revives no job", staleWithin(cancel), stale, "ended"},
		{"an earlier transaction's copy revives no job", staleLater(cancel), stale, "ended"},
		{"an invalid command fails no write", func(w *world) {
			w.commit(func(tx *Tx) { tx.Change(tx.Session(w.id), cancel); tx.Record(accounting.VoidHold{}) })
		}, "starling_dropped_commands_total", "ended"},
	} {
		for _, queued := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/queued=%t", c.name, queued), func(t *testing.T) {
				strict := newWorld(t, true, queued)
				c.bug(strict)
				assert.Contains(t, fmt.Sprint(strict.crashed), strict.id.String())

				w := newWorld(t, false, queued)
				c.bug(w)
				assert.Nil(t, w.crashed)
				assert.Equal(t, []string{c.metric}, w.counted())
				assert.Regexp(t, "broke an invariant.*"+w.id.String(), w.log.String())
				s := w.read(w.id)
				assert.Equal(t, c.stored, strings.TrimSpace(s.Stage().String()+" "+s.Name))
			})
		}
	}
}

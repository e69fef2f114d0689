package node

import (
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

func TestBothSitesLogAJobThatMoves(t *testing.T) {
	inTime(t, func(t *testing.T) {
		log, err := os.Create(filepath.Join(t.TempDir(), "log"))
		require.NoError(t, err)
		t.Cleanup(func() { log.Close() })
		logger := slog.New(slog.NewTextHandler(log, nil))
		g := newGrid(t, 3, func(o *site.Options) { o.Logger = logger.With("site", o.Name) })
		job := g.queuedAtA(func(*ivoa.ExecutionRequest) {})
		time.Sleep(20 * time.Second)

		text, err := os.ReadFile(log.Name())
		require.NoError(t, err)
		events := map[string][]string{}
		for _, line := range regexp.MustCompile(`msg="job (\w+)" site=(\w).* session=`+job.String()).FindAllStringSubmatch(string(text), -1) {
			events[line[2]] = append(events[line[2]], line[1])
		}
		assert.Equal(t, map[string][]string{"a": {"accepted", "moved"}, "b": {"accepted", "started", "ended"}}, events)
	})
}

func TestEveryChangeOfAJobIsLoggedWithItsOrigin(t *testing.T) {
	inTime(t, func(t *testing.T) {
		log, err := os.Create(filepath.Join(t.TempDir(), "log"))
		require.NoError(t, err)
		t.Cleanup(func() { log.Close() })
		logger := slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		g := newGrid(t, 3, func(o *site.Options) { o.Logger = logger.With("site", o.Name) })
		job := g.queuedAtA(func(*ivoa.ExecutionRequest) {})
		time.Sleep(20 * time.Second)

		text, err := os.ReadFile(log.Name())
		require.NoError(t, err)
		changes := strings.Join(regexp.MustCompile(`msg="job changed" site=\w session=`+job.String()+`.*`).FindAllString(string(text), -1), "\n")
		assert.Regexp(t, `site=a .* stage=new->offered phase=OFFERED .*OfferSet=[0-9a-f-]{36}`, changes)
		assert.Regexp(t, `site=a .* stage=offered->\w+ phase=OFFERED->ACCEPTED by="node/broker/sessions/\w+\.go:\d+ \w+ < `, changes)
		assert.Regexp(t, `site=a .* stage=\w+->moved .* < node/controller/mobility/.*Custody.Gone=true`, changes)
		assert.Regexp(t, `site=b .* phase=\w+->COMPLETED `, changes)
	})
}

func TestAChangeOfAJobThatTheEngineLacksIsLogged(t *testing.T) {
	inTime(t, func(t *testing.T) {
		var logged strings.Builder
		w := newWorld(t, func(o *site.Options) {
			o.Logger = slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelDebug}))
		})
		w.site.Engine.Decide(func(tx *engine.Tx) {
			offer := &store.Session{ID: w.site.Mint.New(tx.Now()), Phase: ivoa.SessionOffered}
			tx.Rewrite(offer, func(s *store.Session) { store.Fire(s, store.EventExpire, tx.Now()) })
		})
		w.stop()
		assert.Regexp(t, `msg="job changed" .* stage=offered->declined .* by="node/joblog_test.go:`, logged.String())
	})
}

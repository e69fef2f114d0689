package simulation

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// waitLog keeps the lines of a node that say why jobs wait.
type waitLog struct {
	mu     sync.Mutex
	causes map[string][]string // "part: cause", by the job's id
}

func (w *waitLog) of(id string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.causes[id])
}

func (w *waitLog) Enabled(context.Context, slog.Level) bool { return true }
func (w *waitLog) WithAttrs([]slog.Attr) slog.Handler       { return w }
func (w *waitLog) WithGroup(string) slog.Handler            { return w }

func (w *waitLog) Handle(_ context.Context, line slog.Record) error {
	if line.Message != "job waits" {
		return nil
	}
	values := map[string]string{}
	line.Attrs(func(a slog.Attr) bool {
		values[a.Key] = a.Value.String()
		return true
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.causes[values["session"]] = append(w.causes[values["session"]], values["part"]+": "+values["cause"])
	return nil
}

// logWaits restarts the node with such a log.
func (s *site) logWaits() *waitLog {
	w := &waitLog{causes: map[string][]string{}}
	s.alsoLogs = w
	s.kill()
	s.start()
	s.f.settle()
	time.Sleep(recoveryTime) // until it has caught up with the log, which is a cause too
	return w
}

func TestANodeLogsWhyAJobWaitsOnceForEachCause(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		log := f.a.logWaits()
		fillers := f.a.occupy(time.Hour)
		reserved := f.a.submit(alice, "--for 1m -- sim reserved 1s")
		low := f.a.submit(alice, "--for 1m --priority low -- sim low 1s")
		follower := f.a.submit(carol, "--for 1m --after %s -- sim follower 1s", f.a.submit(carol, "--for 1m --start 2h -- sim first 1s"))
		array := f.a.submit(bob, "--for 1m --array 1-3%%1 -- sim run 1s")
		time.Sleep(5 * time.Minute)
		f.a.do(alice, "hold %s", reserved)
		f.a.do(bob, "hold %s", array)
		time.Sleep(5 * time.Minute)

		assert.Equal(t, []string{"booking: booked for later", "mobility: no other site has room", "booking: held"}, log.of(reserved))
		assert.Contains(t, log.of(low), "booking: resources")
		assert.Equal(t, []string{"dependencies: dependency"}, log.of(follower))
		assert.Equal(t, []string{"arrays: limit of runs at once", "arrays: held"}, log.of(array))
		assert.Empty(t, log.of(fillers[0]))

		f.a.do(operator, "drain --reason test")
		time.Sleep(2 * time.Minute)
		assert.Contains(t, log.of(low), "booking: drained")
	})
}

func TestANodeLogsWhyAJobIsNotPlacedOrMoved(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		log := f.a.logWaits()
		poor := f.a.submit(carol, "--for 1m --after %s -- sim poor 1s", f.a.submit(carol, "--for 1m -- sim gate 30s"))
		f.a.do(operator, "allocate user:carol 0.001 core-hours --reason test")
		time.Sleep(5 * time.Minute)
		assert.Equal(t, []string{"dependencies: dependency", "dependencies: funds"}, log.of(poor))

		f.b.do(operator, "drain --reason test")
		f.c.do(operator, "drain --reason test")
		f.settle()
		f.a.occupy(time.Hour)
		stuck := f.a.submit(alice, "--cores 2 -- sim stuck 1s")
		time.Sleep(5 * time.Minute)
		assert.Contains(t, log.of(stuck), "mobility: no other site has room")
		assert.Len(t, log.of(stuck), 2, "and why it doesn't start here")
	})
}
